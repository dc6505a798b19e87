// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import kafka.cluster.Partition;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.test.TestUtils;

import com.yammer.metrics.core.Timer;

import io.rackspan.durable.DurableLog;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;
import io.rackspan.partition.minimums.ProduceAcks;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A leader confirms nothing that it has not flushed, and continues by itself when it has. */
final class FlushingLeaderTest extends StalledFollowerTest {

    private static final Map<String, String> OPTED_IN = Map.of("flush.before.ack", "true");

    private PausedFlushes flushes;

    @BeforeEach
    void watchFlushes() {
        flushes = new PausedFlushes(broker.replicas);
    }

    @AfterEach
    void resume() {
        flushes.resume();
    }

    /** Leads a partition with one record that is committed, and whose flusher then stops. */
    private void leadAndPause(Map<String, String> config, Integer... replicas) throws InterruptedException {
        broker.publish(LeaderFixture.level(4));
        flushes.pauseAfter(broker.lead(List.of(replicas), config), () -> broker.produce(1));
        broker.everyoneFetches();
        TestUtils.waitForCondition(() -> broker.highWatermark() == 1, "the flushed record is not committed");
    }

    private static void assertAcknowledged(CompletableFuture<PartitionResponse> response) throws Exception {
        assertEquals(Errors.NONE, response.get(15, TimeUnit.SECONDS).error);
    }

    private static boolean isFlushed(Partition partition) {
        return DurableLog.of(partition.localLogOrException()).isOn();
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, ProduceAcks.MIN_INSYNC_REPLICAS})
    void followersDoNotReplaceTheLeadersFlush(int acks) throws Exception {
        leadAndPause(TWO_RACKS, 1, 2, 3);
        CompletableFuture<PartitionResponse> response = broker.produce(acks);
        fetch(2, 3);
        assertFalse(response.isDone());
        assertEquals(1, broker.highWatermark());
        flushes.resume();
        assertAcknowledged(response);
        TestUtils.waitForCondition(() -> broker.highWatermark() == 2, "the high watermark has not followed the flush");
    }

    @Test
    void flushCompletesAQuorumAboveTheHighWatermark() throws Exception {
        leadAndPause(TWO_RACKS, 1, 2, 3);
        broker.topicConfig("acks.all.scope", "min.insync.replicas");
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        fetch(2);
        while (!broker.alterPartition.isrUpdates().isEmpty()) {
            broker.controllerNotes();
            fetch(2);
        }
        assertFalse(response.isDone());
        flushes.resume();
        assertAcknowledged(response);
        assertEquals(1, broker.highWatermark());
    }

    @Test
    void flushDoesNotReplaceTheFollowers() throws Exception {
        leadAndPause(TWO_RACKS, 1, 2, 3);
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        flushes.resume();
        DurableLog.of(broker.partition().localLogOrException()).pending().get();
        assertFalse(response.isDone());
        fetch(2, 3);
        assertEquals(Errors.NONE, error(response));
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, ProduceAcks.MIN_INSYNC_REPLICAS})
    void onlyReplicaWaitsForItsFlush(int acks) throws Exception {
        leadAndPause(OPTED_IN, 1);
        CompletableFuture<PartitionResponse> response = broker.produce(acks);
        assertFalse(response.isDone());
        flushes.resume();
        assertAcknowledged(response);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void earlyAcknowledgementsDoNotWaitButConsumersDo(int acks) throws Exception {
        leadAndPause(OPTED_IN, 1);
        assertEquals(Errors.NONE, error(broker.produce(acks)));
        assertEquals(1, broker.highWatermark());
        flushes.resume();
        TestUtils.waitForCondition(() -> broker.highWatermark() == 2, "the high watermark has not followed the flush");
    }

    @Test
    void coordinatorsLogIsFlushedOnceAnyTopicIs() throws Exception {
        broker.publish(LeaderFixture.level(4));
        Partition offsets = broker.addTopic("__consumer_offsets", List.of(1));
        assertFalse(isFlushed(offsets));
        broker.lead(List.of(1), OPTED_IN);
        flushes.pauseAfter(offsets, () -> broker.produceTo(1, AppendOrigin.COORDINATOR, 0, offsets.topicPartition()));
        broker.produceTo(1, AppendOrigin.COORDINATOR, 0, offsets.topicPartition());
        assertTrue(offsets.localLogOrException().highWatermark() <= 1);
        flushes.resume();
        TestUtils.waitForCondition(() -> offsets.localLogOrException().highWatermark() == 2, "nothing is committed");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void endOfFlushingReleasesWritesAlthoughTheDiskHangs(boolean lowersLevel) throws Exception {
        leadAndPause(TWO_RACKS, 1, 2, 3);
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        fetch(2, 3);
        assertFalse(response.isDone());
        broker.publish(lowersLevel ? LeaderFixture.level(3)
            : LeaderFixture.config(ConfigResource.Type.TOPIC, LeaderFixture.TOPIC, "flush.before.ack", "false"));
        assertAcknowledged(response);
    }

    @Test
    void raisingTheLevelFlushesAnIdleLog() throws Exception {
        lead(TWO_RACKS, 1, 2, 3);
        assertFalse(isFlushed(broker.partition()));
        flushes.pauseAfter(broker.partition(), () -> broker.publish(LeaderFixture.level(4)));
        assertTrue(DurableLog.of(broker.partition().localLogOrException()).isDurable(1));
        assertEquals(1, broker.highWatermark());
    }

    @Test
    void deposedLeaderAcknowledgesNothingAfterItsFlush() throws Exception {
        leadAndPause(TWO_RACKS, 1, 2, 3);
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        fetch(2, 3);
        broker.publish(broker.electing(-1));
        assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, error(response));
    }

    @Test
    void progressOnTopicsThatAreNotFlushedDoesNotExcuseAFollower() throws Exception {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(LeaderFixture.level(4));
        Partition plain = broker.addTopic("plain", List.of(1, 2, 3));
        broker.produce(-1);
        for (long passed = 0; passed < STALL_MS + ROUND_MS; passed += ROUND_MS) {
            broker.produceTo(1, AppendOrigin.CLIENT, 0, plain.topicPartition());
            broker.fetch(plain, 3, plain.localLogOrException().logEndOffset());
            pass(ROUND_MS, 2);
        }
        assertEquals(List.of(1, 2), proposed());
    }

    @Test
    void roundsAreTimedForEachDirectory() throws Exception {
        broker.publish(LeaderFixture.level(4));
        String directory = broker.lead(List.of(1), OPTED_IN).localLogOrException().parentDir();
        broker.replicas.flushes().addMetrics(List.of(directory));
        Timer rounds = (Timer) KafkaYammerMetrics.defaultRegistry().allMetrics().entrySet().stream()
            .filter(each -> each.getKey().getName().equals("LogDirectoryFlushTimeMs")).findFirst().orElseThrow()
            .getValue();
        assertAcknowledged(broker.produce(-1));
        TestUtils.waitForCondition(() -> rounds.count() > 0, "the round was not timed");
    }
}
