// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Consumes the topics from their ends on, in the process that writes them: one clock measures a record from its due
 * time until a consumer has it.
 *
 * <p>Each topic has the same number of consumer groups, or else one consumer without a group. Counts and files are
 * kept by the number of the group, over all topics.
 */
final class Tail implements AutoCloseable {

    private static final long CLOSE_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long READY_PARK_NS = 20_000_000;

    private final ProduceSettings settings;
    private final Clock clock;
    private final Histograms histograms;
    private final AtomicLongArray consumed;
    private final List<ReadLog> logs = new ArrayList<>();
    private final List<TailReaders> groups = new ArrayList<>();

    /** Without histograms, every consumed record is written to a file. */
    Tail(ProduceSettings settings, Clock clock, Histograms histograms) {
        this.settings = settings;
        this.clock = clock;
        this.histograms = histograms;
        consumed = new AtomicLongArray(Math.max(1, settings.groups()));
    }

    /** After it returns, no record that is sent later can be missed, and no group is rebalancing. */
    void start(int partitions) throws IOException {
        // A group of an earlier run may still wait for members that were killed.
        String run = UUID.randomUUID().toString().substring(0, 8);
        for (int index = 0; index < consumed.length(); index++) {
            int group = index;
            if (histograms == null) {
                logs.add(new ReadLog(settings.consumed(group), settings.consumedTopics().get(0), clock));
            }
            for (String topic : settings.consumedTopics()) {
                String id = settings.groups() == 0 ? null : topic + "-group-" + (group + 1) + "-" + run;
                TailReaders.Sink sink = record -> read(group, record);
                groups.add(settings.share()
                    ? TailShareGroup.of(topic, partitions, id, sink)
                    : new TailGroup(topic, partitions, id, sink));
            }
        }
        int clients = 0;
        for (TailReaders group : groups) {
            for (int member = 0; member < settings.members(); member++) {
                group.add(properties(clients++));
            }
        }
        awaitReady();
    }

    private void awaitReady() throws IOException {
        long until = System.nanoTime() + (long) (settings.readySeconds() * 1e9);
        for (TailReaders group : groups) {
            while (!group.isReady()) {
                group.check();
                if (System.nanoTime() > until) {
                    throw new IOException(group + " does not know the end of its topic after "
                        + settings.readySeconds() + " s");
                }
                LockSupport.parkNanos(READY_PARK_NS);
            }
        }
    }

    /** The number of records of this process that the slowest group has consumed so far. */
    long consumed() {
        return Collections.min(consumedByGroup());
    }

    List<Long> consumedByGroup() {
        return IntStream.range(0, consumed.length()).mapToObj(consumed::get).toList();
    }

    /** Waits until each group has consumed so many records of this process, at most so long. */
    void await(long records, long timeoutNs) throws IOException {
        long until = System.nanoTime() + timeoutNs;
        do {
            for (TailReaders group : groups) {
                group.check();
            }
            LockSupport.parkNanos(1_000_000);
        } while (consumed() < records && System.nanoTime() < until);
    }

    private void read(int group, ConsumerRecord<byte[], byte[]> record) throws IOException {
        long now = System.nanoTime();
        Payload payload = Payload.parse(record.value());
        if (payload == null || !payload.producer().equals(settings.producer())) {
            return;
        }
        if (histograms == null) {
            logs.get(group).add(record, payload, now);
        } else {
            histograms.read(clock.mono(payload.dueEpochNs()), now);
        }
        consumed.incrementAndGet(group);
    }

    private Properties properties(int client) {
        Properties p = settings.commandConfig().connection();
        p.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, settings.kafka().get(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG));
        String name = p.getProperty(ConsumerConfig.CLIENT_ID_CONFIG, "tail-" + settings.producer());
        p.put(ConsumerConfig.CLIENT_ID_CONFIG, client == 0 ? name : name + "-" + (client + 1));
        p.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
        p.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
        if (settings.consumeFrom() != null) {
            p.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        }
        p.putAll(settings.consumerProperties());
        return p;
    }

    @Override
    public void close() throws IOException {
        long until = System.nanoTime() + CLOSE_NS;
        groups.forEach(TailReaders::stop);
        for (TailReaders group : groups) {
            group.join(until);
        }
        for (ReadLog log : logs) {
            log.close();
        }
    }
}
