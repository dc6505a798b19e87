// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import kafka.cluster.Partition;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import com.yammer.metrics.core.Gauge;
import com.yammer.metrics.core.Meter;

import io.rackspan.common.Degrade;
import io.rackspan.config.EarlyRemovalConfigs;
import io.rackspan.metadata.recovery.RecoveryState;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;
import io.rackspan.partition.acks.HandOver;
import io.rackspan.partition.minimums.ProduceAcks;
import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** When a leader removes a follower from the ISR early, and when it must not. */
final class EarlyRemovalTest extends StalledFollowerTest {

    private static final long LONG_MS = 8_000;

    private void assertNobodyIsRemoved(int... fetching) {
        broker.produce(1);
        pass(LONG_MS, fetching);
        assertEquals(List.of(), proposed());
    }

    @ParameterizedTest
    @EnumSource(names = {"CLIENT", "COORDINATOR"})
    void writeCompletesWithoutStalledFollower(AppendOrigin origin) {
        lead(TWO_RACKS, 1, 2, 3);
        CompletableFuture<PartitionResponse> response = broker.produce(-1, origin, 600_000);
        pass(STALL_MS - ROUND_MS, 2);
        assertEquals(List.of(), proposed());
        pass(ROUND_MS, 2);
        assertFalse(response.isDone(), "the follower counts until the controller has agreed");
        accept(1, 2);
        assertEquals(Errors.NONE, error(response));
        assertEquals(1, ((Meter) metric("EarlyIsrRemovalsPerSec")).count());
        assertEquals(1, ((Gauge<?>) metric("EarlyRemovedReplicaCount")).value());
    }

