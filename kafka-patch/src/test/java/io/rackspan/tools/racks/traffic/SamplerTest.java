// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.traffic;

import io.rackspan.tools.racks.common.UsageException;

import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.utils.MockTime;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.ExecutionException;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The rate of one log on broker 1, which grows by one byte in each millisecond. */
final class SamplerTest {

    private static final TopicPartition ID = new TopicPartition("t", 0);
    private static final OptionalDouble RATE = OptionalDouble.of(1000);

    private final MockTime time = new MockTime(0, 0, 0);
    private final List<String> progress = new ArrayList<>();

    private static LogDirDescription directory(long size, boolean isFuture) {
        return new LogDirDescription(null, Map.of(ID, new ReplicaInfo(size, 0, isFuture)));
    }

    private LogGrowth sample(long periodMs, LongFunction<Map<String, LogDirDescription>> response) throws Exception {
        return new Sampler(() -> Map.of(1, KafkaFuture.completedFuture(time.milliseconds()).thenApply(response::apply)),
            time, progress::add).sample(periodMs);
    }

    private OptionalDouble rate(long periodMs, LongUnaryOperator sizeAtMs) throws Exception {
        return sample(periodMs, ms -> Map.of("/0", directory(sizeAtMs.applyAsLong(ms), false))).bytesPerSecond(1, ID);
    }

    @Test
    void aDeletionDoesNotLowerTheRate() throws Exception {
        assertEquals(RATE, rate(10_000, ms -> ms < 4500 ? 1_000_000 + ms : ms));
    }

    @Test
    void aLongSampleHasShortStepsAndShowsProgress() throws Exception {
        assertEquals(RATE, rate(3_600_000, ms -> ms % 300_000));
        assertEquals(List.of("Sampling the sizes of the logs for 3600 s.", "3570 s left."), progress.subList(0, 2));
    }

    @Test
    void aLogThatOnlyShrinksHasNoRate() throws Exception {
        assertEquals(OptionalDouble.empty(), rate(1000, ms -> 5000 - ms));
    }

    @Test
    void aMoveBetweenDirectoriesIsNotReplication() throws Exception {
        assertEquals(RATE, sample(10_000, ms -> ms > 5000 ? Map.of("/1", directory(90_000 + ms, false))
            : Map.of("/0", directory(90_000 + ms, false), "/1", directory(18 * ms, true))).bytesPerSecond(1, ID));
    }

    @Test
    void aNewLogCountsFromItsFirstReadingAndAMissingOneCopiesNothing() throws Exception {
        LogGrowth growth = sample(10_000, ms -> ms < 5000 ? Map.of() : Map.of("/0", directory(ms, false)));
        assertEquals(RATE, growth.bytesPerSecond(1, ID));
        assertEquals(OptionalDouble.of(0), growth.bytesPerSecond(1, new TopicPartition("offline", 0)));
    }

    @Test
    void lateAndMissingResponsesDoNotChangeTheRate() throws Exception {
        assertEquals(RATE, sample(10_000, ms -> {
            if (ms == 2000) {
                throw new TimeoutException();
            }
            time.sleep(ms == 4000 ? 2500 : 0);
            return Map.of("/0", directory(time.milliseconds(), false));
        }).bytesPerSecond(1, ID));
    }

    @Test
    void aBrokerThatRespondsOnceIsNotCovered() throws Exception {
        assertFalse(sample(1000, ms -> {
            if (ms > 0) {
                throw new TimeoutException();
            }
            return Map.of();
        }).covers(1));
    }

    @Test
    void aMissingPermissionEndsTheSampleAtOnce() {
        assertInstanceOf(ClusterAuthorizationException.class, assertThrows(ExecutionException.class,
            () -> sample(10_000, ms -> {
                throw new ClusterAuthorizationException("denied");
            })).getCause());
        assertEquals(0, time.milliseconds());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10", "0s", "500ms", "2d", "PT-5S"})
    void badPeriodsAreRejected(String period) {
        assertThrows(UsageException.class, () -> TrafficVerb.seconds(period));
    }
}
