// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;

/**
 * An empty file in the directory of a log whose records were acknowledged early. After a restart, all records above
 * that log's high watermark count as acknowledged. Other logs hold nothing back, whatever they have not replicated.
 *
 * <p>The file is not flushed, like the records. Only a start removes it, so no write can race with the removal.
 */
final class EarlyAckMark {

    static final String FILE_NAME = "rackspan-early-acks";

    private static final Logger LOG = LoggerFactory.getLogger(EarlyAckMark.class);

    private volatile UnifiedLog marked;
    private volatile boolean hasWarned;

    /** False at first, and for the copy that replaces a log when it moves to another directory. */
    boolean isIn(UnifiedLog log) {
        return log == marked;
    }

    /** Returns false if the file cannot be created. */
    boolean put(UnifiedLog log) {
        try {
            new File(log.dir(), FILE_NAME).createNewFile();
            marked = log;
            return true;
        } catch (IOException e) {
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn("Cannot create {} in {}: {}. Writes with acks=1 to that partition wait for replication until "
                    + "it can be created. Check the directory's free space and inodes.", FILE_NAME, log.dir(),
                    e.toString());
            }
            return false;
        }
    }

    /** True if the previous process may have acknowledged an unreplicated record. Otherwise the file is removed. */
    static boolean inherit(UnifiedLog log) {
        File file = new File(log.dir(), FILE_NAME);
        return file.exists() && (log.logEndOffset() > log.highWatermark() || !file.delete());
    }
}
