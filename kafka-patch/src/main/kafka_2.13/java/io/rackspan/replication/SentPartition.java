// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchRequest;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** What a leader has sent of one partition since the follower started it. The monitor of the stream protects it. */
final class SentPartition {

    static final long NEVER = -1;

    /** Records in flight. {@code caughtUpMs} is when they ended at the leader's log end, or {@link #NEVER}. */
    private record InFlight(Batches batches, long caughtUpMs) {
    }

    private final TopicIdPartition id;
    private final long start;
    private final Deque<InFlight> inFlight = new ArrayDeque<>(2);
    private final LogTail tail = new LogTail();
    private FetchRequest.PartitionData reported;
    private long sentEnd;
    private int bytesInFlight;
    private int heldBytes;
    private long highWatermark = -1;
    private long logStartOffset = -1;

    SentPartition(TopicIdPartition id, long start, FetchRequest.PartitionData position) {
        this.id = id;
        this.start = start;
        this.reported = position;
        this.sentEnd = position.fetchOffset;
    }

    TopicIdPartition id() {
        return id;
    }

    long start() {
        return start;
    }

    int bytesInFlight() {
        return bytesInFlight;
    }

    /** The follower's last position. */
    FetchRequest.PartitionData reported() {
        return reported;
    }

    /** True if a reported position is in the leader epoch of the start and within what was sent since. */
    boolean continuesWith(FetchRequest.PartitionData position) {
        return position.currentLeaderEpoch.equals(reported.currentLeaderEpoch) &&
            position.fetchOffset >= reported.fetchOffset && position.fetchOffset <= sentEnd;
    }

    /** The report of a position with which the partition {@link #continuesWith continues}. */
    LeaderLogs.Fetch report(FetchRequest.PartitionData position) {
        return new LeaderLogs.Fetch(id, position, null, tail.reported(position.fetchOffset));
    }

    /**
     * Takes a new position of the follower.
     *
     * <p>Kafka counts a follower as caught up if it has reached the log end of its previous fetch. In a stream that
     * fetch is less than a round trip old, so a healthy follower of a busy partition would never qualify.
     *
     * @return the last time at which the leader had no more than the follower has now, or {@link #NEVER}
     */
    long acknowledge(FetchRequest.PartitionData position) {
        reported = position;
        long caughtUpMs = NEVER;
        while (!inFlight.isEmpty() && inFlight.getFirst().batches().endOffset() <= position.fetchOffset) {
            InFlight arrived = inFlight.removeFirst();
            bytesInFlight -= arrived.batches().bytes();
            caughtUpMs = Math.max(caughtUpMs, arrived.caughtUpMs());
        }
        return caughtUpMs;
    }

    /** True if the next batch may fit the follower's limit for one fetch of the partition. One alone always does. */
    boolean hasRoom() {
        return hasRoomFor(Math.max(1, heldBytes));
    }

    /** True if what was read has to wait for room. Kafka reads one batch even if that exceeds the limit. */
    boolean holdsBack(Batches batches) {
        heldBytes = hasRoomFor(batches.bytes()) ? 0 : batches.bytes();
        return heldBytes > 0;
    }

    private boolean hasRoomFor(int bytes) {
        return bytesInFlight == 0 || bytes <= reported.maxBytes - bytesInFlight;
    }

    /** The read that continues the partition. Within a leader epoch the log cannot diverge from what was sent. */
    LeaderLogs.Fetch nextRead() {
        return new LeaderLogs.Fetch(id, new FetchRequest.PartitionData(id.topicId(), sentEnd, reported.logStartOffset,
            reported.maxBytes - bytesInFlight, reported.currentLeaderEpoch, Optional.empty()), tail);
    }

    boolean isBehind(LeaderLogs.Result result) {
        return sentEnd < result.logEndOffset();
    }

    /** True if the follower has not been told this high watermark or log start offset. */
    boolean hasNewOffsets(FetchResponseData.PartitionData data) {
        return data.highWatermark() != highWatermark || data.logStartOffset() != logStartOffset;
    }

    /** Notes that the result of {@link #nextRead} is sent. */
    void send(LeaderLogs.Result result, Batches batches) {
        highWatermark = result.data().highWatermark();
        logStartOffset = result.data().logStartOffset();
        if (batches.bytes() > 0) {
            sentEnd = batches.endOffset();
            bytesInFlight += batches.bytes();
            inFlight.add(new InFlight(batches, isBehind(result) ? NEVER : result.timeMs()));
        }
    }
}
