// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.rejection;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import org.junit.jupiter.api.Test;

import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.LeaderTest;
import io.rackspan.partition.minimums.ProduceAcks;

import java.util.List;
import java.util.Map;

import static io.rackspan.partition.LeaderFixture.TOPIC;
import static io.rackspan.partition.LeaderFixture.TP;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.NOT_LEADER_OR_FOLLOWER;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** The broker becomes the leader between two batches that are in flight. Every batch has one record. */
final class EarlyBatchesTest extends LeaderTest {

    private static final Map<String, String> TWO_RACKS = Map.of("min.insync.racks", "2");
    private static final List<Integer> REPLICAS = List.of(1, 2);

    private int acks = -1;

    EarlyBatchesTest() {
        super("a", "b");
    }

    /** The error of the append. A request that waits for followers has none. */
    private Errors append(TopicPartition partition, long producerId, int sequence) {
        MemoryRecords records = MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) 0, sequence,
            new SimpleRecord(new byte[1]));
        var target = new TopicIdPartition(broker.cache.getTopicId(TOPIC), partition);
        return broker.produce(acks, AppendOrigin.CLIENT, 600_000, Map.of(target, records))
            .thenApply(answers -> answers.get(partition).error).getNow(NONE);
    }

    private void expect(Errors error, int... sequences) {
        for (int sequence : sequences) {
            assertEquals(error, append(TP, 7, sequence), "sequence " + sequence);
        }
    }

    private void sendFirstBatchDuringCreation(Map<String, String> topicConfig) {
        Runnable create = broker.creating(REPLICAS, topicConfig);
        expect(NOT_LEADER_OR_FOLLOWER, 0);
        create.run();
    }

    @Test
    void secondBatchDoesNotOvertakeTheFirstInANewPartition() {
        sendFirstBatchDuringCreation(TWO_RACKS);
        expect(NOT_LEADER_OR_FOLLOWER, 1, 2, 3, 4);
        expect(NONE, 0, 1, 2, 3, 4);
        assertEquals(5, broker.logEnd());
    }

    @Test
    void batchesAreRetriedInOrderAtANewLeader() {
        broker.lead(REPLICAS, TWO_RACKS);
        expect(NONE, 0);
        broker.publish(broker.electing(-1));
        expect(NOT_LEADER_OR_FOLLOWER, 1, 2);
        broker.publish(broker.electing(1));
        expect(NOT_LEADER_OR_FOLLOWER, 3);
        expect(NONE, 1, 2, 3);
    }

    @Test
    void batchWhosePredecessorWentToAnotherLeaderIsAcceptedOnItsRetry() {
        sendFirstBatchDuringCreation(TWO_RACKS);
        expect(NOT_LEADER_OR_FOLLOWER, 1);
        expect(NONE, 1);
    }

    @Test
    void producerThatNeverRetriesIsNotRejectedForEver() {
        sendFirstBatchDuringCreation(TWO_RACKS);
        expect(NOT_LEADER_OR_FOLLOWER, 1, 2, 3, 4);
        expect(NONE, 5);
    }

    @Test
    void otherProducersAndPartitionsAreNotAffected() {
        sendFirstBatchDuringCreation(TWO_RACKS);
        broker.addPartition(1, REPLICAS);
        assertEquals(NONE, append(TP, 8, 1));
        assertEquals(NONE, append(new TopicPartition(TOPIC, 1), 7, 1));
        expect(NOT_LEADER_OR_FOLLOWER, 1);
    }

    @Test
    void quorumAcksAreCoveredWithOneRack() {
        acks = ProduceAcks.MIN_INSYNC_REPLICAS;
        sendFirstBatchDuringCreation(Map.of());
        expect(NOT_LEADER_OR_FOLLOWER, 1);
        expect(NONE, 0, 1);
    }

    @Test
    void acksAllIsCoveredAtLevel0() {
        broker.publish(LeaderFixture.level(0));
        sendFirstBatchDuringCreation(Map.of());
        expect(NOT_LEADER_OR_FOLLOWER, 1);
        expect(NONE, 0, 1);
    }
}
