// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.rejection;

import kafka.cluster.Partition;
import kafka.server.QuotaFactory;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.log.VerificationGuard;
import org.apache.kafka.storage.internals.log.WatchedDisk;
import org.apache.kafka.test.TestUtils;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;

import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.NOT_ENOUGH_REPLICAS;
import static org.apache.kafka.storage.internals.log.WatchedDisk.RESERVE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A leader whose own disk is full, and one whose followers' disks are. */
final class FullDiskTest extends StalledFollowerTest {

    private static final int FETCH_SIZE = 1 << 20;

    private WatchedDisk disk() {
        return new WatchedDisk(broker.partition().localLogOrException().parentDir());
    }

    private static Errors append(Partition partition, int sequence) {
        MemoryRecords records = MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, sequence,
            new SimpleRecord(new byte[1]));
        try {
            partition.appendRecordsToLeader(records, AppendOrigin.CLIENT, -1, RequestLocal.noCaching(),
                VerificationGuard.SENTINEL, (short) -1);
            return NONE;
        } catch (ApiException e) {
            return Errors.forException(e);
        }
    }

    /** Returns the bytes in the response, which is incomplete while the fetch waits for records. */
    private CompletableFuture<Integer> request(int follower, long offset, int maxBytes) {
        TopicIdPartition id = new TopicIdPartition(broker.cache.getTopicId(LeaderFixture.TOPIC), LeaderFixture.TP);
        FetchRequest.PartitionData position = new FetchRequest.PartitionData(id.topicId(), offset, 0, maxBytes,
            Optional.of(broker.partition().getLeaderEpoch()));
        CompletableFuture<Integer> bytes = new CompletableFuture<>();
        broker.replicas.fetchMessages(
            new FetchParams(follower, 1, 500, 1, FETCH_SIZE, FetchIsolation.LOG_END, Optional.empty()),
            CollectionConverters.asScala(List.of(new Tuple2<>(id, position))), QuotaFactory.UNBOUNDED_QUOTA, found -> {
                bytes.complete(found.head()._2().records.sizeInBytes());
                return BoxedUnit.UNIT;
            });
        return bytes;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -1, -2})
    void clientsAreRejectedWithTheReasonUntilSpaceIsFreed(int acks) {
        lead(Map.of(), 1);
        try (WatchedDisk disk = disk()) {
            disk.setFree(RESERVE - 1);
            PartitionResponse rejected = LeaderFixture.now(broker.produce(acks));
            assertEquals(NOT_ENOUGH_REPLICAS, rejected.error);
            assertTrue(rejected.errorMessage.matches(".*disk is full.*log.dir.reserve.bytes.*"), rejected.errorMessage);
            assertEquals(1, broker.logEnd());
            disk.setFree(2 * RESERVE);
            broker.produce(acks);
            assertEquals(2, broker.logEnd());
        }
    }

    @Test
    void theSizeOfALogIsKnownWhileAnAppendHangs() throws Exception {
        lead(Map.of(), 1);
        UnifiedLog log = broker.partition().localLogOrException();
        Object lock = TestUtils.fieldValue(log, UnifiedLog.class, "lock");
        synchronized (lock) {
            assertEquals(log.size(), CompletableFuture.supplyAsync(log::sizeWithoutLock).get(30, TimeUnit.SECONDS));
        }
    }

    @Test
    void markersAndInternalTopicsContinueUntilAnEighthOfTheReserveIsLeft() {
        lead(Map.of(), 1);
        Partition offsets = broker.addTopic("__consumer_offsets", List.of(1));
        try (WatchedDisk disk = disk()) {
            disk.setFree(RESERVE / 3);
            assertEquals(NONE, error(broker.produce(-1, AppendOrigin.COORDINATOR, 1000)));
        }
        try (WatchedDisk disk = new WatchedDisk(offsets.localLogOrException().parentDir())) {
            disk.setFree(RESERVE / 3);
            assertEquals(NONE, append(offsets, 0));
            disk.setFree(RESERVE / 9);
            assertEquals(NOT_ENOUGH_REPLICAS, append(offsets, 1));
        }
    }

    @Test
    void batchesInFlightAreRetriedInOrderWhenSpaceIsFreed() {
        lead(Map.of(), 1);
        try (WatchedDisk disk = disk()) {
            disk.setFree(0);
            assertEquals(NOT_ENOUGH_REPLICAS, append(broker.partition(), 0));
            disk.setFree(2 * RESERVE);
            assertEquals(List.of(NOT_ENOUGH_REPLICAS, NONE, NONE),
                List.of(append(broker.partition(), 1), append(broker.partition(), 0), append(broker.partition(), 1)));
        }
    }

    @Test
    void followerCopiesUntilHalfOfTheReserveIsLeft() {
        lead(Map.of(), 1);
        UnifiedLog log = broker.partition().localLogOrException();
        MemoryRecords records = MemoryRecords.withRecords(1L, Compression.NONE, 1, new SimpleRecord(new byte[1]));
        try (WatchedDisk disk = disk()) {
            disk.setFree(RESERVE / 3);
            assertEquals(0, DiskReserve.fetchSize(log, FETCH_SIZE));
            assertThrows(DiskReserve.DiskFull.class,
                () -> broker.partition().appendRecordsToFollowerOrFutureReplica(records, false, 1));
            disk.setFree(RESERVE - 1);
            assertEquals(FETCH_SIZE, DiskReserve.fetchSize(log, FETCH_SIZE));
            broker.partition().appendRecordsToFollowerOrFutureReplica(records, false, 1);
            assertEquals(2, broker.logEnd());
        }
    }

    @Test
    void fullFollowerLeavesTheIsrWhenItLacksARecordAndReturnsWithRoom() {
        lead(Map.of(), 1, 2, 3);
        request(3, 1, 0);
        assertEquals(List.of(), proposed(), "it has every record");
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        fetch(2);
        assertFalse(request(3, 1, 0).isDone(), "a response without delay would cause a busy loop");
        accept(1, 2);
        assertEquals(NONE, error(response));
        assertTrue(request(3, 1, FETCH_SIZE).join() > 0);
        request(3, 2, FETCH_SIZE);
        accept(1, 2, 3);
    }

    @Test
    void writesAreRejectedAtOnceWhenTooManyFollowersAreFull() {
        lead(TWO_RACKS, 1, 2, 3);
        stallAllBut(2);
        accept(1, 2);
        request(3, 1, 0);
        broker.produce(-1);
        request(2, 2, 0);
        accept(1);
        assertEquals(NOT_ENOUGH_REPLICAS, error(broker.produce(-1)));
        request(2, 2, 0);
        assertEquals(List.of(), proposed(), "it has reached the high watermark, but cannot follow");
    }

    @Test
    void fullFollowerWithEveryRecordRejoins() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.controllerChangesIsr(List.of(1, 2));
        request(3, 1, 0);
        accept(1, 2, 3);
    }

    @Test
    void smallBatchesThatMayExpandCauseMeasurements() {
        lead(Map.of("compression.type", "uncompressed"), 1);
        try (WatchedDisk disk = disk()) {
            disk.setFree(2 * RESERVE);
            disk.use(RESERVE + 1);
            assertEquals(NOT_ENOUGH_REPLICAS, error(broker.produce(1)));
        }
    }

    @Test
    void newPartitionsAvoidAFullDirectory() {
        lead(Map.of(), 1);
        String full = broker.partition().localLogOrException().parentDir();
        try (WatchedDisk disk = disk()) {
            disk.setFree(RESERVE - 1);
            for (int id = 1; id <= 3; id++) {
                assertNotEquals(full, broker.addPartition(id, List.of(1)).localLogOrException().parentDir());
            }
        }
    }

    @Test
    void emptyFetchMeansNothingBelowLevel3() {
        lead(Map.of(), 1, 2);
        broker.publish(LeaderFixture.level(2));
        broker.produce(-1);
        assertTrue(request(2, 1, 0).join() > 0);
        assertEquals(List.of(), proposed());
    }

    @Test
    void writesWithAcks0AreStoredBecauseNobodyWouldRepeatThem() {
        lead(Map.of(), 1);
        try (WatchedDisk disk = disk()) {
            disk.setFree(RESERVE / 9);
            broker.produce(0);
            assertEquals(2, broker.logEnd());
        }
    }
}
