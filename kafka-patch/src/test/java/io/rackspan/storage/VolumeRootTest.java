// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import kafka.log.LogManager;
import kafka.server.builders.LogManagerBuilder;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.ConfigRepository;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.CleanerConfig;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;

import scala.jdk.javaapi.CollectionConverters;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A log directory is the root of a file system. */
final class VolumeRootTest {

    @TempDir
    private Path root;

    private List<TopicPartition> load() {
        MockTime time = new MockTime();
        ConfigRepository noConfigs = resource -> new Properties();
        LogManager logs = new LogManagerBuilder().setLogDirs(List.of(root.toFile())).setConfigRepository(noConfigs)
            .setInitialDefaultConfig(new LogConfig(Map.of())).setCleanerConfig(new CleanerConfig(false))
            .setScheduler(time.scheduler).setTime(time).setBrokerTopicStats(new BrokerTopicStats())
            .setLogDirFailureChannel(new LogDirFailureChannel(1)).build();
        try {
            logs.startup(CollectionConverters.asScala(Set.<String>of()), log -> false);
            return CollectionConverters.asJavaCollection(logs.allLogs()).stream().map(log -> log.topicPartition())
                .toList();
        } finally {
            logs.shutdown(-1);
        }
    }

    @Test
    void directoriesOfFileSystemAreLeftAlone() throws IOException {
        List<String> names = List.of("lost+found", ".snapshot", ".snapshots", ".zfs");
        for (String name : names) {
            Files.createFile(Files.createDirectory(root.resolve(name)).resolve("#12"));
        }
        Files.createDirectory(root.resolve(".snapshot-0"));
        assertEquals(List.of(new TopicPartition(".snapshot", 0)), load());
        names.forEach(name -> assertTrue(Files.exists(root.resolve(name).resolve("#12")), name));
    }

    @Test
    void otherDirectoriesStillStopTheBroker() throws IOException {
        // A node whose log directory is set one level too high must not start without its logs.
        Files.createDirectories(root.resolve("log/orders-0"));
        assertThrows(KafkaException.class, this::load);
    }
}
