// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.util.Collection;

/**
 * Releases the blocks that XFS allocates ahead of a growing file, which can be as many as the file has. They count as
 * used until a write finds no space, which the reserve prevents. Only one thread may use an instance.
 */
public final class XfsPreallocation {

    private static final Logger LOG = LoggerFactory.getLogger(XfsPreallocation.class);

    /** XFS itself releases the blocks of unchanged files, every five minutes by default. */
    private static final long RECENT_MS = 600_000;

    private final File directory;
    private final DirectorySpace space;

    /** The most free space since the last release. */
    private long mostFreeBytes = Long.MAX_VALUE;

    /** True if clients could not write during the last release. Their appends would have allocated blocks again. */
    private boolean wasFull;

    public XfsPreallocation(File directory, DirectorySpace space) {
        this.directory = directory;
        this.space = space;
    }

    /** Releases the blocks if space is short, and has shrunk or run out since the last time. This can flush. */
    public void releaseIfShort(Iterable<UnifiedLog> logs) {
        DirectorySpace.State now = space.state();
        mostFreeBytes = Math.max(mostFreeBytes, now.freeBytes());
        boolean isFull = now.stopped().contains(DirectorySpace.Use.CLIENT);
        boolean isDue = isFull && !wasFull || mostFreeBytes - now.freeBytes() >= now.reserveBytes() / 4;
        if (!now.isEnforced() || !now.isLow() || !isDue) {
            return;
        }
        wasFull = isFull;
        try {
            if (Files.getFileStore(directory.toPath()).type().equals("xfs")) {
                for (UnifiedLog log : logs) {
                    if (log.parentDir().equals(directory.getAbsolutePath())) {
                        log.withSegments(XfsPreallocation::release);
                    }
                }
            }
        } catch (IOException e) {
            LOG.debug("Cannot determine the file system of {}", directory, e);
        }
        mostFreeBytes = space.measure().freeBytes();
    }

    /** Truncates each file to its own length. The log's lock keeps appends, renames and deletions away. */
    private static void release(Collection<LogSegment> segments) {
        for (LogSegment segment : segments) {
            File path = segment.log().file();
            if (segment.size() > 0 && System.currentTimeMillis() - path.lastModified() < RECENT_MS) {
                try (RandomAccessFile file = new RandomAccessFile(path, "rw")) {
                    file.setLength(file.length());
                } catch (IOException e) {
                    LOG.debug("Cannot release the preallocated blocks of {}", path, e);
                }
            }
        }
    }
}
