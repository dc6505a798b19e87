// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.utils.KafkaThread;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;

/**
 * Makes the appends of one log directory durable, in one round after another. A round takes all logs that have grown
 * since the last one. It copies small tails into one write to the {@link Journal}, and meanwhile flushes the segments
 * of the others in parallel.
 */
final class GroupFlusher {

    private static final Logger LOG = LoggerFactory.getLogger(GroupFlusher.class);
    private static final long IDLE = Long.MIN_VALUE;
    private static final long EXPIRY_CHECK_MS = TimeUnit.MINUTES.toMillis(1);

    private final String directory;
    private final LogDirFailureChannel failures;
    private final Disk disk;
    private final ObjLongConsumer<String> afterRound;
    private final Workers workers = new Workers();
    private final Tuning tuning = new Tuning(System.nanoTime());
    private final Journal journal;
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    /** This monitor guards the logs and the future of the next round, and whether there may be one. */
    private List<DurableLog> dirty = new ArrayList<>();
    private CompletableFuture<Void> next = new CompletableFuture<>();
    private boolean isClosing;

    /** Only the flusher's thread uses the logs and the future of the current round. */
    private List<DurableLog> taken = new ArrayList<>();
    private CompletableFuture<Void> round = next;

    private volatile long beganNanos = IDLE;
    private volatile long progressNanos;

    GroupFlusher(String directory, LogDirFailureChannel failures, Disk disk, int fileBytes,
                 ObjLongConsumer<String> afterRound) {
        this.directory = directory;
        this.failures = failures;
        this.disk = disk;
        this.afterRound = afterRound;
        this.journal = new Journal(Path.of(directory), disk, fileBytes, workers, this::fail);
    }

    void start() {
        KafkaThread.daemon("group-flusher-" + directory, this::run).start();
    }

    Disk disk() {
        return disk;
    }

    /** Returns the round that will flush the log. It has failed if there will be none. */
    synchronized CompletableFuture<Void> add(DurableLog log) {
        if (!next.isDone()) {
            dirty.add(log);
            if (dirty.size() == 1) {
                notify();
            }
        }
        return next;
    }

    synchronized void wake() {
        notify();
    }

    long journalBytes() {
        return journal.writtenBytes();
    }

    long roundNanos() {
        long began = beganNanos;
        return began == IDLE ? 0 : Math.max(1, System.nanoTime() - began);
    }

    long stalledNanos() {
        return beganNanos == IDLE ? 0 : Math.max(1, System.nanoTime() - progressNanos);
    }

    /** The result completes when the queued logs are flushed, the journal is removed and the workers have ended. */
    synchronized CompletableFuture<Void> close() {
        isClosing = true;
        notify();
        return stopped;
    }

    private void run() {
        try {
            boolean isLast = false;
            while (!isLast) {
                isLast = takeRound();
                checkOnline();
                journal.expire(System.nanoTime());
                if (!taken.isEmpty()) {
                    runRound();
                }
            }
            journal.remove();
        } catch (Throwable e) {
            fail(e);
        } finally {
            refuseRounds();
            journal.close();
            workers.close();
            stopped.complete(null);
        }
    }

    /** Waits for work, and returns true if no round follows this one. */
    private synchronized boolean takeRound() throws InterruptedException {
        if (dirty.isEmpty() && !isClosing && !failures.hasOfflineLogDir(directory)) {
            wait(EXPIRY_CHECK_MS);
        }
        taken.clear();
        if (!dirty.isEmpty()) {
            List<DurableLog> empty = taken;
            taken = dirty;
            dirty = empty;
            round = next;
            next = new CompletableFuture<>();
        }
        return isClosing;
    }

    private void runRound() throws IOException {
        long began = System.nanoTime();
        progressNanos = began;
        beganNanos = began;
        List<Tail> tails = new ArrayList<>(taken.size());
        long bytes = 0;
        for (DurableLog log : taken) {
            log.lookUpToken(began);
            Tail tail = log.takeTail();
            tails.add(tail);
            bytes += tail.bytes();
        }
        flush(tails, tuning.journalLimit(bytes, began));
        // The kernel reports a failed write only once, and another thread's flush may have received that report.
        checkOnline();
        for (Tail tail : tails) {
            tail.log().complete(tail);
        }
        long nanos = System.nanoTime() - began;
        beganNanos = IDLE;
        round.complete(null);
        notifyListeners(nanos);
    }

    private void flush(List<Tail> tails, int journalLimit) throws IOException {
        List<Tail> small = new ArrayList<>(tails.size());
        List<Tail> direct = new ArrayList<>();
        boolean hasNewLog = false;
        for (Tail tail : tails) {
            (tail.mayBeJournaled() && tail.bytes() <= journalLimit ? small : direct).add(tail);
            hasNewLog |= tail.from() == null && !tail.isClean();
        }
        Workers.Step<Tail> flushFiles = tail -> {
            tail.log().flushFiles(tail, disk);
            progressNanos = System.nanoTime();
        };
        if (small.isEmpty()) {
            workers.run(direct, Tuning.PARALLEL_FLUSHES, flushFiles);
        } else {
            Workers.Batch<Tail> running = workers.start(direct, Tuning.PARALLEL_FLUSHES, flushFiles);
            List<Tail> refused = journal.write(small);
            progressNanos = System.nanoTime();
            workers.run(refused, Tuning.PARALLEL_FLUSHES, flushFiles);
            running.finish();
        }
        if (hasNewLog) {
            disk.forceEntries(Path.of(directory));
        }
    }

    private void notifyListeners(long nanos) {
        for (DurableLog log : taken) {
            try {
                log.notifyListener();
            } catch (RuntimeException e) {
                LOG.warn("Cannot complete the requests that waited for a flush of {}", log, e);
            }
        }
        try {
            afterRound.accept(directory, nanos);
        } catch (RuntimeException e) {
            LOG.warn("Cannot record the duration of a flush in {}", directory, e);
        }
        // An interrupt that a listener has left would close the next segment that this thread touches.
        Thread.interrupted();
    }

    private void checkOnline() throws IOException {
        if (failures.hasOfflineLogDir(directory)) {
            throw new IOException("The log directory " + directory + " is offline");
        }
    }

    /** A second flush could succeed although the kernel has dropped the pages, so there is none. */
    private void fail(Throwable cause) {
        if (!failures.hasOfflineLogDir(directory)) {
            failures.maybeAddOfflineLogDir(directory, "Error while flushing the logs in " + directory,
                cause instanceof IOException io ? io : new IOException(cause));
        }
        wake();
    }

    private void refuseRounds() {
        KafkaStorageException refusal = new KafkaStorageException("The logs in " + directory + " are not flushed any "
            + "more, because the directory has failed or the broker is stopping.");
        CompletableFuture<Void> unserved;
        synchronized (this) {
            unserved = next;
            next = CompletableFuture.failedFuture(refusal);
            dirty.clear();
        }
        beganNanos = IDLE;
        taken.clear();
        round.completeExceptionally(refusal);
        unserved.completeExceptionally(refusal);
    }
}
