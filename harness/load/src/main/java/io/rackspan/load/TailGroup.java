// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/** The members of a consumer group, or one consumer without a group. */
final class TailGroup extends TailReaders {

    private static final Duration STARTING_POLL = Duration.ofMillis(100);

    // The next offset of each partition, or -1. After a rebalance, committed offsets would repeat records.
    private final AtomicLongArray next;
    private final List<Member> members = new ArrayList<>();
    private volatile boolean ready;

    /** With a null id, the only member assigns all partitions to itself. */
    TailGroup(String topic, int partitions, String id, Sink sink) {
        super(topic, id, sink);
        next = new AtomicLongArray(partitions);
        IntStream.range(0, partitions).forEach(partition -> next.set(partition, -1));
    }

    @Override
    void add(Properties properties) {
        properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, Boolean.toString(id != null));
        if (id != null) {
            properties.put(ConsumerConfig.GROUP_ID_CONFIG, id);
            properties.remove(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG);
            // A member that retention has overtaken skips only the deleted records.
            properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        }
        Member member = new Member(new KafkaConsumer<>(properties));
        members.add(member);
        start(member::follow);
    }

    /** Returns whether all members are in one generation, and have a position in every partition. */
    @Override
    boolean isReady() {
        List<Share> shares = members.stream().map(member -> member.share).toList();
        ready = shares.stream().allMatch(share -> share.generation >= 0 && share.generation == shares.get(0).generation)
            && shares.stream().mapToInt(Share::partitions).sum() == next.length();
        return ready;
    }

    @Override
    void wakeUp() {
        members.forEach(member -> member.consumer.wakeup());
    }

    @Override
    public String toString() {
        return id == null ? "the consumer of " + topic : "the consumer group " + id;
    }

    private record Share(int generation, int partitions) {
    }

    private final class Member implements ConsumerRebalanceListener {

        final KafkaConsumer<byte[], byte[]> consumer;
        volatile Share share = new Share(-1, 0);

        Member(KafkaConsumer<byte[], byte[]> consumer) {
            this.consumer = consumer;
        }

        private void follow() throws IOException {
            try (consumer) {
                if (id == null) {
                    consumer.assign(IntStream.range(0, next.length())
                        .mapToObj(n -> new TopicPartition(topic, n)).toList());
                    onPartitionsAssigned(consumer.assignment());
                    share = new Share(0, next.length());
                } else {
                    consumer.subscribe(List.of(topic), this);
                }
                while (!isStopped()) {
                    poll();
                }
            }
        }

        private void poll() throws IOException {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(ready ? POLL : STARTING_POLL)) {
                next.set(record.partition(), record.offset() + 1);
                sink.read(record);
            }
            if (!ready && id != null) {
                share = new Share(consumer.groupMetadata().generationId(), consumer.assignment().size());
            }
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            for (TopicPartition partition : partitions) {
                if (next.get(partition.partition()) < 0) {
                    consumer.seekToEnd(List.of(partition));
                } else {
                    consumer.seek(partition, next.get(partition.partition()));
                }
            }
            for (TopicPartition partition : partitions) {
                next.compareAndSet(partition.partition(), -1, consumer.position(partition));
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            share = new Share(-1, 0);
        }
    }
}
