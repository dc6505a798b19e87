// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.protocol.Errors;

import io.rackspan.common.BlockingClient;

import java.io.IOException;

/** Reads the batches of one replica in ascending order. It reports and skips the damage that needs no comparison. */
final class ReplicaReader {

    /** Just below 1 MiB, so that a response takes one region of a small G1 heap. */
    static final int FETCH_BYTES = 1_000_000;

    final int broker;
    final long start;

    private final Replica replica;
    private final Target target;
    private final long end;
    private final Findings findings;

    /** Null at the start and after a skip. */
    private Chunk chunk;
    private Batch head;
    private long next;
    private long minBase;
    private long skippedTo;
    private long damagedTo;
    private long bytes;
    private int highestEpoch;
    private int damages;
    private boolean isFinished;
    private String failure;

    ReplicaReader(Target target, int broker, Replica replica, long end, Findings findings) throws IOException {
        this.target = target;
        this.broker = broker;
        this.replica = replica;
        this.end = end;
        this.findings = findings;
        start = replica.start();
        skipTo(start);
    }

    /** Moves to the first batch that contains or follows an offset. */
    void advanceTo(long offset) {
        try {
            while (!isFinished && (head == null || head.next <= offset)) {
                head = null;
                if (chunk == null || chunk.batches.isEmpty()) {
                    fetchMore();
                } else {
                    take();
                }
            }
        } catch (IOException e) {
            failure = e.getMessage();
            skipTo(Long.MAX_VALUE);
        }
    }

    /** The current batch, or null at the end. */
    Batch head() {
        return head;
    }

    /** A gap below this offset means nothing: that part was deleted, unreadable or not read. */
    long skippedTo() {
        return skippedTo;
    }

    /** True if the offset to which the reader was advanced lies in a range that it has skipped because of damage. */
    boolean isDamagedAt(long offset) {
        return start <= offset && offset < damagedTo;
    }

    /** The size of the batches that were read. */
    long size() {
        return bytes;
    }

    /** True if a batch that was read has a later leader epoch than the broker's metadata. */
    boolean isAheadOfMetadata() {
        try {
            return failure == null && highestEpoch > 0 && !replica.hasReached(highestEpoch);
        } catch (IOException e) {
            failure = e.getMessage();
            return false;
        }
    }

    /** The size of the log including the records above the high watermark, or infinity if there is no estimate. */
    double estimateFullSize() {
        try {
            long offsets = replica.end() - start;
            boolean isKnown = skippedTo == start && (start < end || offsets == 0);
            return isKnown ? (double) bytes * offsets / Math.max(1, end - start) : Double.POSITIVE_INFINITY;
        } catch (IOException e) {
            failure = e.getMessage();
            return Double.POSITIVE_INFINITY;
        }
    }

    /** The reason why the replica was not read to the end, or null. */
    String failure() {
        return failure;
    }

    private void take() throws IOException {
        Batch batch = chunk.batches.poll();
        if (batch.base < minBase || batch.next <= next || next < end && batch.base > next && isAhead(batch)) {
            skipDamage(batch);
        } else if (batch.base >= end) {
            isFinished = true;
        } else {
            head = batch;
            next = batch.next;
            minBase = next;
            bytes += batch.size();
            highestEpoch = Math.max(highestEpoch, batch.leaderEpoch);
        }
    }

    /** True if the gap before a batch comes from a raised base offset, which the checksum does not cover. */
    private boolean isAhead(Batch batch) throws IOException {
        Batch following = chunk.batches.peek();
        if (following != null) {
            return following.base < batch.next && following.base > next;
        }
        // The second look excludes that the batch was compacted or deleted meanwhile.
        return !batch.isCopyOf(probe(batch.next - 1).batches.peek()) && batch.isCopyOf(probe(next).batches.peek());
    }

    private void fetchMore() throws IOException {
        Chunk previous = chunk;
        int maxLength = Math.max(BlockingClient.MAX_RESPONSE_BYTES, target.maxBatchBytes());
        if (previous != null && (previous.isDamaged() || previous.restLength() > maxLength)) {
            skipDamage(null);
            return;
        }
        boolean hasRest = previous != null && previous.rest().hasRemaining();
        if (next >= end && !hasRest) {
            isFinished = true;
            return;
        }
        chunk = fetch();
        if (chunk.error == Errors.OFFSET_OUT_OF_RANGE) {
            long newStart = replica.start();
            if (newStart <= next) {
                throw new IOException("its log was truncated during the check");
            }
            skipTo(newStart);
        } else if (hasRest && isRestStray(previous)) {
            skipDamage(null);
        } else {
            isFinished = chunk.size() == 0 && !chunk.isDamaged();
        }
    }

    /** True if the previous response ended with a torn batch or padding, and not because of its size limit. */
    private boolean isRestStray(Chunk previous) throws IOException {
        boolean continues = chunk.startsWith(previous.rest());
        if (continues && previous.size() >= FETCH_BYTES) {
            return false;
        }
        // A broker can lower the limit, and compaction can change a batch between two fetches.
        Chunk again = new Chunk(replica.fetch(next - 1, FETCH_BYTES, IsolationLevel.READ_UNCOMMITTED), false);
        int mismatch = again.rest().mismatch(previous.rest());
        return again.batches.size() == 1 && again.batches.peek().next == next && (continues
            ? mismatch < 0 && again.size() < previous.size() : mismatch < 0 || mismatch == previous.rest().remaining());
    }

    private Chunk fetch() throws IOException {
        Chunk found = new Chunk(replica.fetch(next, FETCH_BYTES, IsolationLevel.READ_COMMITTED), true);
        if (found.size() == 0 && found.error == Errors.NONE) { // A transaction is open.
            found = new Chunk(replica.fetch(next, FETCH_BYTES, IsolationLevel.READ_UNCOMMITTED), false);
        }
        if (found.error == Errors.NONE && found.size() == 0 && found.highWatermark < end) {
            throw new IOException("it fell behind during the check");
        }
        return found;
    }

    /** Finds the next readable offset with few fetches, because the broker logs each failed one. */
    private void skipDamage(Batch misplaced) throws IOException {
        long bad = next;
        long good = end;
        long resume = end;
        damages++;
        long step = 1;
        while (damages < Findings.MAX_RANGES && good - bad > 1) {
            step = Math.min(step, (good - bad) / 2);
            Chunk found = probe(bad + step);
            Batch first = found.batches.peek();
            if (first == null || first.isCopyOf(misplaced)) {
                bad += step;
                step *= 2;
            } else {
                good = bad + step;
                resume = Math.min(end, Math.max(good, first.base));
            }
        }
        findings.add(broker, Finding.Kind.CORRUPT, next, Math.max(resume, next + 1));
        damagedTo = resume;
        skipTo(resume);
    }

    private Chunk probe(long offset) throws IOException {
        return new Chunk(replica.fetch(offset, 1, IsolationLevel.READ_UNCOMMITTED), false);
    }

    private void skipTo(long offset) {
        chunk = null;
        next = offset;
        skippedTo = offset;
        isFinished = offset >= end;
    }
}
