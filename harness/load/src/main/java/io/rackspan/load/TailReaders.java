// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;

/** The consumers that share one topic, each on a thread of its own. */
abstract class TailReaders {

    // Hundreds of idle consumers must not take CPU time from the mode that is measured. Stopping wakes them up.
    static final Duration POLL = Duration.ofSeconds(5);

    /** Takes the records of all members, from their threads. */
    interface Sink {
        void read(ConsumerRecord<byte[], byte[]> record) throws IOException;
    }

    interface Reading {
        void run() throws IOException;
    }

    final String topic;
    final String id;
    final Sink sink;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;
    private volatile Exception failure;

    TailReaders(String topic, String id, Sink sink) {
        this.topic = topic;
        this.id = id;
        this.sink = sink;
    }

    /** Starts a member with these properties. */
    abstract void add(Properties properties) throws IOException;

    /** Returns whether the members will get every record that is sent from now on, without a rebalance. */
    abstract boolean isReady() throws IOException;

    abstract void wakeUp();

    final void start(Reading reading) {
        Thread thread = new Thread(() -> {
            try {
                reading.run();
            } catch (IOException | RuntimeException e) {
                if (!stopped) {
                    failure = e;
                }
            }
        }, "tail");
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    final boolean isStopped() {
        return stopped;
    }

    /** Throws the failure of a member, if one has failed. */
    final void check() throws IOException {
        if (failure != null) {
            throw new IOException(this + " failed: " + failure, failure);
        }
    }

    final void stop() {
        stopped = true;
        wakeUp();
    }

    /** Waits until the stopped members have left, at most until that time. */
    final void join(long untilNs) {
        try {
            for (Thread thread : threads) {
                TimeUnit.NANOSECONDS.timedJoin(thread, untilNs - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
