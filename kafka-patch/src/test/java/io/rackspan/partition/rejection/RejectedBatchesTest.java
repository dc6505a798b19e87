// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.rejection;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.VerificationGuard;

import org.junit.jupiter.api.Test;

import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.LeaderTest;
import io.rackspan.partition.minimums.ProduceAcks;

import java.util.List;
import java.util.Map;

import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.NOT_ENOUGH_RACKS;
import static org.apache.kafka.common.protocol.Errors.NOT_ENOUGH_REPLICAS;
import static org.apache.kafka.common.protocol.Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A shortage ends between two batches that are in flight. Every batch has two records. */
final class RejectedBatchesTest extends LeaderTest {

    private static final String RACKS = "min.insync.racks";
    private static final String REPLICAS = "min.insync.replicas";
    private static final long PRODUCER = 7;

    private int acks = -1;

    RejectedBatchesTest() {
        super(Map.of(), "a", "b");
    }

    private Errors append(long producerId, int epoch, int sequence) {
        MemoryRecords records = MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) epoch,
            sequence, new SimpleRecord(new byte[1]), new SimpleRecord(new byte[1]));
        try {
            broker.partition().appendRecordsToLeader(records, AppendOrigin.CLIENT, acks, RequestLocal.noCaching(),
                VerificationGuard.SENTINEL, (short) -1);
            return NONE;
        } catch (ApiException e) {
            return Errors.forException(e);
        }
    }

    private void expect(Errors error, int... sequences) {
        for (int sequence : sequences) {
            assertEquals(error, append(PRODUCER, 0, sequence), "sequence " + sequence);
        }
    }

    /** Appends the batch with sequence 0, and then loses the follower. */
    private void startOutage(Map<String, String> topicConfig) {
        broker.lead(List.of(1, 2), topicConfig);
        expect(NONE, 0);
        broker.controllerChangesIsr(List.of(1));
    }

    /** Rejects the batch with sequence 2, and then lowers min.insync.racks. */
    private void rejectAndLower() {
        startOutage(Map.of(RACKS, "2"));
        expect(NOT_ENOUGH_RACKS, 2);
        broker.topicConfig(RACKS, "1");
    }

    @Test
    void batchesInFlightAreRetriedInOrderAfterTheMinimumIsLowered() {
        rejectAndLower();
        expect(NOT_ENOUGH_RACKS, 4, 6, 8, 10);
        expect(NONE, 2, 4, 6, 8, 10);
        assertEquals(12, broker.logEnd());
    }

    @Test
    void batchesInFlightAreRetriedInOrderAfterTheRackReturns() {
        startOutage(Map.of(RACKS, "2", REPLICAS, "2"));
        expect(NOT_ENOUGH_REPLICAS, 2, 4);
        broker.controllerChangesIsr(List.of(1, 2));
        expect(NOT_ENOUGH_REPLICAS, 6);
        expect(NONE, 2, 4, 6);
    }

    @Test
    void secondBatchOfANewProducerDoesNotOvertakeTheFirst() {
        rejectAndLower();
        broker.topicConfig(RACKS, "2");
        assertEquals(NOT_ENOUGH_RACKS, append(8, 0, 0));
        broker.topicConfig(RACKS, "1");
        assertEquals(NOT_ENOUGH_RACKS, append(8, 0, 2));
        assertEquals(NONE, append(8, 0, 0));
        assertEquals(NONE, append(8, 0, 2));
    }

    @Test
    void rejectedRetryOfAnAppendedBatchIsStillDeduplicated() {
        startOutage(Map.of(RACKS, "2"));
        expect(NOT_ENOUGH_RACKS, 0);
        broker.topicConfig(RACKS, "1");
        expect(NOT_ENOUGH_RACKS, 2);
        expect(NONE, 0, 2);
        assertEquals(4, broker.logEnd());
    }

    @Test
    void producerThatGaveUpABatchLearnsOfTheGapOnItsRetry() {
        rejectAndLower();
        expect(NOT_ENOUGH_RACKS, 4);
        expect(OUT_OF_ORDER_SEQUENCE_NUMBER, 4);
    }

    @Test
    void producerThatNeverRetriesLearnsOfTheGap() {
        rejectAndLower();
        expect(NOT_ENOUGH_RACKS, 4, 6, 8, 10);
        expect(OUT_OF_ORDER_SEQUENCE_NUMBER, 12);
    }

    @Test
    void otherProducersAndEpochsAreNotAffected() {
        rejectAndLower();
        assertEquals(NONE, append(8, 0, 4));
        assertEquals(OUT_OF_ORDER_SEQUENCE_NUMBER, append(PRODUCER, 1, 4));
        assertEquals(NONE, append(PRODUCER, 1, 0));
    }

    @Test
    void sequenceWrapsAround() {
        startOutage(Map.of(RACKS, "2"));
        expect(NOT_ENOUGH_RACKS, Integer.MAX_VALUE - 1);
        broker.topicConfig(RACKS, "1");
        expect(NOT_ENOUGH_RACKS, 0);
    }

    @Test
    void rejectionExpires() {
        rejectAndLower();
        broker.time.sleep(Rejections.RETENTION_MS);
        expect(OUT_OF_ORDER_SEQUENCE_NUMBER, 4);
    }

    @Test
    void quorumAcksAreCoveredWithOneRack() {
        acks = ProduceAcks.MIN_INSYNC_REPLICAS;
        startOutage(Map.of(REPLICAS, "2"));
        expect(NOT_ENOUGH_REPLICAS, 2);
        broker.topicConfig(REPLICAS, "1");
        expect(NOT_ENOUGH_REPLICAS, 4);
        expect(NONE, 2, 4);
    }

    @Test
    void acksAllIsCoveredAtLevel0() {
        broker.publish(LeaderFixture.level(0));
        startOutage(Map.of(REPLICAS, "2"));
        expect(NOT_ENOUGH_REPLICAS, 2);
        broker.topicConfig(REPLICAS, "1");
        expect(NOT_ENOUGH_REPLICAS, 4);
        expect(NONE, 2, 4);
    }
}
