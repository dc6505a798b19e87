// SPDX-License-Identifier: Apache-2.0
package com.yammer.metrics.core;

import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import com.yammer.metrics.stats.ExponentiallyDecayingSample;
import com.yammer.metrics.stats.Sample;

import io.rackspan.Seeds;

import org.junit.jupiter.api.Test;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static com.yammer.metrics.core.DecayingSample.ALPHA;
import static com.yammer.metrics.core.DecayingSample.SIZE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;

final class DecayingSampleTest {

    private long nowMs;
    private final Clock clock = new Clock() {
        @Override
        public long tick() {
            return TimeUnit.MILLISECONDS.toNanos(nowMs);
        }

        @Override
        public long time() {
            return nowMs;
        }
    };
    private final Sample sample = new DecayingSample(clock, new Random(1)::nextDouble);

    @Test
    void keepsTheValuesWithTheHighestPriorities() {
        for (int seed : Seeds.take(20)) {
            nowMs = 0;
            Random same = new Random(seed);
            Sample tested = new DecayingSample(clock, new Random(seed)::nextDouble);
            double[] priorities = new double[new Random(seed).nextInt(10 * SIZE)];
            for (int value = 0; value < priorities.length; value++) {
                nowMs += 50;
                priorities[value] = Math.exp(ALPHA * nowMs / 1000) / (1 - same.nextDouble());
                tested.update(value);
            }
            double[] expected = IntStream.range(0, priorities.length).boxed()
                .sorted(Comparator.comparingDouble(value -> -priorities[value])).limit(SIZE)
                .mapToDouble(value -> value).sorted().toArray();
            assertArrayEquals(expected, tested.getSnapshot().getValues(), "seed " + seed);
        }
    }

    /** The mean age is about 70 s, and the library's unseeded sample varies by 2 s. */
    @Test
    void forgetsAsFastAsTheSampleOfTheLibrary() throws ReflectiveOperationException {
        assertEquals(SIZE, read(null, "DEFAULT_SAMPLE_SIZE"));
        assertEquals(ALPHA, read(null, "DEFAULT_ALPHA"));
        Sample stock = new ExponentiallyDecayingSample(SIZE, ALPHA, clock);
        for (; nowMs < 1_000_000; nowMs += 10) {
            stock.update(nowMs);
            sample.update(nowMs);
        }
        assertEquals(mean(stock), mean(sample), 20_000);
    }

    private static double mean(Sample of) {
        return Arrays.stream(of.getSnapshot().getValues()).average().orElseThrow();
    }

    @Test
    void followsNewValuesAfterAYearAndAfterClearing() {
        IntStream.range(0, 2 * SIZE).forEach(count -> sample.update(1));
        nowMs += TimeUnit.DAYS.toMillis(365);
        IntStream.range(0, SIZE).forEach(count -> sample.update(2));
        assertEquals(2, mean(sample));
        IntStream.range(0, 100 * SIZE).forEach(count -> sample.update(2));
        sample.clear();
        assertEquals(0, sample.getSnapshot().size());
        sample.update(3);
        assertEquals(3, mean(sample));
    }

    @Test
    void concurrentUpdatesLoseAndRepeatNoValue() {
        IntStream.range(0, SIZE).parallel().forEach(sample::update);
        assertArrayEquals(IntStream.range(0, SIZE).asDoubleStream().toArray(), sample.getSnapshot().getValues());
        IntStream.range(SIZE, 200 * SIZE).parallel().forEach(sample::update);
        assertEquals(SIZE, Arrays.stream(sample.getSnapshot().getValues()).distinct().count());
    }

    @Test
    void histogramsOfKafkaUseIt() throws ReflectiveOperationException {
        KafkaMetricsGroup group = new KafkaMetricsGroup("kafka.test", "DecayingSample");
        try {
            Histogram histogram = group.newHistogram("Values");
            assertInstanceOf(DecayingSample.class, read(histogram, "sample"));
            assertSame(histogram, group.newHistogram("Values"));
            IntStream.of(1, 5, 9).forEach(histogram::update);
            assertEquals(5, histogram.getSnapshot().getMedian());
        } finally {
            group.removeMetric("Values");
        }
    }

    private static Object read(Histogram histogram, String name) throws ReflectiveOperationException {
        Field field = Histogram.class.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(histogram);
    }
}
