// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.ValidGaps.Gap;

import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import java.util.OptionalInt;

/** The valid batches that one other replica has in a range of offsets, in their order. */
final class PeerBatches {

    private static final int FETCH_BYTES = 4 << 20;

    final int broker;
    private final Peers peers;
    private final UnifiedLog log;
    private final Gap range;
    private Iterator<? extends RecordBatch> fetched = Collections.emptyIterator();
    private RecordBatch current;
    private int fetchBytes = 1;
    private long nextOffset;
    private long fetchedOffset = -1;
    private boolean isDone;
    private boolean hasSkipped;
    private boolean sharesHistory;

    /** Why it is unknown what else the replica has, or null. */
    private String failure;

    PeerBatches(Peers peers, int broker, UnifiedLog log, Gap range) {
        this.peers = peers;
        this.broker = broker;
        this.log = log;
        this.range = range;
    }

    Optional<String> failure() {
        return Optional.ofNullable(failure);
    }

    boolean isTiered() {
        return Errors.OFFSET_MOVED_TO_TIERED_STORAGE.name().equals(failure);
    }

    /** True if the replica has failed to deliver a part of the range. */
    boolean hasSkipped() {
        return hasSkipped;
    }

    /** Asks whether the replica knows of no damage, and has this log's history from its start to the range's end. */
    boolean isIntact() {
        // A compacted log may lack the epoch before the range's end, but has that of a record in its active segment.
        long offset = Math.min(range.to() + 1, log.logEndOffset());
        OptionalInt epoch = log.leaderEpochCache().epochForOffset(offset - 1);
        if (epoch.isEmpty()) {
            return false;
        }
        FetchResponseData.PartitionData answer =
            peers.fetch(broker, id(), offset, 1, Optional.of(epoch.getAsInt())).orElse(null);
        Errors error = answer == null ? null : Errors.forCode(answer.errorCode());
        if (error == Errors.NONE || error == Errors.OFFSET_OUT_OF_RANGE || error == Errors.NOT_LEADER_OR_FOLLOWER) {
            sharesHistory = error == Errors.NONE && !FetchResponse.isDivergingEpoch(answer)
                && answer.logStartOffset() <= log.logStartOffset();
            return sharesHistory;
        }
        fail(error);
        return false;
    }

    /** The first batch that ends at or after this offset, or null. The offsets of the calls must not decrease. */
    RecordBatch at(long offset) {
        while (!isDone && (current == null || current.lastOffset() < offset)) {
            current = null;
            try {
                advance(offset);
            } catch (KafkaException e) {
                hasSkipped = true;
                isDone = true;
            }
        }
        return current;
    }

    private void advance(long offset) {
        if (!fetched.hasNext()) {
            // A response without a valid batch does not tell where the next one begins.
            fetchedOffset = Math.max(Math.max(offset, nextOffset), fetchedOffset + 1);
            fetch(fetchedOffset);
            isDone = !fetched.hasNext();
            return;
        }
        RecordBatch batch = fetched.next();
        if (!batch.isValid()) {
            hasSkipped = true;
        } else if (batch.lastOffset() >= range.to()) {
            isDone = true;
        } else if (batch.baseOffset() < nextOffset || !isOfThisHistory(batch)) {
            hasSkipped = true;
            isDone = true;
        } else {
            nextOffset = batch.nextOffset();
            current = batch;
        }
    }

    /** Two records with the same offset and leader epoch are equal. */
    private boolean isOfThisHistory(RecordBatch batch) {
        int epoch = batch.partitionLeaderEpoch();
        return sharesHistory || epoch < 0
            || log.leaderEpochCache().epochForOffset(batch.lastOffset()).orElse(epoch) == epoch;
    }

    private void fetch(long offset) {
        if (offset >= range.to()) {
            return;
        }
        FetchResponseData.PartitionData answer = ask(offset);
        if (answer != null && answer.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code() && offset < range.to() - 1) {
            // Its log may start within the range. Only an answer without an error tells where.
            hasSkipped = true;
            answer = ask(range.to() - 1);
            if (answer != null && answer.errorCode() == Errors.NONE.code()) {
                answer = ask(Math.max(offset, answer.logStartOffset()));
            }
        }
        Errors error = answer == null ? null : Errors.forCode(answer.errorCode());
        if (error == Errors.NONE && !FetchResponse.isPreferredReplica(answer)) {
            fetched = FetchResponse.recordsOrFail(answer).batches().iterator();
            fetchBytes = FETCH_BYTES;
        } else if (error == Errors.OFFSET_OUT_OF_RANGE || error == Errors.CORRUPT_MESSAGE) {
            hasSkipped = true;
        } else {
            fail(error);
        }
    }

    private FetchResponseData.PartitionData ask(long offset) {
        return peers.fetch(broker, id(), offset, fetchBytes, Optional.empty()).orElse(null);
    }

    private void fail(Errors error) {
        failure = error == null ? "no answer" : error.name();
    }

    private TopicIdPartition id() {
        return new TopicIdPartition(log.topicId().orElseThrow(), log.topicPartition());
    }
}
