// SPDX-License-Identifier: Apache-2.0
package com.yammer.metrics.core;

import com.yammer.metrics.stats.Sample;
import com.yammer.metrics.stats.Snapshot;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.DoubleSupplier;

/**
 * The sample of a biased histogram, with the size and the distribution of the library's ExponentiallyDecayingSample.
 * Thread-safe. It is in this package because only the package can give a histogram its sample.
 *
 * <p>A value gets the priority {@code exp(ALPHA * seconds) / random}, and the highest priorities stay. This class
 * stores their logarithms, which never need rescaling, in a heap of two arrays. Only a value that stays takes the lock.
 */
public final class DecayingSample implements Sample {

    static final int SIZE = 1028;
    static final double ALPHA = 0.015;

    private final Clock clock;
    private final DoubleSupplier random;
    private final long startNanos;

    /** The lowest priority is first. The arrays grow on demand, because most of a broker's histograms stay empty. */
    private double[] priorities = {};
    private long[] values = {};
    private int size;
    /** The priority that a value has to exceed. */
    private volatile double threshold = Double.NEGATIVE_INFINITY;

    DecayingSample(Clock clock, DoubleSupplier random) {
        this.clock = clock;
        this.random = random;
        this.startNanos = clock.tick();
    }

    /** Returns the registry's histogram of this name, and adds a biased one if there is none. */
    public static Histogram histogram(MetricsRegistry registry, MetricName name) {
        Sample sample = new DecayingSample(Clock.defaultClock(), () -> ThreadLocalRandom.current().nextDouble());
        return registry.getOrAdd(name, new Histogram(sample));
    }

    @Override
    public void update(long value) {
        double priority = ALPHA * (clock.tick() - startNanos) / 1e9 - Math.log(1 - random.getAsDouble());
        if (priority > threshold) {
            add(priority, value);
        }
    }

    private synchronized void add(double priority, long value) {
        if (size < SIZE) {
            insert(priority, value);
        } else if (priority > priorities[0]) {
            replaceLowest(priority, value);
        }
        if (size == SIZE) {
            threshold = priorities[0];
        }
    }

    private void insert(double priority, long value) {
        if (size == values.length) {
            priorities = Arrays.copyOf(priorities, Math.min(SIZE, 2 * size + 8));
            values = Arrays.copyOf(values, priorities.length);
        }
        int at = size++;
        while (at > 0 && priorities[(at - 1) / 2] > priority) {
            at = moveTo(at, (at - 1) / 2);
        }
        priorities[at] = priority;
        values[at] = value;
    }

    private void replaceLowest(double priority, long value) {
        int at = 0;
        while (2 * at + 1 < size) {
            int left = 2 * at + 1;
            int lower = left + 1 < size && priorities[left + 1] < priorities[left] ? left + 1 : left;
            if (priorities[lower] >= priority) {
                break;
            }
            at = moveTo(at, lower);
        }
        priorities[at] = priority;
        values[at] = value;
    }

    /** Returns the position that has become free. */
    private int moveTo(int target, int source) {
        priorities[target] = priorities[source];
        values[target] = values[source];
        return source;
    }

    @Override
    public synchronized void clear() {
        size = 0;
        threshold = Double.NEGATIVE_INFINITY;
    }

    @Override
    public synchronized int size() {
        return size;
    }

    @Override
    public Snapshot getSnapshot() {
        return new Snapshot(copyValues());
    }

    private synchronized double[] copyValues() {
        double[] copy = new double[size];
        for (int i = 0; i < size; i++) {
            copy[i] = values[i];
        }
        return copy;
    }
}
