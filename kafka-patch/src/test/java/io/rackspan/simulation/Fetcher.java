// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.storage.internals.log.LogReadInfo;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A follower that fetches from its leader, as AbstractFetcherThread does: what it asks for, and what it does with an answer. From level 3,
 * the choices of its steps also begin and end a {@link FetchStream}.
 */
final class Fetcher {

    /** @param records the greatest number of records to be returned */
    record Request(int follower, long brokerEpoch, int leader, int leaderEpoch, long offset, long logStart, Optional<Integer> lastEpoch, int records) {

        FetchRequest.PartitionData data(World world, int bytesPerRecord) {
            return new FetchRequest.PartitionData(world.controller.topicId(), offset, logStart, records * bytesPerRecord, Optional.of(leaderEpoch), lastEpoch);
        }
    }

    /** @param outOfRange the leader's log end, if it could not find where the logs differ; else -1 */
    private record Answer(FetchResponseData.PartitionData data, long outOfRange, long logStart) { }

    static final int ALL = 1 << 16;

    /** Steps with a lower choice neither begin nor end a stream, and the follower does nothing between them. */
    private static final int SCRIPTED_BELOW = 1 << 8;
    /** Bits 8 to 12 of a step's choice decide about streams. */
    private static final int ENDS_STREAM = 1;
    private static final int FAILS_APPEND = 2;
    private static final int BEGINS_STREAM_FROM = 16;

    private final World world;
    private final HostedReplica replica;
    /** By leader. */
    private final Map<Integer, FetchStream> streams = new HashMap<>();
    private int leader = -1;
    private int leaderEpoch;
    private long offset;
    private Object inFlight;
    private boolean isScripted;
    private int lastChoice;

    Fetcher(World world, HostedReplica replica) {
        this.world = world;
        this.replica = replica;
    }

    void stop() {
        leader = -1;
        inFlight = null;
    }

    /** Begins at the end of the log in a new leader epoch. */
    void start(int newLeader, int newLeaderEpoch) {
        leader = newLeader;
        leaderEpoch = newLeaderEpoch;
        inFlight = null;
        MemoryLog log = replica.partition().memory();
        offset = log.latestEpoch().isPresent() ? log.logEndOffset() : log.highWatermark();
    }

    private boolean isReady() {
        return replica.broker.isRunning() && leader >= 0 && inFlight == null;
    }

    private boolean isHeld() {
        return replica.flusher.before(replica.set.name, offset) != null;
    }

    /** A flush round has ended. */
    void flushed() {
        streams.values().forEach(FetchStream::flushed);
    }

    /** Fetches and gets the answer, at once. Returns true if there was one. */
    boolean fetch(int choice) {
        lastChoice = choice;
        isScripted = choice < SCRIPTED_BELOW;
        if (!isReady())
            return false;
        FetchStream stream = stream(choice);
        if (stream != null) {
            stream.roundTrip(choice);
            return true;
        }
        if (isHeld())
            return false;
        Request request = request(choice);
        Answer answer = world.broker(leader).isRunning() ? answer(request, offer()) : null;
        if (answer == null)
            return false;
        handle(request, answer);
        return true;
    }

    /** Sends a request over the network. */
    boolean send(int choice) {
        lastChoice = choice;
        isScripted = choice < SCRIPTED_BELOW;
        if (!isReady())
            return false;
        FetchStream stream = stream(choice);
        if (stream != null) {
            stream.send(choice);
            return true;
        }
        if (isHeld())
            return false;
        Request request = request(choice);
        FetchRequestData offer = offer();
        Object sent = new Object();
        inFlight = sent;
        Runnable gone = () -> {
            if (inFlight == sent)
                inFlight = null;
        };
        world.network.send("fetch of " + request.follower + " from " + request.leader + " at " + request.offset, () -> {
            Answer answer = world.broker(request.leader).isRunning() ? answer(request, offer) : null;
            if (answer == null)
                gone.run();
            else
                world.network.send("answer to the fetch of " + request.follower + " at " + request.offset, () -> {
                    if (inFlight == sent) {
                        inFlight = null;
                        handle(request, answer);
                    }
                }, gone);
        }, gone);
        return true;
    }

    /** The stream from the current leader, or null for an ordinary fetch. */
    private FetchStream stream(int choice) {
        int event = (choice >> 8) % 32;
        boolean wanted = event != ENDS_STREAM && FetchStream.hasStreams(replica.broker) && FetchStream.hasStreams(world.broker(leader));
        FetchStream stream = streams.get(leader);
        if (stream != null && (!wanted || !stream.isOpen())) {
            streams.remove(leader).close();
            return null;
        }
        // The fetcher may have another topic that requires several racks, so this one need not.
        if (stream == null && wanted && event >= BEGINS_STREAM_FROM) {
            stream = new FetchStream(world, replica, replica.set.on(leader));
            streams.put(leader, stream);
        }
        if (stream != null && event == FAILS_APPEND)
            stream.failNextAppend();
        return stream;
    }

    /** False if the follower sends requests in a stream only when a step tells it to. */
    boolean continuesAlone() {
        return !isScripted;
    }

    /** False if a relay gets no records while this follower waits for it. Bits 13 and 14 of the choice decide. */
    boolean letsRelayFetch() {
        return (lastChoice >> 13) % 4 < 3;
    }

    private FetchRequestData offer() {
        return replica.relaying.offer(leader, new FetchRequestData());
    }

