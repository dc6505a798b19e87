// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.streams;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.processor.internals.StreamTask;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** After a failed commit, Streams closes a task, discards its output and revives it at the committed offsets. */
final class RevivedTaskTest {

    private static final TopicPartition BEFORE = new TopicPartition("before", 0);
    private static final TopicPartition AFTER = new TopicPartition("after", 0);

    private static void process(StreamTask task, TopicPartition partition) {
        task.addRecords(partition, List.of(new ConsumerRecord<>(partition.topic(), 0, 41, 1, TimestampType.CREATE_TIME,
            0, 0, new byte[0], new byte[0], new RecordHeaders(), Optional.empty())));
        task.updateNextOffsets(partition, new OffsetAndMetadata(42));
        assertTrue(task.process(0));
    }

    /** Processor metadata, which windowed aggregations write, makes the task commit all of its partitions. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void discardedProgressIsNotCommitted(boolean hasMetadata, @TempDir Path state) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(List.of(BEFORE.topic(), AFTER.topic()), Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
            .foreach((key, value) -> { });
        Properties settings = new Properties();
        settings.put(StreamsConfig.STATE_DIR_CONFIG, state.toString());
        settings.put(StreamsConfig.MAX_TASK_IDLE_MS_CONFIG, StreamsConfig.MAX_TASK_IDLE_MS_DISABLED);
        try (var driver = new TopologyTestDriver(builder.build(), settings)) {
            StreamTask task = driver.task;
            process(task, BEFORE);
            task.prepareCommit(false);
            task.suspend();
            task.closeDirty();
            task.revive();
            task.initializeIfNeeded();
            task.completeRestoration(partitions -> { });
            process(task, AFTER);
            if (hasMetadata) {
                task.processorContext().addProcessorMetadataKeyValue("emitted", 1);
            }
            assertEquals(Set.of(AFTER), task.prepareCommit(true).keySet());
        }
    }
}
