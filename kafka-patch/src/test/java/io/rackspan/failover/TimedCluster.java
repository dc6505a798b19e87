// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.controller.SimulatedFailover;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.config.FailoverSettings;
import io.rackspan.protocol.Electable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * The real controller logic and the brokers' real contact reports on a simulated clock and network. There are no
 * records, sessions never expire, and the ISR changes only by the controller or by {@link #alterIsr}.
 */
final class TimedCluster implements AutoCloseable {

    static final int CONTROLLER = 0;
    static final int TICK_MS = 50;
    static final Map<String, String> TWO_RACKS = Map.of("min.insync.replicas", "2", "min.insync.racks", "2");

    final MockTime time = new MockTime(0, 0, 0);
    final SimulatedController controller;
    /** The brokers that were fenced and the leaders that were elected, in order. */
    final List<Integer> fenced = new ArrayList<>();
    final List<Integer> elected = new ArrayList<>();
    List<BadDirectory> badDirectories = List.of();
    Map<Integer, FlushStall> flushStalls = Map.of();
    List<LowSpace> lowSpace = List.of();
    boolean controllerRuns = true;
    SimulatedFailover failover;
    /** Sees each record when it is written. */
    Consumer<ApiMessageAndVersion> observer = record -> { };

    private final String racks;
    private final List<ApiMessageAndVersion> log = new ArrayList<>();
    private final Map<Integer, TimedBroker> brokers = new TreeMap<>();
    private final Set<List<Integer>> cuts = new HashSet<>();

    /** @param racks one letter for each broker, from broker 1 on */
    TimedCluster(int level, String racks, List<List<Integer>> assignments, Map<String, String> topicSettings) {
        this.racks = racks;
        controller = new SimulatedController(time, level, 1, records -> records.forEach(this::written));
        takeOver(FailoverSettings.DEFAULT);
        for (int id = 1; id <= racks.length(); id++) {
            start(id, FailoverSettings.DEFAULT);
        }
        controller.createTopic(assignments, topicSettings);
        run(5000);
    }

    TimedCluster(String racks, List<List<Integer>> assignments) {
        this(3, racks, assignments, TWO_RACKS);
    }

    private void written(ApiMessageAndVersion record) {
        log.add(record);
        if (record.message() instanceof BrokerRegistrationChangeRecord change && change.fenced() > 0) {
            fenced.add(change.brokerId());
        } else if (record.message() instanceof PartitionChangeRecord change && change.leader() >= 0) {
            elected.add(change.leader());
        }
        observer.accept(record);
    }

    /** A controller that has seen no heartbeat becomes active. */
    void takeOver(FailoverSettings settings) {
        failover = new SimulatedFailover(controller, settings, time, failover);
    }

    /** Starts a new incarnation of a broker after a clean shutdown. */
    void start(int id, FailoverSettings settings) {
        TimedBroker before = brokers.get(id);
        long epoch = controller.register(id, rack(id), Uuid.randomUuid(), TimedBroker.directory(id),
            before == null ? -1 : before.epoch, false);
        if (before != null) {
            before.close();
        }
        brokers.put(id, new TimedBroker(id, epoch, settings, time));
        controller.heartbeat(broker(id).heartbeat());
        broker(id).lastHeartbeatMs = time.milliseconds() - (long) id * TICK_MS;
    }

    /** An operator reorders the replicas and requests a preferred election. */
    void prefer(int index, Integer... replicas) {
        controller.reassign(index, List.of(replicas));
        failover.electPreferred(index);
    }

    TimedBroker broker(int id) {
        return brokers.get(id);
    }

    String rack(int id) {
        return racks.substring(id - 1, id);
    }

    /** Drops what the first node sends to the second. */
    void cutOneWay(int from, int to) {
        cuts.add(List.of(from, to));
    }

    void cut(List<Integer> one, List<Integer> other) {
        one.forEach(left -> other.forEach(right -> {
            cutOneWay(left, right);
            cutOneWay(right, left);
        }));
    }

    void join(List<Integer> one, List<Integer> other) {
        cuts.removeIf(cut -> one.contains(cut.get(0)) && other.contains(cut.get(1))
            || one.contains(cut.get(1)) && other.contains(cut.get(0)));
    }

    void heal() {
        cuts.clear();
        controllerRuns = true;
        brokers.values().forEach(broker -> broker.runs = true);
    }

    void pause(int... ids) {
        for (int id : ids) {
            broker(id).runs = false;
        }
    }

    boolean delivers(int from, int to) {
        return !cuts.contains(List.of(from, to));
    }

    void run(long ms) {
        for (long left = ms; left > 0; left -= TICK_MS) {
            time.sleep(TICK_MS);
            brokers.values().stream().filter(broker -> broker.runs).forEach(this::tick);
        }
    }

    /** After a pause the heartbeat goes first, with the oldest contacts. */
    private void tick(TimedBroker broker) {
        boolean isConnected = controllerRuns && delivers(broker.id, CONTROLLER) && delivers(CONTROLLER, broker.id);
        if (isConnected && time.milliseconds() - broker.lastHeartbeatMs >= ContactReport.PERIOD_MS) {
            broker.lastHeartbeatMs = time.milliseconds();
            BrokerHeartbeatRequestData heartbeat = broker.heartbeat();
            LowSpace.into(heartbeat, lowSpace.stream().filter(low -> low.broker() == broker.id).toList());
            flushStalls.getOrDefault(broker.id, FlushStall.NONE).into(heartbeat);
            failover.review(BadDirectory.into(heartbeat,
                badDirectories.stream().filter(bad -> bad.broker() == broker.id).toList()));
            controller.heartbeat(heartbeat);
            failover.received(heartbeat);
            broker.answer = AckAnswer.in(heartbeat);
        }
        if (isConnected) {
            broker.read(log);
        }
        broker.timer.step();
        broker.fetch(this);
    }

    /** The leader proposes an ISR and an electable set, which must be accepted. */
    void alterIsr(int index, List<Integer> isr, Electable set) {
        PartitionRegistration partition = partition(index);
        AlterPartitionRequestData.PartitionData change = new AlterPartitionRequestData.PartitionData()
            .setPartitionIndex(index).setLeaderEpoch(partition.leaderEpoch).setPartitionEpoch(partition.partitionEpoch)
            .setNewIsrWithEpochs(isr.stream().map(id ->
                new AlterPartitionRequestData.BrokerState().setBrokerId(id).setBrokerEpoch(broker(id).epoch)).toList());
        Electable.into(set, change);
        AlterPartitionRequestData request = new AlterPartitionRequestData().setBrokerId(partition.leader)
            .setBrokerEpoch(broker(partition.leader).epoch).setTopics(List.of(new AlterPartitionRequestData.TopicData()
                .setTopicId(controller.topicId()).setPartitions(List.of(change))));
        assertEquals(Errors.NONE,
            Errors.forCode(controller.alterPartition(request).topics().get(0).partitions().get(0).errorCode()));
    }

    PartitionRegistration partition(int index) {
        return controller.partition(index);
    }

    Set<Integer> isr(int index) {
        return new TreeSet<>(Replicas.toList(partition(index).isr));
    }

    @Override
    public void close() {
        brokers.values().forEach(TimedBroker::close);
    }
}
