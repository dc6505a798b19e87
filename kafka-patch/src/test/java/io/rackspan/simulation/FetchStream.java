// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

import io.rackspan.flush.HeldFetches;
import io.rackspan.replication.SimulatedStream;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;

/**
 * The connection of a fetch stream, with the real FollowerStream and LeaderStream at its ends. It takes the place of
 * StreamingEndPoint and WaitingFetches. Messages keep their order, so each one in the {@link Network} delivers the
 * oldest of its direction. The stream outlasts the partition's leader epochs, as it does when it has other partitions.
 */
final class FetchStream {

    private static final int WINDOW = 4;

    private final World world;
    private final HostedReplica follower;
    private final HostedReplica leader;
    private final int followerProcess;
    private final int leaderProcess;
    private final StreamedLog log;
    private final SimulatedStream ends;
    private final HeldFetches held;
    private final Deque<FetchRequest> requests = new ArrayDeque<>();
    private final Deque<FetchResponseData> responses = new ArrayDeque<>();
    /** The last request that the leader has received. Its offer holds for all responses. */
    private FetchRequestData latest;
    /** Requests that wait at the leader. */
    private int waiting;
    /** The position from which the fetcher thread built its last request; null if it does not fetch the partition. */
    private Fetcher.Request position;
    /** The fetcher thread waits for a response, and does not notice a new position until it has one. */
    private boolean blocked;
    private boolean backsOff;
    private boolean failsNextAppend;
    private boolean started;
    /** Requests still arrive after the follower has closed the connection. */
    private boolean closed;
    /** Messages bypass the network, and the leader responds only when it is told to. */
    private boolean direct;
    private int choice;

    FetchStream(World world, HostedReplica follower, HostedReplica leader) {
        this.world = world;
        this.follower = follower;
        this.leader = leader;
        this.followerProcess = follower.broker.process();
        this.leaderProcess = leader.broker.process();
        this.log = new StreamedLog(world, follower, leader);
        this.ends = new SimulatedStream(new TopicIdPartition(world.controller.topicId(), follower.set.name), log);
        this.held = new HeldFetches(() -> { }, world.time);
        held.waitFor(follower.flusher);
    }

    static boolean hasStreams(Broker broker) {
        return broker.isRunning() && broker.cache().rackRules().applies(io.rackspan.common.Rule.STREAM_SUPPORT);
    }

    boolean isOpen() {
        return !closed && follower.broker.isRunning() && follower.broker.process() == followerProcess && isServed();
    }

    void close() {
        closed = true;
    }

    private boolean isServed() {
        return hasStreams(leader.broker) && leader.broker.process() == leaderProcess;
    }

    /** The fetcher thread will fail to append the next response, as after a corrupt batch. */
    void failNextAppend() {
        failsNextAppend = true;
    }

    /** The follower sends its requests. If it has done so already, the wait of the oldest one at the leader ends. */
    void send(int stepChoice) {
        choice = stepChoice;
        backsOff = false;
        if (blocked) {
            respond(true);
        } else {
            report();
        }
    }

    /** Everything in flight arrives. Then the follower reports its position and gets one response. */
    void roundTrip(int stepChoice) {
        choice = stepChoice;
        direct = true;
        if (blocked && responses.isEmpty()) {
            receiveAllAndRespond();
        }
        while (!responses.isEmpty()) {
            take();
        }
        backsOff = false;
        if (isOpen()) {
            report();
            receiveAllAndRespond();
            take();
        }
        direct = false;
    }

    /** The leader has appended a record. */
    void appended() {
        ends.appended();
        respond(false);
    }

    /** The follower has ended a flush round. */
    void flushed() {
        if (isOpen()) {
            held.release();
        }
    }

    private void receiveAllAndRespond() {
        while (!requests.isEmpty()) {
            receive();
        }
        respond(true);
    }

