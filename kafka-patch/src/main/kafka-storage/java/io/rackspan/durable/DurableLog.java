// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.storage.internals.log.LocalLog;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.durable.JournalFormat.Owner;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * How far one log is durable. Every record below the durable end is in a flushed segment or in the journal. Only the
 * active segment ever depends on the journal, so a replay only appends, and the cleaner and retention need no care.
 *
 * <p>The order of locks is the log's lock, this monitor, and the flusher's monitor. A round never takes the log's lock
 * and does no I/O under a monitor, so nothing that changes the log waits for it.
 */
public class DurableLog {

    private static final DurableLog OFF = new DurableLog(null, new Object());
    private static final LogOffsetMetadata NOTHING = new LogOffsetMetadata(0);
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final UnifiedLog log;
    private final Object logLock;

    private volatile boolean isOn;
    private volatile LogOffsetMetadata durable = NOTHING;
    private volatile CompletableFuture<Void> pending = DONE;
    private volatile Runnable listener;
    private volatile GroupFlusher flusher;

    /** The log's last segment, end and leader epoch when it last grew. This monitor guards all following fields. */
    private LogSegment segment;
    private LogOffsetMetadata end;
    private int epoch;
    private long newBytes;

    /** Segments before that one which need a flush. */
    private final List<LogSegment> earlier = new ArrayList<>();

    /** Segments that were rolled since the last append. The roll trims their files, so they are flushed afterwards. */
    private final List<LogSegment> rolled = new ArrayList<>();

    /** Where the last round ended. Null until an append is flushed, because only then is the point exact. */
    private Tail.Point flushed;

    /** Null unless the log has a token. */
    private Owner owner;
    private int generation;
    private boolean isQueued;

    /** Only the flusher's thread uses it. */
    private long lookedUpNanos = System.nanoTime();

    /** Only {@link UnifiedLog} creates one. */
    public DurableLog(UnifiedLog log, Object logLock) {
        this.log = log;
        this.logLock = logLock;
    }

    /** Never null, even for the mocks of Kafka's own tests. */
    public static DurableLog of(UnifiedLog log) {
        DurableLog own = log == null ? null : log.durable();
        return own == null ? OFF : own;
    }

    public boolean isOn() {
        return isOn;
    }

    /** The log end, or the durable end if the log is flushed and that is lower. */
    public LogOffsetMetadata limit(LogOffsetMetadata logEnd) {
        if (!isOn) {
            return logEnd;
        }
        LogOffsetMetadata known = durable;
        return known.messageOffset < logEnd.messageOffset ? known : logEnd;
    }

    /** False while the log is flushed and has records below this offset that are not durable. */
    public boolean isDurable(long offset) {
        return !isOn || durable.messageOffset >= Math.min(offset, log.logEndOffset());
    }

    /** Completes when all appends that have returned are durable, and fails with the directory. */
    public CompletableFuture<Void> pending() {
        return isOn ? pending : DONE;
    }

    /** See {@link Flushers#turnOn}. */
    public void turnOn(Flushers flushers, Runnable afterFlush) {
        synchronized (logLock) {
            listener = afterFlush;
            if (isOn) {
                return;
            }
            List<LogSegment> unflushed = unflushedSegments();
            flusher = flushers.of(log.parentDir());
            synchronized (this) {
                restart();
                // Each append, roll and truncation replaces the object that has the log end.
                if (durable != end && end.messageOffset > 0) {
                    durable = NOTHING;
                    unflushed.stream().filter(each -> each != segment).forEach(earlier::add);
                } else {
                    durable = end;
                }
                queue();
                isOn = true;
            }
        }
    }

    /** A last round flushes the log and takes it out of the journal. */
    public void turnOff() {
        synchronized (logLock) {
            synchronized (this) {
                if (isOn) {
                    isOn = false;
                    generation++;
                    if (owner != null) {
                        queue();
                    }
                }
            }
        }
    }

    /** Kafka moves the recovery point with the log start, without a flush. A torn segment below it ends the log too. */
    private List<LogSegment> unflushedSegments() {
        long from = log.recoveryPoint() > log.logStartOffset() ? log.recoveryPoint() : 0;
        return log.logSegments(from, Long.MAX_VALUE);
    }

    private void restart() {
        generation++;
        segment = log.activeSegment();
        end = log.logEndOffsetMetadata();
        epoch = RecordBatch.NO_PARTITION_LEADER_EPOCH;
        newBytes = 0;
        flushed = null;
        earlier.clear();
        rolled.clear();
    }

    private void queue() {
        if (!isQueued) {
            pending = flusher.add(this);
            isQueued = true;
        }
    }

    /** Call it under the log's lock. */
    public void afterAppend(LogSegment active, int bytes, int leaderEpoch) {
        if (isOn) {
            synchronized (this) {
                if (!rolled.isEmpty()) {
                    earlier.addAll(rolled);
                    rolled.clear();
                }
                segment = active;
                end = log.logEndOffsetMetadata();
                epoch = leaderEpoch;
                newBytes += bytes;
                queue();
            }
        }
    }

    /** Call it under the log's lock. A power cut could otherwise leave the next segment behind a short one. */
    public void beforeRoll() {
        boolean isInJournal;
        synchronized (this) {
            isInJournal = owner != null;
            if (isOn) {
                rolled.add(log.activeSegment());
            }
        }
        if (isInJournal) {
            flushNow(flusher.disk(), disk -> disk.flush(log.activeSegment()));
        }
    }

