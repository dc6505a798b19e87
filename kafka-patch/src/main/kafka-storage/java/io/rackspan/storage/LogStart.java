// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.utils.Crc32C;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.EpochEntry;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Deletion;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The latest deletion that a client or a leader has ordered for one log. Kafka stores log start offsets once a minute,
 * so a crash would bring the records back. This class stores it at once, in a file that exists until the log is closed.
 *
 * <p>A log start alone does not prove a deletion: it also moves when segments are lost, or expire on one replica only.
 */
public final class LogStart {

    public static final String FILE_NAME = "rackspan-log-start";

    private static final Logger LOG = LoggerFactory.getLogger(LogStart.class);

    /** The file has the offset and the leader epoch, and then their checksum. */
    private static final int CHECKED_BYTES = Long.BYTES + Integer.BYTES;
    private static final int FILE_BYTES = CHECKED_BYTES + Integer.BYTES;

    private final UnifiedLog log;
    private volatile Deletion deletion = Deletion.NONE;
    private volatile Deletion flushed = Deletion.NONE;

    public LogStart(UnifiedLog log) {
        this.log = log;
    }

    /** Deletes the records that a deletion covers, if the log still has them. Nothing may append meanwhile. */
    public static void apply(UnifiedLog log, Deletion deletion) {
        if (deletion.offset() <= log.logStartOffset()) {
            return;
        }
        long end = log.leaderEpochCache().epochEntries().stream()
            .filter(entry -> entry.epoch() > deletion.leaderEpoch()).mapToLong(EpochEntry::startOffset)
            .reduce(Math.min(deletion.offset(), log.logEndOffset()), Math::min);
        if (end <= log.logStartOffset()) {
            return;
        }
        try {
            // Only committed records are deleted, but the stored high watermark may be older than the deletion.
            if (log.highWatermark() < end) {
                log.updateHighWatermark(end);
            }
        } catch (IOException e) {
            throw new KafkaStorageException("Cannot move the high watermark of " + log.topicPartition(), e);
        }
        log.maybeIncrementLogStartOffset(end, LogStartOffsetIncrementReason.LeaderOffsetIncremented);
    }

    public Deletion deletion() {
        return deletion;
    }

    /** Repeats the deletion that the previous process stored. Call it when the log has just been loaded. */
    public void restore() throws IOException {
        if (file().toFile().length() != FILE_BYTES) {
            return;
        }
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file()));
        if (bytes.getInt(CHECKED_BYTES) == checksum(bytes)) {
            deletion = new Deletion(bytes.getLong(), bytes.getInt());
            apply(log, deletion);
        }
    }

    /** Call it under the log's lock. A failure is not fatal, because deletions have to work on a full disk. */
    public void store() {
        deletion = new Deletion(log.logStartOffset(), log.latestEpoch().orElse(-1));
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES).putLong(deletion.offset()).putInt(deletion.leaderEpoch());
        try {
            // Overwriting in place never leaves an empty file.
            Files.write(file(), bytes.putInt(checksum(bytes)).array(), StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Makes the stored deletion survive a power cut. Call it without the log's lock. */
    public void flush() {
        Deletion current = deletion;
        try {
            if (!current.equals(flushed)) {
                Utils.flushFileIfExists(file());
                if (flushed.equals(Deletion.NONE)) {
                    Utils.flushDirIfExists(log.dir().toPath());
                }
                flushed = current;
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Forgets a deletion whose offsets will be reused. Call it under the log's lock. */
    public void afterTruncation() throws IOException {
        if (log.logEndOffset() < deletion.offset()) {
            remove();
            Utils.flushDirIfExists(log.dir().toPath());
        }
    }

    /** Kafka stores the log start at a shutdown, and the build that starts next might not maintain the file. */
    public void remove() throws IOException {
        deletion = Deletion.NONE;
        flushed = Deletion.NONE;
        Files.deleteIfExists(file());
    }

    private void warn(IOException e) {
        LOG.warn("Cannot write {}: {}. If this broker crashes before its next checkpoint, deleted records may become "
            + "readable again.", file(), e.toString());
    }

    private static int checksum(ByteBuffer bytes) {
        return (int) Crc32C.compute(bytes.array(), 0, CHECKED_BYTES);
    }

    private Path file() {
        return log.dir().toPath().resolve(FILE_NAME);
    }
}
