// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import kafka.coordinator.transaction.TransactionCoordinator;
import kafka.log.LogManager;
import kafka.server.BrokerConfigHandler;
import kafka.server.ConfigHandler;
import kafka.server.DynamicLogConfig;
import kafka.server.KafkaConfig;
import kafka.server.QuotaFactory;
import kafka.server.ReplicaManager;
import kafka.server.TopicConfigHandler;
import kafka.server.builders.LogManagerBuilder;
import kafka.server.builders.ReplicaManagerBuilder;
import kafka.server.metadata.BrokerMetadataPublisher;
import kafka.server.metadata.DynamicConfigPublisher;
import kafka.server.share.SharePartitionManager;
import kafka.utils.TestUtils;

import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.coordinator.share.ShareCoordinator;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.publisher.AclPublisher;
import org.apache.kafka.metadata.publisher.DelegationTokenPublisher;
import org.apache.kafka.metadata.publisher.DynamicClientQuotaPublisher;
import org.apache.kafka.metadata.publisher.DynamicTopicClusterQuotaPublisher;
import org.apache.kafka.metadata.publisher.ScramPublisher;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.config.ConfigType;
import org.apache.kafka.server.fault.FaultHandler;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.storage.internals.log.CleanerConfig;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

import scala.jdk.javaapi.CollectionConverters;

import static org.mockito.Mockito.mock;

/** The real log manager, replica manager and metadata publisher of broker 1, with two log directories. */
final class BrokerParts implements AutoCloseable {

    final MockTime time = new MockTime();
    final KRaftMetadataCache cache = new KRaftMetadataCache(1, () -> KRaftVersion.LATEST_PRODUCTION);
    final TestUtils.MockAlterPartitionManager alterPartition = TestUtils.createAlterIsrManager();
    final List<Throwable> faults = new CopyOnWriteArrayList<>();
    final LogDirFailureChannel failures = new LogDirFailureChannel(1);
    final ReplicaManager replicas;
    final BrokerMetadataPublisher publisher;
    final QuotaFactory.QuotaManagers quotas;

    private final Metrics metrics = new Metrics();
    private final File root = org.apache.kafka.test.TestUtils.tempDirectory();
    private final List<File> logDirs = List.of(new File(root, "disk1"), new File(root, "disk2"));
    private final LogManager logs;
    private boolean diskFailed = false;

    BrokerParts(Map<String, String> overrides) throws Exception {
        // Gauges of an earlier broker in this JVM would respond in place of this one's.
        TestUtils.clearYammerMetrics();
        KafkaConfig config = config(overrides);
        BrokerTopicStats stats = new BrokerTopicStats();
        logs = new LogManagerBuilder()
            .setLogDirs(logDirs)
            .setConfigRepository(cache)
            .setInitialDefaultConfig(new LogConfig(config.extractLogConfigMap()))
            .setCleanerConfig(new CleanerConfig(false))
            .setScheduler(time.scheduler)
            .setTime(time)
            .setBrokerTopicStats(stats)
            .setLogDirFailureChannel(failures)
            .build();
        quotas = QuotaFactory.instantiate(config, metrics, time, "", "test");
        replicas = new ReplicaManagerBuilder()
            .setConfig(config)
            .setMetrics(metrics)
            .setTime(time)
            .setScheduler(time.scheduler)
            .setLogManager(logs)
            .setQuotaManagers(quotas)
            .setMetadataCache(cache)
            .setLogDirFailureChannel(failures)
            .setAlterPartitionManager(alterPartition)
            .setBrokerTopicStats(stats)
            .build();
        config.dynamicConfig().addBrokerReconfigurable(new DynamicLogConfig(logs, replicas.directoryEventHandler()));
        publisher = publisher(config);
    }

    private KafkaConfig config(Map<String, String> overrides) {
        Map<String, String> settings = new HashMap<>(Map.of(
            "process.roles", "broker", "node.id", "1", "broker.rack", "a", "listeners", "PLAINTEXT://127.0.0.1:0",
            "controller.listener.names", "CONTROLLER", "controller.quorum.voters", "100@127.0.0.1:9093",
            "log.dirs", logDirs.get(0) + "," + logDirs.get(1), "metadata.log.dir", root + "/metadata"));
        settings.putAll(overrides);
        KafkaConfig config = new KafkaConfig(settings);
        config.dynamicConfig().initialize(scala.Option.empty());
        return config;
    }

    private BrokerMetadataPublisher publisher(KafkaConfig config) {
        FaultHandler faultHandler = (message, cause) -> {
            faults.add(cause);
            return new RuntimeException(message, cause);
        };
        Map<ConfigType, ConfigHandler> handlers = Map.of(
            ConfigType.TOPIC, new TopicConfigHandler(replicas, config, quotas),
            ConfigType.BROKER, new BrokerConfigHandler(config, quotas));
        DynamicConfigPublisher configs = new DynamicConfigPublisher(config, faultHandler,
            scala.collection.immutable.Map.from(CollectionConverters.asScala(handlers)), "broker");
        return new BrokerMetadataPublisher(config, cache, logs, replicas, mock(GroupCoordinator.class),
            mock(TransactionCoordinator.class), mock(ShareCoordinator.class), mock(SharePartitionManager.class),
            configs, mock(DynamicClientQuotaPublisher.class), mock(DynamicTopicClusterQuotaPublisher.class),
            mock(ScramPublisher.class), mock(DelegationTokenPublisher.class), mock(AclPublisher.class), faultHandler,
            faultHandler);
    }

    void failLogDir(String dir) {
        diskFailed = true;
        replicas.handleLogDirFailure(dir, false);
    }

    @Override
    public void close() throws Exception {
        replicas.shutdown(false);
        quotas.shutdown();
        // After a disk failure, the log manager fails to release a lock that it has already released.
        if (!diskFailed) {
            logs.shutdown(-1);
        }
        metrics.close();
        Utils.delete(root);
    }
}