    /** Call it under the log's lock. It makes the truncation durable, and voids the log's entries in the journal. */
    public void afterTruncation() {
        List<LogSegment> unflushed;
        Owner former;
        synchronized (this) {
            if (!isOn && owner == null) {
                return;
            }
            unflushed = new ArrayList<>(earlier);
            unflushed.addAll(rolled);
            restart();
            earlier.addAll(unflushed); // for a round that begins meanwhile
            unflushed.add(segment);
            former = owner;
            owner = null;
        }
        flushNow(flusher.disk(), disk -> {
            flush(disk, unflushed);
            if (former != null) {
                former.token().delete(folder());
            }
            disk.flushFolder(folder());
        });
        synchronized (this) {
            restart();
            durable = end;
            if (isOn) {
                queue(); // for a new token
            }
        }
    }

    /** Flushes what a future log has now, if the one that it is to replace is flushed. */
    public static void beforeReplacement(UnifiedLog current, UnifiedLog future) {
        DurableLog replaced = of(current);
        if (replaced.isOn) {
            of(future).flushAll(replaced.flusher.disk());
        }
    }

    /** Flushes a log that is not turned on, so that turning it on costs nothing unless it changes before. */
    void flushAll(Disk target) {
        synchronized (logLock) {
            if (durable != log.logEndOffsetMetadata()) {
                flushNow(target, disk -> {
                    flush(disk, unflushedSegments());
                    disk.flushFolder(folder());
                });
                markFlushed();
            }
        }
    }

    /** Call it for a log that is not turned on, and whose files are known to be flushed. */
    void markFlushed() {
        durable = log.logEndOffsetMetadata();
    }

    /** Call it under the log's lock, when the segments have been flushed and closed. */
    public void afterClose() throws IOException {
        Owner former;
        synchronized (this) {
            generation++;
            former = owner;
            owner = null;
        }
        if (former != null) {
            former.token().delete(folder());
        }
    }

    /** The flusher closes its journal, so that the failed disk can be unmounted. */
    public void afterFailure() {
        if (flusher != null) {
            flusher.wake();
        }
    }

    /** Fails the directory on an error, and does nothing in one that has failed. */
    private void flushNow(Disk disk, Workers.Step<Disk> step) {
        LocalLog.maybeHandleIOException(log.logDirFailureChannel(), log.parentDir(),
            () -> "Error while flushing " + log.topicPartition() + " in dir " + log.parentDir(), () -> {
                step.run(disk);
                return null;
            });
    }

    private static void flush(Disk disk, List<LogSegment> segments) throws IOException {
        for (LogSegment each : segments) {
            disk.flush(each);
        }
    }

    private Path folder() {
        return log.dir().toPath();
    }

    /** Operators delete files with the token's suffix to free space. The round then flushes the log, with a new one. */
    void lookUpToken(long nowNanos) {
        if (nowNanos - lookedUpNanos < Tuning.LOOKUP_NANOS) {
            return;
        }
        lookedUpNanos = nowNanos;
        Owner known;
        synchronized (this) {
            known = owner;
        }
        if (known != null && known.token().isMissing(folder())) {
            synchronized (this) {
                owner = null;
            }
        }
    }

    /** Begins the log's part in a round. */
    synchronized Tail takeTail() {
        Tail tail = new Tail(this, generation, folder(), flushed, new Tail.Point(segment, end, epoch),
            earlier.isEmpty() ? List.of() : List.copyOf(earlier), newBytes, owner, isOn, !rolled.isEmpty(),
            isOn && flushed == null && durable == end);
        newBytes = 0;
        isQueued = false;
        return tail;
    }

    /** Makes a tail durable in the log's own files, and gives the log a token. The caller flushes the log directory. */
    void flushFiles(Tail tail, Disk disk) throws IOException {
        if (!tail.isOn() && tail.owner() != null) {
            leaveJournal(tail, disk);
            return;
        }
        Token created = tail.isOn() && tail.owner() == null && isCurrent(tail.folder())
            ? Token.create(tail.folder()) : null;
        // The first append is flushed together with the folder, and so with the token.
        if (!tail.isClean()) {
            flush(disk, tail.segments());
            if (created != null || !tail.continuesSegment()) {
                disk.flushFolder(tail.folder());
            }
        }
        if (created != null && !adopt(tail, created)) {
            created.delete(tail.folder());
        }
    }

    private void leaveJournal(Tail tail, Disk disk) throws IOException {
        flush(disk, tail.segments());
        tail.owner().token().delete(tail.folder());
        disk.flushFolder(tail.folder());
        synchronized (this) {
            owner = null;
        }
    }

    /** A new file in the folder of a deleted log could fail its removal. */
    private boolean isCurrent(Path folder) {
        return folder.getFileName().toString().equals(UnifiedLog.logDirName(log.topicPartition()));
    }

    private synchronized boolean adopt(Tail tail, Token token) {
        if (tail.generation() == generation) {
            owner = new Owner(token, log.topicId().orElse(Uuid.ZERO_UUID), log.topicPartition().partition());
        }
        return tail.generation() == generation;
    }

    /** Ends the log's part in a round that has succeeded. */
    synchronized void complete(Tail tail) {
        if (tail.generation() == generation && isOn) {
            if (!tail.earlier().isEmpty()) {
                earlier.subList(0, tail.earlier().size()).clear();
            }
            flushed = tail.bytes() > 0 ? tail.to() : flushed;
            durable = tail.to().end();
        }
    }

    void notifyListener() {
        if (isOn) {
            listener.run();
        }
    }

    @Override
    public String toString() {
        return log == null ? "no log" : log.topicPartition().toString();
    }
}
