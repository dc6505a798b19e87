// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.server.PartitionFetchState;
import org.apache.kafka.server.ReplicaState;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.storage.LogObserver;
import io.rackspan.storage.LogStart;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

final class FollowerPositionsTest {

    private static final TopicPartition NAME = new TopicPartition("t", 0);

    private final FollowerStream stream = new FollowerStream();
    private final ReplicaManager replicas = mock(ReplicaManager.class);
    private final Partition partition = mock(Partition.class);
    private final UnifiedLog log = mock(UnifiedLog.class);
    private final ReplicaQuota quota = mock(ReplicaQuota.class);
    private final FollowerPositions positions =
        new FollowerPositions(stream, replicas, new FollowerQuota(quota, replicas, 2), 1000);
    private final Map<TopicPartition, PartitionFetchState> first = state(5, 0, ReplicaState.FETCHING);

    private static Map<TopicPartition, PartitionFetchState> state(long offset, long lag, ReplicaState state) {
        return Map.of(NAME,
            new PartitionFetchState(Optional.of(Uuid.ONE_UUID), offset, Optional.of(lag), 1, state, Optional.of(1)));
    }

    @BeforeEach
    void follow() {
        when(replicas.localLogOrException(NAME)).thenReturn(log);
        when(replicas.onlinePartition(NAME)).thenReturn(scala.Option.apply(partition));
        positions.update(first, false);
    }

    @Test
    void logIsLookedUpOnlyAfterChangeOrForReview() {
        when(log.logStartOffset()).thenReturn(3L);
        positions.update(first, false);
        assertEquals(0, stream.positions().get(NAME).logStartOffset);
        positions.update(first, true);
        assertEquals(3, stream.positions().get(NAME).logStartOffset);
        positions.update(state(6, 0, ReplicaState.FETCHING), false);
        assertEquals(6, stream.positions().get(NAME).fetchOffset);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void removedOrTruncatingPartitionLeavesAndReturns(boolean isRemoved) {
        positions.update(isRemoved ? Map.of() : state(5, 0, ReplicaState.TRUNCATING), false);
        assertEquals(Map.of(), stream.positions());
        positions.update(first, false);
        assertEquals(Set.of(NAME), stream.positions().keySet());
    }

    @Test
    void soonAfterAWalkOnlyAnsweredPartitionsAreUpdated() {
        Map<TopicPartition, PartitionFetchState> next = state(6, 0, ReplicaState.FETCHING);
        positions.update(first, false, 0);
        positions.update(next, false, 1);
        assertEquals(5, stream.positions().get(NAME).fetchOffset);
        positions.update(next, false, 1_000_000);
        assertEquals(6, stream.positions().get(NAME).fetchOffset);

        stream.fill(new FetchRequestData(), 0);
        var data = new StreamFields.Position(0, 6).into(new FetchResponseData.PartitionData());
        stream.accept(new FetchResponseData().setResponses(List.of(
            new FetchResponseData.FetchableTopicResponse().setTopicId(Uuid.ONE_UUID).setPartitions(List.of(data)))));
        positions.update(state(7, 0, ReplicaState.FETCHING), false, 1_000_001);
        assertEquals(7, stream.positions().get(NAME).fetchOffset);
        positions.update(Map.of(new TopicPartition("other", 0), first.get(NAME)), false, 1_000_002);
        assertEquals(Map.of(), stream.positions());
    }

    @Test
    void deletionIsConfirmedOnlyOnceItIsStored(@TempDir Path folder) throws IOException {
        LogStart start = new LogStart(log);
        when(log.dir()).thenReturn(folder.toFile());
        when(log.logStartOffset()).thenReturn(3L);
        when(log.observer()).thenReturn(new LogObserver() {
            @Override
            public Optional<LogStart> start() {
                return Optional.of(start);
            }
        });
        Path obstacle = Files.createDirectory(folder.resolve(LogStart.FILE_NAME));
        start.store(false);
        positions.update(first, true);
        assertEquals(0, stream.positions().get(NAME).logStartOffset);
        Files.delete(obstacle);
        positions.update(first, true);
        assertEquals(3, stream.positions().get(NAME).logStartOffset);
    }

    @Test
    void addedPartitionIsFoundAtOnce() {
        positions.update(Map.of(), false, 0);
        positions.update(first, false, 0);
        assertEquals(Set.of(NAME), stream.positions().keySet());
    }

    @Test
    void offlineLogIsReported() {
        when(replicas.localLogOrException(NAME)).thenThrow(new KafkaStorageException());
        assertEquals(Set.of(NAME), positions.update(first, true));
        assertEquals(Map.of(), stream.positions());
    }

    @ParameterizedTest
    @CsvSource({"1, true, false, false", "0, true, false, true", "1, false, false, true", "1, true, true, true"})
    void quotaHoldsBackLaggingPartitionUnlessExempt(long lag, boolean isExceeded, boolean isExempt, boolean isFetched) {
        when(quota.isThrottled(NAME)).thenReturn(true);
        when(quota.isQuotaExceeded()).thenReturn(isExceeded);
        when(partition.isExemptFromThrottle(2)).thenReturn(isExempt);
        positions.update(state(5, lag, ReplicaState.FETCHING), false);
        assertEquals(isFetched, stream.positions().containsKey(NAME));
    }
}
