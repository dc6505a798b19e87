// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.recovery;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.metadata.VersionRange;

import io.rackspan.common.RackspanVersion;
import io.rackspan.metadata.Flushing;
import io.rackspan.metadata.RackRules;
import io.rackspan.protocol.Flag;
import io.rackspan.protocol.Ledger;
import io.rackspan.protocol.RecoveryStatus;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Decides which partitions of a topic keep their ELR over a change of a minimum and recover by log comparison. Brokers
 * and the controller ask the same questions, each of its own copy of the metadata.
 *
 * @param level         the level of rackspan.version
 * @param declaredRacks the topic's min.insync.racks, ignoring a degrade
 * @param brokers       the registration of a broker, or null if it has none
 */
public record RecoveryRules(short level, int declaredRacks, IntFunction<BrokerRegistration> brokers) {

    /** The rules of a cluster of stock brokers, which change nothing. */
    public static final RecoveryRules STOCK = new RecoveryRules((short) 0, 1, broker -> null);

    public static RecoveryRules of(MetadataImage image, String topic) {
        short level = RackspanVersion.levelIn(image.features().finalizedVersions());
        if (level == 0) {
            return new RecoveryRules(level, 1, image.cluster()::broker);
        }
        ConfigurationsImage configs = image.configs();
        int racks = RackRules.declaredRacks(
            configs.configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic)),
            configs.configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, "")));
        return new RecoveryRules(level, racks, image.cluster()::broker);
    }

    /**
     * True from level 1 on if no replica is on a broker of an older build. Such a broker reports no log, and as a
     * leader it moves the high watermark without regard to the ELR.
     */
    public boolean isSupported(PartitionRegistration partition) {
        if (level == 0) {
            return false;
        }
        for (int replica : partition.replicas) {
            BrokerRegistration broker = brokers.apply(replica);
            if (broker != null && !broker.supportedFeatures().containsKey(RackspanVersion.RECOVERY_FEATURE)) {
                return false;
            }
        }
        return true;
    }

    /**
     * True if a leader that is not known to be complete is chosen by comparing logs, and in no other way. At level 0
     * that begins only when the ISR is empty.
     */
    public boolean comparesLogs(PartitionRegistration partition) {
        return (level > 0 || !partition.hasLeader() && partition.isr.length == 0) && getsReports(partition);
    }

    /** True if every replica reports its log when the controller compares them. */
    boolean getsReports(PartitionRegistration partition) {
        if (hasOwnProtection(partition)) {
            return isSupported(partition);
        }
        List<BrokerRegistration> known = IntStream.of(partition.replicas).mapToObj(brokers).filter(Objects::nonNull)
            .toList();
        return partition.replicas.length > 1 && !known.isEmpty() && known.stream().allMatch(RecoveryRules::reportsAll);
    }

    private static boolean reportsAll(BrokerRegistration broker) {
        VersionRange versions = broker.supportedFeatures().get(RackspanVersion.RECOVERY_FEATURE);
        return versions != null && versions.max() >= RackspanVersion.RECOVERY_OF_ALL;
    }

    /** True if the partition's metadata tracks which replicas are complete. */
    public boolean isProtected(PartitionRegistration partition) {
        return level > 0 && partition.replicas.length > 1 || hasOwnProtection(partition);
    }

    /** Brokers before 4.3.1-6 report only these partitions. The first departure makes a partition one of them. */
    private boolean hasOwnProtection(PartitionRegistration partition) {
        return level > 0 && (declaredRacks > 1 || !partition.electable.isEmpty() || !partition.recovery.isEmpty());
    }

    /** True if the controller knows that this replica has every acknowledged record. */
    public static boolean isHolder(PartitionRegistration partition, int replica) {
        return LogComparison.holders(partition).contains(replica);
    }

    /** True if the broker is active and the replica's log directory is online. */
    public boolean isAlive(PartitionRegistration partition, int replica) {
        BrokerRegistration broker = brokers.apply(replica);
        return broker != null && !broker.fenced() && !broker.inControlledShutdown()
            && broker.hasOnlineDir(partition.directory(replica));
    }

    /** True if the controller is waiting for a report from this incarnation of a broker. */
    public boolean needsReport(PartitionRegistration partition, int brokerId, long brokerEpoch) {
        return !partition.hasLeader() && Replicas.contains(partition.replicas, brokerId) && comparesLogs(partition)
            && isAlive(partition, brokerId) && brokers.apply(brokerId).epoch() == brokerEpoch
            && !comparison(partition).hasReported(brokerId);
    }

    /** True if the controller counts on this replica's log, or would if the broker proved that it lost nothing. */
    public static boolean countsOn(PartitionRegistration partition, int replica) {
        return isHolder(partition, replica) || partition.recovery.departure(replica) != null;
    }

    /** True if an unclean election has to wait for the report of a live replica. */
    public boolean awaitsLiveReplica(PartitionRegistration partition) {
        return !partition.hasLeader() && comparesLogs(partition) && comparison(partition).awaitsLiveReplica();
    }

    /** True if only the electable set keeps the preferred replica from being elected. */
    public boolean needsHandOver(PartitionRegistration partition) {
        int preferred = partition.preferredReplica();
        return partition.hasLeader() && !partition.hasPreferredLeader() && !partition.electable.isEmpty()
            && !partition.electable.mayLead(preferred) && Replicas.contains(partition.isr, preferred)
            && isAlive(partition, preferred) && isSupported(partition);
    }

    /** Adds what tools need to know about recovery to the description of a partition, and returns the description. */
    public static <M extends Message> M described(MetadataImage image, String topic, PartitionRegistration partition,
                                                  M description) {
        if (partition.hasLeader() && !partition.recovery.pinned()) {
            return description;
        }
        RecoveryRules rules = of(image, topic);
        // At level 0 only the controller has the reports.
        if (rules.level > 0 && !partition.hasLeader() && rules.comparesLogs(partition)) {
            RecoveryStatus status = rules.comparison(partition).status();
            status.withFlushedCopy(rules.isFlushed(image, topic) && rules.outlastsAbsent(partition, status))
                .into(description);
        }
        return Flag.PINNED.into(description, rules.level > 0 && partition.recovery.pinned());
    }

    /** An internal topic that is flushed only for the sake of other topics does not count. */
    private boolean isFlushed(MetadataImage image, String topic) {
        ConfigurationsImage configs = image.configs();
        return Flushing.of(level,
            Map.of(topic, configs.configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic))),
            configs.configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, ""))).includes(topic);
    }

    /** True if every acknowledgement needed more racks than are absent now. */
    private boolean outlastsAbsent(PartitionRegistration partition, RecoveryStatus status) {
        List<Integer> absent = status.replicas().stream()
            .filter(replica -> !replica.isAlive() || replica.disk() == RecoveryStatus.Disk.ABSENT)
            .map(RecoveryStatus.Replica::id).toList();
        List<Integer> original = Replicas.toList(Replicas.copyWithout(partition.replicas, partition.addingReplicas));
        return IntStream.of(partition.replicas).mapToObj(brokers).allMatch(Objects::nonNull)
            && span(absent) < Math.min(declaredRacks, span(original))
            && partition.ledger.ranges().stream().allMatch(Ledger.Range::isReached);
    }

    private long span(List<Integer> registered) {
        return registered.stream().map(id -> brokers.apply(id).rack()).distinct().count();
    }

    LogComparison comparison(PartitionRegistration partition) {
        return new LogComparison(partition, brokers, replica -> isAlive(partition, replica));
    }
}
