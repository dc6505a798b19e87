// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.RackRules;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Lets additions of partitions wait for the transaction's current write to the transaction log. Thread-safe.
 *
 * <p>Each leader adds its partitions at the same moment. Kafka accepts one addition and rejects the others with
 * CONCURRENT_TRANSACTIONS, so they succeed one by one, after growing back-offs. Here they wait and become one addition.
 * That passes all of Kafka's checks again, like a request that the network has delayed.
 *
 * <p>A broker sends the additions of all its producers in one request, so a wait delays the others. An addition
 * therefore waits for only one write, and never for markers.
 */
public final class QueuedAdditions {

    /** Nothing waits for a write beyond this age. */
    static final long MAX_WAIT_MS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(QueuedAdditions.class);

    /** Kafka's own addition of partitions for one producer epoch. */
    public interface Adder extends BiConsumer<Set<TopicPartition>, Consumer<Errors>> { }

    private record Merged(long producerId, short epoch, Adder adder, Set<TopicPartition> partitions,
                          List<Consumer<Errors>> callbacks) {

        void submit() {
            try {
                adder.accept(partitions, this::respond);
            } catch (RuntimeException e) {
                LOG.error("Could not add {} to the transaction of producer {}", partitions, producerId, e);
                respond(Errors.forException(e));
            }
        }

        private void respond(Errors error) {
            callbacks.forEach(each -> Utils.swallow(LOG, Level.ERROR, "Could not respond", () -> each.accept(error)));
        }
    }

    private static final class Write {
        private final long deadlineMs;
        private Merged waiting;

        private Write(long deadlineMs) {
            this.deadlineMs = deadlineMs;
        }
    }

    private final Supplier<RackRules> rules;
    private final Runnable wakeFollowers;
    private final Time time;
    private final ScheduledExecutorService executor;
    private final Map<String, Write> writes = new HashMap<>();

    /** @param wakeFollowers runs the actions that an append queues, as a handler does after each request */
    public QueuedAdditions(Supplier<RackRules> rules, Runnable wakeFollowers, Time time) {
        this(rules, wakeFollowers, time, newExecutor());
    }

    QueuedAdditions(Supplier<RackRules> rules, Runnable wakeFollowers, Time time, ScheduledExecutorService executor) {
        this.rules = rules;
        this.wakeFollowers = wakeFollowers;
        this.time = time;
        this.executor = executor;
    }

    /** Its thread ends when it is idle, so it needs no shutdown. */
    private static ScheduledExecutorService newExecutor() {
        var executor = new ScheduledThreadPoolExecutor(1, ThreadUtils.createThreadFactory("txn-additions-%d", true));
        executor.setKeepAliveTime(2 * MAX_WAIT_MS, TimeUnit.MILLISECONDS);
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    /** Notes the start of a write. Run the result when the write has ended and the transaction's state shows that. */
    public synchronized Runnable writing(String transactionalId) {
        Write write = new Write(time.hiResClockMs() + MAX_WAIT_MS);
        writes.put(transactionalId, write);
        return () -> release(transactionalId, write);
    }

    /** Adds the partitions, and once more after the current write if that was in the way. */
    public void add(String transactionalId, long producerId, short epoch, Set<TopicPartition> partitions,
                    Consumer<Errors> respond, Adder adder) {
        adder.accept(partitions, error -> {
            if (error != Errors.CONCURRENT_TRANSACTIONS ||
                !enqueue(transactionalId, producerId, epoch, partitions, respond, adder)) {
                respond.accept(error);
            }
        });
    }

    /** True from level 3 on, if one of the topics requires several racks. */
    public boolean appliesTo(Set<TopicPartition> partitions) {
        RackRules current = rules.get();
        return current != null && RackspanVersion.hasPipelining(current.level()) &&
            partitions.stream().anyMatch(partition -> current.minRacks(partition.topic()) > 1);
    }

    private synchronized boolean enqueue(String transactionalId, long producerId, short epoch,
                                         Set<TopicPartition> partitions, Consumer<Errors> respond, Adder adder) {
        Write write = writes.get(transactionalId);
        long leftMs = write == null ? 0 : write.deadlineMs - time.hiResClockMs();
        if (leftMs <= 0) {
            return false;
        }
        if (write.waiting == null) {
            write.waiting = new Merged(producerId, epoch, adder, new HashSet<>(), new ArrayList<>());
            executor.schedule(() -> release(transactionalId, write), leftMs, TimeUnit.MILLISECONDS);
        } else if (write.waiting.producerId() != producerId || write.waiting.epoch() != epoch) {
            return false;
        }
        write.waiting.partitions().addAll(partitions);
        write.waiting.callbacks().add(respond);
        return true;
    }

    /** The addition runs on another thread, because a write ends under the locks of the purgatory. */
    private synchronized void release(String transactionalId, Write write) {
        writes.remove(transactionalId, write);
        if (write.waiting != null) {
            executor.execute(write.waiting::submit);
            executor.execute(wakeFollowers);
            write.waiting = null;
        }
    }
}
