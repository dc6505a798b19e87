// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import java.io.File;

/** The {@link DirectorySpace} of a directory whose file system reports the sizes that a test sets. */
public final class WatchedDisk implements AutoCloseable {

    public static final long RESERVE = 20_000_000;

    final DirectorySpace space;
    long freeBytes = 100 * RESERVE;
    long totalBytes = 50 * RESERVE;
    DirectorySpace.Settings settings = new DirectorySpace.Settings(true, 1L << 30, 2);

    public WatchedDisk(String directory) {
        space = DirectorySpace.watch(new File(directory) {
            private static final long serialVersionUID = 1L;

            @Override
            public long getUsableSpace() {
                return freeBytes;
            }

            @Override
            public long getTotalSpace() {
                return totalBytes;
            }
        }, () -> settings);
    }

    /** Changes the free space, and lets the broker's timer notice it. */
    public void setFree(long bytes) {
        freeBytes = bytes;
        space.measure();
    }

    /** Uses space before the timer's next measurement. */
    public void use(long bytes) {
        freeBytes -= bytes;
    }

    @Override
    public void close() {
        space.close();
    }
}
