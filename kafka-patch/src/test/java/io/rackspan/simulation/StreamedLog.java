// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.replica.Replica;
import org.apache.kafka.storage.internals.log.LogReadInfo;

import io.rackspan.replication.SimulatedStream;

import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A leader's partition as one fetch stream reads it, in place of ReplicaManagerLogs. It checks the leader's rules. */
final class StreamedLog implements SimulatedStream.Log {

    static final int RECORD_BYTES = MemoryLog.records(0).sizeInBytes();

    private final World world;
    private final HostedReplica follower;
    private final HostedReplica leader;
    private final BitSet skipped = new BitSet();
    /** When the records that were sent since the last start reached the leader's log end, by that log end. */
    private final TreeMap<Long, Long> sentAllMs = new TreeMap<>();
    /** The last position that the leader accepted, or null. */
    private FetchRequest.PartitionData reported;
    private long brokerEpoch;

    StreamedLog(World world, HostedReplica follower, HostedReplica leader) {
        this.world = world;
        this.follower = follower;
        this.leader = leader;
    }

    /** The follower starts the partition again. */
    void started() {
        sentAllMs.clear();
    }

    @Override
    public SimulatedStream.Read report(FetchRequest.PartitionData position, long epoch) {
        brokerEpoch = epoch;
        SimulatedStream.Read read = fetch(position, 0, true);
        reported = read.logEndOffset() < 0 ? null : position;
        return read;
    }

    @Override
    public SimulatedStream.Read read(FetchRequest.PartitionData position) {
        int records = world.isBroken(Rule.STREAM_FETCH_SIZE) ? Fetcher.ALL : position.maxBytes / RECORD_BYTES;
        SimulatedStream.Read read = fetch(position, records, world.isBroken(Rule.STREAM_REPORTED));
        long end = ((MemoryRecords) read.data().records()).lastBatch().map(batch -> batch.nextOffset())
            .orElse(position.fetchOffset);
        for (int offset = (int) position.fetchOffset; offset < end; offset++) {
            if (!leader.disk.entries.get(offset).exists()) {
                skipped.set(offset);
            }
        }
        if (end > position.fetchOffset && unreportedBelow(end) * RECORD_BYTES > reported.maxBytes) {
            world.violated(Violation.Kind.OVER_FETCH_SIZE,
                "broker " + leader.id + " sent up to " + end + " after " + reported);
        }
        if (end > position.fetchOffset && end == read.logEndOffset()) {
            sentAllMs.put(end, read.timeMs());
        }
        return read;
    }

    @Override
    public void caughtUp(long timeMs) {
        if (!world.isBroken(Rule.STREAM_CAUGHT_UP)) {
            replica().ifPresent(replica -> replica.markCaughtUp(timeMs));
        }
    }

    /** After a report: a follower that has all that the leader had within the lag time must not count as lagging. */
    void checkLag() {
        Map.Entry<Long, Long> sent = reported == null ? null : sentAllMs.floorEntry(reported.fetchOffset);
        long now = world.time.milliseconds();
        if (sent != null && now - sent.getValue() <= SimulatedPartition.LAG_MS && leadsIn(reported) &&
            replica().filter(replica -> !replica.stateSnapshot()
                .isCaughtUp(leader.partition().memory().logEndOffset(), now, SimulatedPartition.LAG_MS)).isPresent()) {
            world.violated(Violation.Kind.FALSELY_LAGGING, "broker " + follower.id + " has all that broker " +
                leader.id + " had " + (now - sent.getValue()) + " ms ago");
        }
    }

    /** True if the leader leads in the epoch of that position. */
    boolean leadsIn(FetchRequest.PartitionData position) {
        return leader.leads() && position.currentLeaderEpoch.equals(Optional.of(leader.partition().getLeaderEpoch()));
    }

    /** True if the leader had no record at this offset when the stream passed it. */
    boolean hasSkipped(long offset) {
        return skipped.get((int) offset);
    }

    private long unreportedBelow(long end) {
        return leader.disk.entries.stream().limit(end).skip(reported.fetchOffset).filter(Disk.Entry::exists).count();
    }

    private Optional<Replica> replica() {
        return Optional.ofNullable(leader.partition()).map(partition -> partition.getReplica(follower.id))
            .filter(found -> found.isDefined()).map(found -> found.get());
    }

    /** The log end of the result is -1 after an error or a diverging epoch. */
    private SimulatedStream.Read fetch(FetchRequest.PartitionData position, int records, boolean acknowledge) {
        var data = new FetchResponseData.PartitionData().setPartitionIndex(leader.set.index)
            .setRecords(MemoryRecords.EMPTY);
        var request = new Fetcher.Request(follower.id, brokerEpoch, leader.id,
            position.currentLeaderEpoch.orElseThrow(), position.fetchOffset, position.logStartOffset,
            position.lastFetchedEpoch, records);
        long logEnd = -1;
        try {
            LogReadInfo read = follower.fetcher.read(request, acknowledge);
            data.setHighWatermark(read.highWatermark()).setRecords(read.fetchedData().records)
                .setLogStartOffset(read.logStartOffset());
            read.divergingEpoch().ifPresent(data::setDivergingEpoch);
            logEnd = read.divergingEpoch().isPresent() ? -1 : read.logEndOffset();
        } catch (ApiException e) {
            data.setErrorCode(Errors.forException(e).code());
        }
        return new SimulatedStream.Read(data, logEnd, world.time.milliseconds());
    }
}
