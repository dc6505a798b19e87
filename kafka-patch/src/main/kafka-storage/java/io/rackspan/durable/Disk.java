// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.LogSegment;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** All flushes of this package. Tests override them to delay or fail one, and to see what a power cut would leave. */
class Disk {

    static final Disk REAL = new Disk();

    void force(Path file, FileChannel channel) throws IOException {
        channel.force(false);
    }

    void forceEntries(Path directory) throws IOException {
        Utils.flushDir(directory);
    }

    long freeBytes(Path directory) {
        return directory.toFile().getUsableSpace();
    }

    /** Indexes and producer state need no flush, because Kafka rebuilds them above the recovery point. */
    final void flush(LogSegment segment) throws IOException {
        try {
            force(segment.log().file().toPath(), segment.log().channel());
        } catch (ClosedChannelException e) {
            // An interrupt of any reader closes the channel too, and flushes nothing.
            Path file = segment.log().file().toPath();
            try (FileChannel reopened = FileChannel.open(file)) {
                force(file, reopened);
            } catch (NoSuchFileException deleted) {
                return;
            }
        }
    }

    /** Does nothing if the log was deleted meanwhile. */
    final void flushFolder(Path folder) throws IOException {
        try {
            forceEntries(folder);
        } catch (NoSuchFileException deleted) {
            return;
        }
    }
}
