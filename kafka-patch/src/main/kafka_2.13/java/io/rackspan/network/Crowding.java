// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.TimeUnit;

/**
 * Finds out when read-ahead would come at the cost of other producers. Thread-safe.
 *
 * <p>Read-ahead lets a busy producer send more and smaller requests. An overloaded broker takes the time for them from
 * its <em>light</em> producers, which pause between requests and therefore gain nothing in return.
 */
final class Crowding {

    /** The mean wait for a request handler from which a broker is overloaded. That lasts down to half of it. */
    static final long OVERLOAD_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    /** The pause of a light producer, from a response to its next request. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    /** How long overload and a light producer count after they were last seen. */
    private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final Logger LOG = LoggerFactory.getLogger(Crowding.class);

    /** Waits count up to this length, so that the few requests that meet a garbage collection are no overload. */
    private static final long MAX_WAIT_NANOS = 10 * OVERLOAD_NANOS;
    private static final int SMOOTHING = 64;
    private static final int MAX_CONNECTIONS = 10_000;
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record LightRequest(String connection, long atNanos) { }

    /** When each connection got a response, if it has sent nothing since. It is kept only during overload. */
    private final Cache<String, Long> answeredNanos =
        Caffeine.newBuilder().maximumSize(MAX_CONNECTIONS).executor(Runnable::run).build();
    /** A moving average, for which a lost update does not matter. */
    private volatile long meanWaitNanos;
    private volatile long overloadedUntilNanos;
    private volatile long nextLogNanos;
    private volatile LightRequest lastLight;

    Crowding(long nowNanos) {
        overloadedUntilNanos = nowNanos;
        nextLogNanos = nowNanos;
    }

    /** Notes a produce request, and returns true if its connection has to wait for the response. */
    boolean received(String connection, long arrivedNanos, long dequeuedNanos) {
        observeWait(dequeuedNanos - arrivedNanos, dequeuedNanos);
        if (!isOverloaded(dequeuedNanos)) {
            return false;
        }
        Long answered = answeredNanos.asMap().remove(connection);
        if (answered != null && arrivedNanos - answered >= PAUSE_NANOS) {
            lastLight = new LightRequest(connection, dequeuedNanos);
        }
        LightRequest light = lastLight;
        return light != null && dequeuedNanos - light.atNanos() < MEMORY_NANOS
            && !light.connection().equals(connection);
    }

    void answered(String connection, long nowNanos) {
        if (isOverloaded(nowNanos)) {
            answeredNanos.put(connection, nowNanos);
        }
    }

    private void observeWait(long waitNanos, long nowNanos) {
        long mean = meanWaitNanos;
        mean += (Math.min(waitNanos, MAX_WAIT_NANOS) - mean) / SMOOTHING;
        meanWaitNanos = mean;
        boolean wasOverloaded = isOverloaded(nowNanos);
        if (mean >= (wasOverloaded ? OVERLOAD_NANOS / 2 : OVERLOAD_NANOS)) {
            if (!wasOverloaded) {
                answeredNanos.invalidateAll(); // The requests since the last overload are unknown.
            }
            overloadedUntilNanos = nowNanos + MEMORY_NANOS;
        }
    }

    private boolean isOverloaded(long nowNanos) {
        return nowNanos - overloadedUntilNanos < 0;
    }

    /** Logs at most once a minute that a request would otherwise have been followed by a read-ahead. */
    void logSuspension(long nowNanos) {
        if (nowNanos - nextLogNanos >= 0) {
            nextLogNanos = nowNanos + LOG_INTERVAL_NANOS;
            LOG.info("Suspending read-ahead, because produce requests wait {} microseconds for a handler. If this "
                + "repeats, check the broker's CPU, disks and num.io.threads.",
                TimeUnit.NANOSECONDS.toMicros(meanWaitNanos));
        }
    }
}