    private void report() {
        position = backsOff ? null : follower.fetcher.position(leader.id, choice);
        ends.update(position == null ? null : position.data(world, StreamedLog.RECORD_BYTES));
        if (position != null) {
            held.report(Map.of(follower.set.name, position.data(world, StreamedLog.RECORD_BYTES)));
        }
        do {
            FetchRequest request = ends.request(follower.id, follower.broker.epoch());
            if (started && world.isBroken(Rule.STREAM_RESTART)) {
                SimulatedStream.dropStart(request);
            }
            follower.relaying.offer(leader.id, request.data());
            started |= SimulatedStream.starts(request);
            if (held.holdsNext()) {
                held.hold(() -> transmit(request));
            } else {
                transmit(request);
            }
        } while (held.size() + requests.size() + waiting + responses.size() < WINDOW);
        blocked = true;
    }

    private void transmit(FetchRequest request) {
        requests.add(request);
        post("request", this::receive, this::close);
    }

    private void receive() {
        FetchRequest request = requests.poll();
        if (request == null) {
            return;
        }
        if (!isServed()) {
            close();
            requests.clear();
            return;
        }
        latest = request.data();
        if (SimulatedStream.starts(request)) {
            log.started();
        }
        try {
            ends.receive(request, direct || waiting % 2 == 0);
        } catch (IllegalStateException e) {
            if (!world.isBroken(Rule.STREAM_RESTART)) {
                throw e;
            }
        }
        log.checkLag();
        waiting++;
        if (!direct) {
            respond(false);
        }
    }

    private void respond(boolean always) {
        if (waiting > 0 && isServed()) {
            ends.respond(always).ifPresent(response -> {
                waiting--;
                response.responses().forEach(topic ->
                    leader.relaying.refer(latest, follower, topic.partitions().get(0)));
                responses.add(response);
                post("response", this::take, this::loseResponse);
            });
        }
    }

    /** TCP loses no single response, but safety must not depend on that. A loss that no other reveals disconnects. */
    private void loseResponse() {
        if (responses.size() > 1 && !responses.getLast().responses().isEmpty()) {
            responses.removeFirst();
        } else {
            close();
        }
    }

    private void take() {
        if (!blocked && !direct && !follower.fetcher.continuesAlone()) {
            return;
        }
        FetchResponseData response = responses.poll();
        if (response == null || !isOpen()) {
            return;
        }
        if (!blocked) {
            report();
        }
        blocked = false;
        if (world.isBroken(Rule.STREAM_START)) {
            ends.forgeStart(response);
        }
        if (world.isBroken(Rule.STREAM_CONTINUES) && position != null) {
            SimulatedStream.forgeOffset(response, position.offset());
        }
        FetchResponseData.PartitionData data = ends.accept(response);
        if (data != null && follower.fetcher.isAt(position)) {
            process(data);
        }
    }

    private void process(FetchResponseData.PartitionData data) {
        if (data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
            close(); // The fetcher asks for the leader's log end, and any such request ends the stream.
        } else if (data.errorCode() != Errors.NONE.code()) {
            backsOff = true;
        } else if (failsNextAppend) {
            failsNextAppend = false;
        } else {
            follower.relaying.fill(leader.id, data);
            checkRecords(data);
            follower.fetcher.process(data);
        }
    }

    /** The follower skips no record, and gets only records that the leader of its epoch has at those offsets. */
    private void checkRecords(FetchResponseData.PartitionData data) {
        long next = position.offset();
        boolean leads = log.leadsIn(position.data(world, 1));
        for (RecordBatch batch : FetchResponse.recordsOrFail(data).batches()) {
            while (next < batch.baseOffset() && log.hasSkipped(next)) {
                next++;
            }
            if (batch.baseOffset() != next || leads && !leader.keeps(next, (int) batch.maxTimestamp())) {
                throw new Violation(Violation.Kind.DIVERGED, "broker " + follower.id + " appends record " +
                    batch.maxTimestamp() + " of offset " + batch.baseOffset() + " at " + next + ", and broker " +
                    leader.id + " has " + leader.disk.entries);
            }
            next++;
        }
    }

    private void post(String kind, Runnable arrive, Runnable gone) {
        if (!direct) {
            world.network.send(kind + " in the stream of " + follower.id + " from " + leader.id, arrive, gone);
        }
    }
}
