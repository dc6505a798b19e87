// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.coordinator.common.runtime;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.server.util.timer.MockTimer;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.ExecutorService;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.mock;

/** A conversion between group protocols changes the coordinator's state first, and then writes its records. */
final class LargeWritesTest {

    @Test
    void stateSurvivesAWriteThatOnlyFitsCompressed() throws Exception {
        var partition = new TopicPartition("__consumer_offsets", 0);
        var timer = new MockTimer();
        var writer = new MockPartitionWriter();
        try (var runtime = new CoordinatorRuntime.Builder<MockCoordinatorShard, String>()
            .withTime(timer.time()).withTimer(timer).withWriteTimeout(Duration.ofSeconds(5))
            .withLoader(new MockCoordinatorLoader()).withEventProcessor(new DirectEventProcessor())
            .withPartitionWriter(writer).withCoordinatorShardBuilderSupplier(new MockCoordinatorShardBuilderSupplier())
            .withCoordinatorRuntimeMetrics(mock(CoordinatorRuntimeMetrics.class))
            .withCoordinatorMetrics(mock(CoordinatorMetrics.class)).withSerializer(new StringSerializer())
            .withCompression(Compression.gzip().build()).withAppendLingerMs(OptionalInt.of(0))
            .withExecutorService(mock(ExecutorService.class)).withCachedBufferMaxBytesSupplier(() -> 1 << 20).build()) {
            runtime.scheduleLoadOperation(partition, 1);
            String group = "m".repeat(2 * writer.config(partition).maxMessageSize());
            runtime.scheduleWriteOperation("convert", partition, shard -> {
                shard.replay(0, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, group);
                return new CoordinatorResult<>(List.of(group), "converted", null, false);
            });
            assertEquals(1, writer.entries(partition).size());
            assertEquals(1, runtime.contextOrThrow(partition).coordinator.coordinator().records().size());
        }
    }
}