    @Test
    void internalTopicFollowsClusterDefault() {
        lead(Map.of(), 1, 2, 3);
        broker.publish(LeaderFixture.config(ConfigResource.Type.BROKER, "", "min.insync.racks", "2"));
        Partition offsets = broker.addTopic("__consumer_offsets", List.of(1, 2, 3));
        broker.fetch(offsets, 3, 0);
        broker.produceTo(1, AppendOrigin.COORDINATOR, 0, offsets.topicPartition());
        broker.fetch(offsets, 2, 1);
        pass(1_000 + ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void lowerLevelsAreUnchanged(int level) {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(LeaderFixture.level(level));
        assertNobodyIsRemoved(2);
    }

    @Test
    void topicThatRequiresOneRackIsUnchanged() {
        lead(Map.of("min.insync.replicas", "2"), 1, 2, 3);
        assertNobodyIsRemoved(2);
        broker.topicConfig("min.insync.racks", "2");
        pass(1_000 + ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    private void restart(String setting, String value) throws Exception {
        broker.close();
        broker = new LeaderFixture(Map.of(setting, value));
        broker.brokers("a", "b", "c");
        lead(TWO_RACKS, 1, 2, 3);
    }

    @Test
    void settingTurnsItOff() throws Exception {
        restart(EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE, "false");
        assertNobodyIsRemoved(2);
    }

    @Test
    void settingChangesThreshold() throws Exception {
        restart(EarlyRemovalConfigs.EARLY_REMOVAL_LAG_MS, "2000");
        broker.produce(-1);
        pass(2_000, 2);
        assertEquals(List.of(), proposed());
        pass(ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @Test
    void settingsChangeWhileBrokerRuns() throws Exception {
        restart(EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE, "false");
        configure("", EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE, "true");
        configure("", EarlyRemovalConfigs.EARLY_REMOVAL_LAG_MS, "20000");
        assertNobodyIsRemoved(2);
        configure("1", EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE, "false");
        configure("", EarlyRemovalConfigs.EARLY_REMOVAL_LAG_MS, null);
        assertNobodyIsRemoved(2);
        configure("1", EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE, null);
        pass(1_000 + ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @Test
    void remainingReplicasMustSpanRacks() {
        lead(TWO_RACKS, 1, 2, 4);
        assertNobodyIsRemoved(4);
    }

    @Test
    void remainingReplicasMustBeEnough() {
        lead(Map.of("min.insync.replicas", "3", "min.insync.racks", "2"), 1, 2, 3);
        assertNobodyIsRemoved(2);
    }

    @Test
    void fencedReplicaDoesNotCountAsRemaining() {
        lead(TWO_RACKS, 1, 2, 3);
        fence(2);
        assertNobodyIsRemoved(2);
    }

    @Test
    void degradeDoesNotLowerTheMinimum() {
        lead(TWO_RACKS, 1, 2, 4);
        String degrade = "to=1,from=2,since=2026-01-01T00:00:00Z,until=2999-01-01T00:00:00Z,by=User:a,reason=test";
        broker.publish(LeaderFixture.config(ConfigResource.Type.TOPIC, LeaderFixture.TOPIC, "min.insync.racks", "1"),
            LeaderFixture.config(ConfigResource.Type.TOPIC, LeaderFixture.TOPIC, Degrade.NAME, degrade));
        assertNobodyIsRemoved(4);
    }

    @Test
    void stalledRackLeavesInOneRequest() {
        lead(TWO_RACKS, 1, 2, 3, 4, 5);
        stallAllBut(3, 4);
        assertEquals(List.of(1, 3, 4), proposed());
    }

    @Test
    void slowLeaderRemovesNobody() {
        lead(TWO_RACKS, 1, 2, 3);
        assertNobodyIsRemoved();
        pass(STALL_MS - ROUND_MS, 2);
        assertEquals(List.of(), proposed(), "the threshold starts when the others have the append");
    }

    @ParameterizedTest
    @ValueSource(longs = {50, 150})
    void leaderThatLosesAllLinksRemovesNobody(long lastLinkMs) {
        lead(TWO_RACKS, 1, 2, 3);
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        pass(lastLinkMs, 2);
        pass(LONG_MS);
        assertEquals(List.of(), proposed());
        pass(STALL_MS, 2, 3);
        assertEquals(List.of(), proposed());
        assertEquals(Errors.NONE, error(response));
    }

    @ParameterizedTest
    @ValueSource(longs = {1_000, LONG_MS})
    void limitStartsAgainWhenTheFirstLinkReturns(long cutMs) {
        lead(TWO_RACKS, 1, 2, 3);
        broker.produce(-1);
        pass(ROUND_MS, 2);
        pass(cutMs);
        pass(STALL_MS - ROUND_MS, 2);
        assertEquals(List.of(), proposed());
        pass(ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @Test
    void nextFetchOfAnIdleFollowerAllowsTheRemoval() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.produce(-1);
        fetch(2);
        pass(500);
        pass(ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @Test
    void pausedLeaderRemovesNobody() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.produce(-1);
        pass(ROUND_MS, 2);
        broker.time.sleep(LONG_MS);
        pass(ROUND_MS, 2);
        assertEquals(List.of(), proposed());
    }

    /** Writes in every round while follower 3 reports with a delay. Returns the number of its removals. */
    private int removalsAtDelay(long delayMs, long forMs) {
        Queue<Long> reports = new ArrayDeque<>();
        int removals = 0;
        for (long passed = 0; passed < forMs; passed += ROUND_MS) {
            broker.produce(1);
            reports.add(broker.logEnd());
            if (passed >= delayMs) {
                broker.fetch(3, reports.remove());
            }
            pass(ROUND_MS, 2);
            if (!proposed().isEmpty()) {
                removals += proposed().contains(3) ? 0 : 1;
                broker.controllerNotes();
            }
        }
        return removals;
    }

    @ParameterizedTest
    @ValueSource(longs = {100, 400, 800})
    void distantFollowerStays(long delayMs) {
        broker.publish(LeaderFixture.level(3));
        broker.lead(List.of(1, 2, 3), TWO_RACKS);
        broker.everyoneFetches();
        assertEquals(0, removalsAtDelay(delayMs, LONG_MS));
        broker.produce(-1);
        pass(STALL_MS + 2 * delayMs + ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed(), "its stall is still noticed");
    }

    @Test
    void followerThatBecomesDistantIsRemovedOnlyOnce() {
        lead(TWO_RACKS, 1, 2, 3);
        assertEquals(1, removalsAtDelay(600, 3 * LONG_MS));
        assertTrue(broker.partition().partitionState().isr().contains(3));
    }

    @Test
    void slowFollowerStaysUntilItStops() {
        lead(TWO_RACKS, 1, 2, 3);
        for (int record = 0; record < 50; record++) {
            broker.produce(-1);
        }
        for (long end = 2; end < 40; end++) {
            broker.fetch(3, end);
            pass(4 * ROUND_MS, 2);
        }
        assertEquals(List.of(), proposed());
        pass(2 * ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void progressOnAnotherTopicCountsWhilePartitionIsFetched(boolean isFetched) {
        lead(TWO_RACKS, 1, 2, 3);
        Partition bulk = broker.addTopic("bulk", List.of(1, 2, 3));
        broker.produce(-1);
        for (long end = 1; end < 40; end++) {
            broker.produceTo(1, AppendOrigin.CLIENT, 0, bulk.topicPartition());
            broker.fetch(bulk, 3, end);
            if (isFetched) {
                broker.fetch(3, 1);
            }
            pass(2 * ROUND_MS, 2);
        }
        assertEquals(isFetched ? List.of() : List.of(1, 2), proposed());
    }

    @Test
    void followerHasTimeForFirstFetchOfEpoch() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(broker.electing(1));
        broker.produce(-1);
        pass(3_000, 2);
        assertEquals(List.of(), proposed());
        pass(STALL_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void otherPartitionSkipsThresholdOnlyForSilentFollower(boolean isSilent) {
        lead(TWO_RACKS, 1, 2, 3);
        Partition other = broker.addPartition(1, List.of(1, 2, 3));
        broker.fetch(other, 3, 0);
        stallAllBut(2);
        accept(1, 2);
        if (!isSilent) {
            broker.fetch(other, 3, 0);
        }
        broker.produceTo(-1, AppendOrigin.CLIENT, 600_000, new TopicPartition(LeaderFixture.TOPIC, 1));
        broker.fetch(other, 2, 1);
        pass(ROUND_MS);
        assertEquals(isSilent ? List.of(1, 2) : List.of(), proposed());
    }

    @Test
    void electableMemberIsSwappedInSameRequest() {
        lead(TWO_RACKS, 1, 2, 3);
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        pass(STALL_MS - ROUND_MS, 2);
        // An older set would have been swapped for speed by now
        broker.publish(Electable.of(List.of(1, 3)).intoChange(change()));
        pass(ROUND_MS, 2);
        assertEquals(List.of(1, 2), broker.alterPartition.isrUpdates().head().leaderAndIsr().electable().members());
        accept(1, 2);
        assertEquals(Errors.NONE, error(response));
    }

    @Test
    void successorOfHandOverStays() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(Electable.of(List.of(1, 2)).intoChange(change()));
        broker.produce(ProduceAcks.MIN_INSYNC_REPLICAS);
        fetch(2);
        broker.publish(assignment(3, 1, 2));
        broker.publish(new RecoveryState(0, List.of(), 1, List.of(), 2).intoChange(change()));
        pass(HandOver.ATTEMPT_MS - ROUND_MS, 2);
        assertEquals(List.of(), proposed());
        pass(3 * ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }

    @Test
    void replicaThatIsBeingAddedStays() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(assignment(1, 2, 3, 4).setAddingReplicas(List.of(3, 4)));
        assertNobodyIsRemoved(2);
    }

    @Test
    void followerCountsWhileControllerIsSilent() {
        lead(TWO_RACKS, 1, 2, 3);
        CompletableFuture<PartitionResponse> response = stallAllBut(2);
        pass(LONG_MS, 2);
        assertEquals(1, broker.alterPartition.isrUpdates().size());
        assertFalse(response.isDone());
        fetch(3);
        assertEquals(Errors.NONE, error(response));
    }

    @Test
    void rejectedRemovalIsRepeatedAfterThreshold() {
        lead(TWO_RACKS, 1, 2, 3);
        stallAllBut(2);
        broker.controllerAnswers(false);
        pass(STALL_MS - ROUND_MS, 2);
        assertEquals(List.of(), proposed());
        pass(ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
        assertEquals(0, ((Meter) metric("EarlyIsrRemovalsPerSec")).count());
    }

    @Test
    void idlePartitionIsNotChecked() {
        lead(TWO_RACKS, 1, 2, 3);
        StallWatch watch = broker.replicas.stallWatch();
        long idleSinceMs = watch.clockMs();
        pass(1_000, 2, 3);
        assertEquals(idleSinceMs, watch.clockMs());
        stallAllBut(2);
        accept(1, 2);
        pass(2 * ROUND_MS, 2);
        idleSinceMs = watch.clockMs();
        pass(1_000, 2);
        assertEquals(idleSinceMs, watch.clockMs(), "nor is one whose removed follower stays away");
    }
}
