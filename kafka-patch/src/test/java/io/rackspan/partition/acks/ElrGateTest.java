// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.FenceBrokerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.metadata.LeaderAndIsr;

import io.rackspan.common.Degrade;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A leader whose minimums change during an outage, or differ from the controller's. */
final class ElrGateTest extends ElectableLeaderTest {

    private static final String RACKS = "min.insync.racks";

    /** The controller fences the brokers that are not in this ISR. */
    private void shrinkWithElr(List<Integer> isr, List<Integer> elr) {
        ALL.stream().filter(id -> !isr.contains(id))
            .forEach(id -> broker.publish(new FenceBrokerRecord().setId(id).setEpoch(1)));
        broker.publish(change().setIsr(isr).setEligibleLeaderReplicas(elr));
    }

    /** The controller accepts the proposal in flight and says that there is an ELR. */
    private void respondWithElr(int newEpochs) {
        var item = broker.alterPartition.isrUpdates().dequeue();
        broker.alterPartition.inFlight().set(false);
        LeaderAndIsr proposed = item.leaderAndIsr();
        item.future().complete(proposed.withPartitionEpoch(proposed.partitionEpoch() + newEpochs).withElr(true));
    }

    @Test
    void afterALoweredMinimumNothingIsAcknowledgedUntilTheElrIsCleared() {
        shrinkWithElr(List.of(1), List.of(2));
        assertEquals("", proposed());
        broker.topicConfig("min.insync.replicas", "1");
        assertEquals("[1] null", proposed());
        CompletableFuture<PartitionResponse> all = broker.produce(-1);
        CompletableFuture<PartitionResponse> quorum = produce();
        assertWaits(all, "broker 2 may be elected");
        assertWaits(quorum, "broker 2 may be elected");
        broker.controllerNotesLate();
        assertAnswered(all);
        assertAnswered(quorum);
    }

    @Test
    void aLeaderThatHasNotReadARaiseLearnsOfTheElrFromTheResponse() {
        CompletableFuture<PartitionResponse> all = broker.produce(-1);
        broker.time.sleep(LeaderFixture.REPLICA_LAG_MS);
        fetch(2);
        broker.time.sleep(1);
        broker.partition().maybeShrinkIsr();
        assertEquals("[1, 2] null", proposed());
        respondWithElr(1);
        assertWaits(all, "brokers 3 and 4 may be elected");
        assertEquals(0, broker.highWatermark());
    }

    @Test
    void aLeaderDoesNotAskAgainUntilTheRulesChange() {
        shrinkWithElr(List.of(1, 2), List.of(3));
        respondWithElr(0);
        broker.partition().maybeShrinkIsr();
        assertEquals("", proposed());
        broker.topicConfig("min.insync.replicas", "1");
        assertEquals("[1, 2] null", proposed());
    }

    @Test
    void atLevel0AnElrHoldsNothingBack() {
        broker.publish(LeaderFixture.level(0));
        shrinkWithElr(List.of(1, 2), List.of(3));
        CompletableFuture<PartitionResponse> all = broker.produce(-1);
        fetch(2);
        assertAnswered(all);
        assertEquals("", proposed());
    }

    @Test
    void atLevel0ARaiseAppliesToTheIsrOfTheSameMetadataUpdate() {
        broker.publish(LeaderFixture.level(0),
            new FeatureLevelRecord().setName("eligible.leader.replicas.version").setFeatureLevel((short) 1));
        broker.topicConfig("min.insync.replicas", "1");
        long before = broker.highWatermark();
        broker.produce(-1);
        broker.publish(LeaderFixture.config(ConfigResource.Type.TOPIC, LeaderFixture.TOPIC, "min.insync.replicas", "2"),
            new FenceBrokerRecord().setId(2).setEpoch(1), new FenceBrokerRecord().setId(3).setEpoch(1),
            new FenceBrokerRecord().setId(4).setEpoch(1),
            change().setIsr(List.of(1)).setEligibleLeaderReplicas(List.of(2)));
        assertEquals(before, broker.highWatermark(), "broker 2 may be elected");
        broker.topicConfig("min.insync.replicas", "1");
        assertEquals(before + 1, broker.highWatermark());
    }

    @Test
    void afterARaiseTheHighWatermarkWaitsForASetInEnoughRacks() {
        have(1, 2);
        broker.topicConfig(RACKS, "2");
        CompletableFuture<PartitionResponse> all = broker.produce(-1);
        fetch(2, 3, 4);
        assertWaits(all, "recovery would not count on rack b");
        broker.controllerNotes();
        assertAnswered(all);
    }

    @Test
    void aMemberThatMayLackRecordsDoesNotCountAsARack() {
        broker.topicConfig(RACKS, "2");
        have(Electable.of(List.of(1, 3)).withUnclean(3));
        CompletableFuture<PartitionResponse> all = broker.produce(-1);
        fetch(2, 3, 4);
        assertWaits(all, "recovery would not count on broker 3");
        broker.controllerNotes();
        assertAnswered(all);
    }

    @Test
    void aDegradeLowersMinInsyncReplicasUntilItEndsByTheLeadersClock() {
        Instant now = Instant.ofEpochMilli(broker.time.milliseconds());
        shrinkWithElr(List.of(1), List.of(2));
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, LeaderFixture.now(broker.produce(-1)).error);
        broker.publish(LeaderFixture.config(ConfigResource.Type.TOPIC, LeaderFixture.TOPIC, Degrade.NAME,
            new Degrade(1, "1", now, now.plusSeconds(10), "User:a", "outage", 1).toString()));
        CompletableFuture<PartitionResponse> all = broker.produce(-1);
        assertWaits(all, "broker 2 may be elected");
        broker.controllerNotesLate();
        assertAnswered(all);
        broker.time.sleep(9_999);
        assertAnswered(produce());
        broker.time.sleep(1);
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, LeaderFixture.now(broker.produce(-1)).error);
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, LeaderFixture.now(produce()).error);
    }

    @Test
    void aLeaderEndsADegradeByItsOwnClock() {
        Instant now = Instant.ofEpochMilli(broker.time.milliseconds());
        shrinkWithElr(List.of(1, 2), List.of());
        broker.publish(LeaderFixture.config(ConfigResource.Type.TOPIC, LeaderFixture.TOPIC, RACKS, "1"),
            LeaderFixture.config(ConfigResource.Type.TOPIC, LeaderFixture.TOPIC, Degrade.NAME,
                new Degrade(1, "2", now, now.plusSeconds(10), "User:a", "outage").toString()));
        broker.controllerNotes();
        broker.time.sleep(9_999);
        CompletableFuture<PartitionResponse> inTime = broker.produce(-1);
        fetch(2);
        assertAnswered(inTime);
        CompletableFuture<PartitionResponse> waiting = broker.produce(-1);
        broker.time.sleep(1);
        fetch(2);
        assertWaits(waiting, "it is in one rack only");
        assertEquals(Errors.NOT_ENOUGH_RACKS, LeaderFixture.now(broker.produce(-1)).error);
        assertEquals(Errors.NOT_ENOUGH_RACKS, LeaderFixture.now(produce()).error);
    }
}
