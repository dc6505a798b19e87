// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.utils.Crc32C;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.EpochEntry;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Deletion;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The latest deletion that a client or a leader has ordered for one log. Kafka stores log start offsets once a minute,
 * so a crash would bring the records back. This class stores it at once, in a file that exists until the log is closed.
 *
 * <p>A log start alone does not prove a deletion: it also moves when segments are lost, or expire on one replica only.
 * Followers copy it from their leader in these cases too, so only a client's order may be passed on to other replicas.
 */
public final class LogStart {

    /**
     * Every build of Kafka removes files with this suffix when it loads a log. The file therefore cannot outlive the
     * start of a build that might put other records at the deleted offsets without maintaining it.
     */
    public static final String FILE_NAME = "rackspan-log-start" + LogFileUtils.DELETED_FILE_SUFFIX;

    /** A link that keeps the file while the log is loaded. It is void once any build has stored its log starts. */
    private static final String LOADING = "rackspan-log-start.loading";
    private static final String CHECKPOINT = "log-start-offset-checkpoint";

    private static final Logger LOG = LoggerFactory.getLogger(LogStart.class);

    /** The file has the offset, the leader epoch and 1 for a client's order, and then their checksum. */
    private static final int CHECKED_BYTES = Long.BYTES + Integer.BYTES + Byte.BYTES;
    private static final int FILE_BYTES = CHECKED_BYTES + Integer.BYTES;

    /** The content of the file. */
    public record Stored(Deletion deletion, boolean byClient) {
        public static final Stored NONE = new Stored(Deletion.NONE, false);
    }

    private final UnifiedLog log;
    private volatile Stored stored = Stored.NONE;
    private volatile Deletion flushed = Deletion.NONE;
    private volatile boolean hasFailed;

    public LogStart(UnifiedLog log) {
        this.log = log;
    }

    /** Deletes the records that a deletion covers, if the log still has them. Nothing may append meanwhile. */
    public static void apply(UnifiedLog log, Deletion deletion) {
        // Without a deletion the log is not read at all, because one of Kafka's tests counts the calls on its mock.
        if (deletion.offset() == 0 || deletion.offset() <= log.logStartOffset()) {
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

    /**
     * The log start that a follower reports to its leader, which takes it for a promise that a crash brings no earlier
     * record back. It is 0 while the latest deletion cannot be written, and each call then tries again.
     */
    public static long confirmed(UnifiedLog log) {
        LogObserver observer = log.observer();
        LogStart start = observer == null ? null : observer.start().orElse(null);
        return start != null && start.hasFailed && !start.isWritten() ? 0 : log.logStartOffset();
    }

    /** The deletions that the previous process stored, by the folders of their logs. Call it before they are loaded. */
    public static Map<File, Stored> readAll(File logDirectory) {
        Map<File, Stored> all = new HashMap<>();
        long checkpointed = new File(logDirectory, CHECKPOINT).lastModified();
        for (File folder : Objects.requireNonNullElse(logDirectory.listFiles(), new File[0])) {
            File file = new File(folder, FILE_NAME);
            File link = new File(folder, LOADING);
            try {
                if (file.length() == FILE_BYTES) {
                    all.put(folder, parse(ByteBuffer.wrap(Files.readAllBytes(file.toPath()))));
                    Files.deleteIfExists(link.toPath());
                    Files.createLink(link.toPath(), file.toPath());
                } else if (link.length() == FILE_BYTES && link.lastModified() >= checkpointed) {
                    all.put(folder, parse(ByteBuffer.wrap(Files.readAllBytes(link.toPath()))));
                }
            } catch (IOException | UnsupportedOperationException e) {
                LOG.warn("Cannot keep {}: {}. Deleted records may become readable again.", file, e.toString());
            }
        }
        return all;
    }

    private static Stored parse(ByteBuffer bytes) {
        return bytes.getInt(CHECKED_BYTES) != checksum(bytes) ? Stored.NONE
            : new Stored(new Deletion(bytes.getLong(), bytes.getInt()), bytes.get() == 1);
    }

    /** The latest deletion if a client has ordered it on this replica, or else {@link Deletion#NONE}. */
    public Deletion deletion() {
        Stored current = stored;
        return current.byClient() ? current.deletion() : Deletion.NONE;
    }

    /** Stores a deletion of the previous process again, as far as it has taken effect. Later offsets may be reused. */
    public void keep(Stored former) {
        long offset = Math.min(former.deletion().offset(), log.logStartOffset());
        if (offset > 0) {
            write(new Stored(new Deletion(offset, former.deletion().leaderEpoch()), former.byClient()));
            flush();
        }
        new File(log.dir(), LOADING).delete();
    }

    /** Call it under the log's lock. A failure is not fatal, because deletions have to work on a full disk. */
    public void store(boolean byClient) {
        write(new Stored(new Deletion(log.logStartOffset(), log.latestEpoch().orElse(-1)), byClient));
    }

    private synchronized void write(Stored next) {
        stored = next;
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES).putLong(next.deletion().offset())
            .putInt(next.deletion().leaderEpoch()).put((byte) (next.byClient() ? 1 : 0));
        try {
            // Overwriting in place never leaves an empty file.
            Files.write(file(), bytes.putInt(checksum(bytes)).array(), StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
            hasFailed = false;
        } catch (IOException e) {
            fail(e);
        }
    }

    /** The deletion may have freed the space that its file needs. */
    private synchronized boolean isWritten() {
        if (hasFailed) {
            write(stored);
        }
        return !hasFailed;
    }

    /** Makes the stored deletion survive a power cut, or returns false. Call it without the log's lock. */
    public boolean flush() {
        Deletion current = stored.deletion();
        if (!isWritten()) {
            return false;
        }
        try {
            if (!current.equals(flushed)) {
                Utils.flushFileIfExists(file());
                if (flushed.equals(Deletion.NONE)) {
                    Utils.flushDirIfExists(log.dir().toPath());
                }
                flushed = current;
            }
            return true;
        } catch (IOException e) {
            fail(e);
            return false;
        }
    }

    /** Forgets a deletion whose offsets will be reused. Call it under the log's lock. */
    public void afterTruncation() throws IOException {
        if (log.logEndOffset() < stored.deletion().offset()) {
            remove();
            Utils.flushDirIfExists(log.dir().toPath());
        }
    }

    /** Kafka stores the log start at a shutdown, so a closed log needs no file. */
    public synchronized void remove() throws IOException {
        hasFailed = false;
        stored = Stored.NONE;
        flushed = Deletion.NONE;
        Files.deleteIfExists(file());
    }

    private void fail(IOException e) {
        if (!hasFailed) {
            LOG.warn("Cannot write {}: {}. The records are deleted, but DeleteRecords fails until the file can be "
                + "written.", file(), e.toString());
        }
        hasFailed = true;
    }

    private static int checksum(ByteBuffer bytes) {
        return (int) Crc32C.compute(bytes.array(), 0, CHECKED_BYTES);
    }

    private Path file() {
        return log.dir().toPath().resolve(FILE_NAME);
    }
}
