// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import kafka.cluster.Partition;
import kafka.log.LogManager;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.durable.DurableLog;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.LeaderTest;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import scala.Option;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.spy;

/** A move between the directories of a broker takes no record away, and does not end the flushes. */
final class MovedLogTest extends LeaderTest {

    MovedLogTest() {
        super("a");
    }

    private Partition lead(boolean isFlushed) {
        broker.publish(LeaderFixture.level(4));
        return broker.lead(List.of(1), Map.of("flush.before.ack", "" + isFlushed));
    }

    private UnifiedLog copy(Partition partition, int records) {
        LogManager logs = broker.replicas.logManager();
        String target = broker.replicas.config().logDirs().stream()
            .filter(each -> !each.equals(partition.localLogOrException().parentDir())).findFirst().orElseThrow();
        logs.maybeUpdatePreferredLogDir(LeaderFixture.TP, target);
        partition.maybeCreateFutureReplica(target, (directory, name) -> Optional.empty(), partition.topicId());
        for (long offset = 0; offset < records; offset++) {
            partition.appendRecordsToFollowerOrFutureReplica(
                MemoryRecords.withRecords(offset, Compression.NONE, 1, new SimpleRecord(new byte[1])), true, 1);
        }
        return partition.futureLocalLogOrException();
    }

    @Test
    void writeThatWaitsForTheSourceIsAcknowledgedByTheFlushedCopy() throws Exception {
        Partition partition = lead(true);
        PausedFlushes flushes = new PausedFlushes(broker.replicas);
        try {
            flushes.pauseAfter(partition, () -> broker.produce(1));
            CompletableFuture<PartitionResponse> response = broker.produce(-1);
            UnifiedLog copy = copy(partition, 2);
            assertFalse(response.isDone());
            assertTrue(partition.maybeReplaceCurrentWithFutureReplica());
            assertTrue(DurableLog.of(copy).isOn() && DurableLog.of(copy).isDurable(2));
            assertEquals(Errors.NONE, response.get(15, TimeUnit.SECONDS).error);
            assertEquals(Errors.NONE, broker.produce(-1).get(15, TimeUnit.SECONDS).error);
        } finally {
            flushes.resume();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 2, true", "true, 1, true", "false, 1, true", "false, 2, false"})
    void restartKeepsASourceThatMayHaveMoreRecords(boolean isFlushed, int copied, boolean isKept) {
        Partition partition = lead(isFlushed);
        broker.produce(1);
        broker.produce(1);
        UnifiedLog source = partition.localLogOrException();
        UnifiedLog copy = copy(partition, copied);
        Uuid target = DirectoryId.random();
        LogManager logs = spy(broker.replicas.logManager());
        doReturn(Option.apply(target)).when(logs).directoryId(copy.parentDir());
        TopicsDelta delta = new TopicsDelta(broker.cache.currentImage().topics());
        delta.replay(new PartitionChangeRecord().setTopicId(partition.topicId().get()).setPartitionId(0)
            .setDirectories(List.of(target)));
        logs.recoverAbandonedFutureLogs(1, delta.apply());
        assertSame(isKept ? source : copy, logs.getLog(LeaderFixture.TP, false).get());
    }
}
