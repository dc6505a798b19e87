// SPDX-License-Identifier: Apache-2.0
package io.rackspan.load;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ShareMemberDescription;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** The members of a share group. Only this class needs a client of Kafka 4.2. */
final class TailShareGroup extends TailReaders {

    private final int partitions;
    private final List<KafkaShareConsumer<byte[], byte[]>> consumers = new ArrayList<>();
    private Admin admin;

    private TailShareGroup(String topic, int partitions, String id, Sink sink) {
        super(topic, id, sink);
        this.partitions = partitions;
    }

    /** With this return type, the JVM loads the class only when the method is called. */
    static TailReaders of(String topic, int partitions, String id, Sink sink) {
        return new TailShareGroup(topic, partitions, id, sink);
    }

    @Override
    void add(Properties properties) throws IOException {
        if (admin == null) {
            admin = Admin.create(properties);
            startAtEnds();
        }
        properties.put(ConsumerConfig.GROUP_ID_CONFIG, id);
        KafkaShareConsumer<byte[], byte[]> consumer = new KafkaShareConsumer<>(properties);
        consumers.add(consumer);
        start(() -> {
            try (consumer) {
                consumer.subscribe(List.of(topic));
                while (!isStopped()) {
                    for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                        sink.read(record);
                    }
                }
            }
        });
    }

    /** The group would otherwise start at the ends that its first fetches find. */
    private void startAtEnds() throws IOException {
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            latest.put(new TopicPartition(topic, partition), OffsetSpec.latest());
        }
        Map<TopicPartition, Long> ends = new HashMap<>();
        await(admin.listOffsets(latest).all()).forEach((partition, end) -> ends.put(partition, end.offset()));
        await(admin.alterShareGroupOffsets(id, ends).all());
    }

    @Override
    boolean isReady() throws IOException {
        Collection<ShareMemberDescription> members =
            await(admin.describeShareGroups(List.of(id)).all()).get(id).members();
        long assigned =
            members.stream().flatMap(each -> each.assignment().topicPartitions().stream()).distinct().count();
        return members.size() == consumers.size() && assigned == partitions;
    }

    @Override
    void wakeUp() {
        consumers.forEach(KafkaShareConsumer::wakeup);
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
    }

    private <T> T await(Future<T> result) throws IOException {
        try {
            return result.get();
        } catch (ExecutionException | InterruptedException e) {
            throw new IOException(this + " cannot start: " + e.getMessage(), e);
        }
    }

    @Override
    public String toString() {
        return "the share group " + id;
    }
}