    /** That broker has appended a record as a leader. */
    void leaderAppended(int broker) {
        if (streams.containsKey(broker))
            streams.get(broker).appended();
    }

    /** What the follower asks of that broker now; null if it does not fetch from it. */
    Request position(int broker, int choice) {
        return leader == broker ? request(choice) : null;
    }

    /** True if the response to that request still applies. */
    boolean isAt(Request request) {
        return request.leaderEpoch == leaderEpoch && request.offset == offset && leader == request.leader;
    }

    private Request request(int choice) {
        Optional<Integer> lastEpoch = world.isBroken(Rule.TRUNCATION) ? Optional.empty() : replica.partition().memory().latestEpoch();
        long logStart = world.isBroken(Rule.EMPTIED_FOLLOWER) ? 0 : replica.disk.start;
        return new Request(replica.id, replica.broker.epoch(), leader, leaderEpoch, offset, logStart, lastEpoch, choice % 3 == 0 ? 1 + (choice >> 4) % 3 : ALL);
    }

    /** The leader's part; null if it refuses. */
    private Answer answer(Request request, FetchRequestData offer) {
        try {
            LogReadInfo read = read(request, true);
            var data = new FetchResponseData.PartitionData().setRecords(read.fetchedData().records).setHighWatermark(read.highWatermark());
            read.divergingEpoch().ifPresent(data::setDivergingEpoch);
            replica.set.on(request.leader).relaying.refer(offer, replica, data);
            return new Answer(data.setLogStartOffset(read.logStartOffset()), -1, -1);
        } catch (OffsetOutOfRangeException e) {
            MemoryLog log = replica.set.on(request.leader).partition().memory();
            return new Answer(null, log.logEndOffset(), log.logStartOffset());
        } catch (ApiException e) {
            return null;
        }
    }

    /** Reads the leader's log, and with `acknowledge` lets the leader count the offset. Throws ApiException. */
    LogReadInfo read(Request request, boolean acknowledge) {
        HostedReplica from = replica.set.on(request.leader);
        SimulatedPartition partition = from.partition();
        if (partition == null)
            throw new NotLeaderOrFollowerException();
        if (world.isBroken(Rule.EPOCH_START) && partition.isLeader())
            partition.leaderEpochStartOffsetOpt_$eq(scala.Option.apply((Object) 0L));
        long brokerEpoch = world.isBroken(Rule.FOLLOWER_BROKER_EPOCH) ? Math.max(request.brokerEpoch, from.broker.registeredEpoch(request.follower)) : request.brokerEpoch;
        Optional<Integer> currentEpoch = world.isBroken(Rule.FETCH_LEADER_EPOCH) ? Optional.empty() : Optional.of(request.leaderEpoch);
        LogReadInfo read = ElectableKnockout.proposing(world, partition, request.follower, () -> partition.fetchRecords(
            new FetchParams(request.follower, brokerEpoch, 0, 0, ALL, FetchIsolation.LOG_END, Optional.empty()),
            new FetchRequest.PartitionData(world.controller.topicId(), request.offset, request.logStart, ALL, currentEpoch, request.lastEpoch),
            world.time.milliseconds(), request.records, true, acknowledge));
        from.writes.moveHighWatermark();
        if (world.isBroken(Rule.QUORUM_MEMBERS) || world.isBroken(Rule.QUORUM_PROPOSED) || world.isBroken(Rule.QUORUM_EMPTYING))
            from.writes.check();
        return read;
    }

    private void handle(Request request, Answer answer) {
        if (!isAt(request))
            return;
        if (answer.data == null) {
            MemoryLog log = replica.partition().memory();
            if (answer.logStart > log.logEndOffset())
                log.startAt(answer.logStart);
            truncate(log, Math.min(answer.outOfRange, log.logEndOffset()));
            return;
        }
        replica.relaying.fill(request.leader, answer.data);
        process(answer.data);
    }

    /** Truncates or appends, as a response without an error says. */
    void process(FetchResponseData.PartitionData data) {
        MemoryLog log = replica.partition().memory();
        if (data.divergingEpoch().endOffset() >= 0)
            truncate(log, commonEnd(log, data.divergingEpoch()));
        else {
            if (data.records().sizeInBytes() > 0)
                replica.partition().appendRecordsToFollowerOrFutureReplica((MemoryRecords) data.records(), false, leaderEpoch);
            log.maybeUpdateHighWatermark(data.highWatermark());
            log.startAt(Math.min(data.logStartOffset(), log.highWatermark()));
            offset = log.logEndOffset();
            replica.flusher.changed();
        }
        replica.set.guarantee.holds(replica);
    }

    private void truncate(MemoryLog log, long to) {
        log.truncateTo(to);
        offset = log.logEndOffset();
        replica.flusher.changed();
    }

    /** Where the logs may still be the same, given the end of the leader's last epoch that is not newer. */
    private static long commonEnd(MemoryLog log, FetchResponseData.EpochEndOffset leader) {
        long end = Math.min(leader.endOffset(), log.logEndOffset());
        Optional<OffsetAndEpoch> own = log.endOffsetForEpoch(leader.epoch());
        if (own.isEmpty())
            return end;
        if (own.get().epoch() != leader.epoch())
            return Math.min(own.get().offset(), log.logEndOffset());
        return Math.min(own.get().offset(), end);
    }
}
