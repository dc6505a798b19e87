// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.coordinator.common.runtime;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.server.util.timer.MockTimer;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.mock;

/** A broker loses a partition of a group or share coordinator and gets it back while its first load still runs. */
final class OvertakenLoadTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyItsOwnLoadActivatesACoordinator(boolean firstFails) throws Exception {
        var partition = new TopicPartition("__consumer_offsets", 0);
        var timer = new MockTimer();
        List<CompletableFuture<CoordinatorLoader.LoadSummary>> loads = new ArrayList<>();
        var loader = new MockCoordinatorLoader() {
            @Override
            public CompletableFuture<LoadSummary> load(TopicPartition log, CoordinatorPlayback<String> playback) {
                loads.add(new CompletableFuture<>());
                return loads.get(loads.size() - 1);
            }
        };
        try (var runtime = new CoordinatorRuntime.Builder<MockCoordinatorShard, String>()
            .withTime(timer.time()).withTimer(timer).withWriteTimeout(Duration.ofSeconds(5)).withLoader(loader)
            .withEventProcessor(new DirectEventProcessor()).withPartitionWriter(new MockPartitionWriter())
            .withCoordinatorShardBuilderSupplier(new MockCoordinatorShardBuilderSupplier())
            .withCoordinatorRuntimeMetrics(mock(CoordinatorRuntimeMetrics.class))
            .withCoordinatorMetrics(mock(CoordinatorMetrics.class)).withSerializer(new StringSerializer())
            .withAppendLingerMs(OptionalInt.of(0)).withExecutorService(mock(ExecutorService.class))
            .withCachedBufferMaxBytesSupplier(() -> 1 << 20).build()) {
            runtime.scheduleLoadOperation(partition, 1);
            runtime.scheduleUnloadOperation(partition, OptionalInt.of(2));
            runtime.scheduleLoadOperation(partition, 3);
            if (firstFails) {
                loads.get(0).completeExceptionally(new NotLeaderOrFollowerException());
            } else {
                loads.get(0).complete(null);
            }
            assertEquals(CoordinatorRuntime.CoordinatorState.LOADING, runtime.contextOrThrow(partition).state);
            loads.get(1).complete(null);
            assertEquals(CoordinatorRuntime.CoordinatorState.ACTIVE, runtime.contextOrThrow(partition).state);
        }
    }
}
