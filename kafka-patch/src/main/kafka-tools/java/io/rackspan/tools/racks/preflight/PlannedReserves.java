// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.preflight;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

import io.rackspan.config.ReserveRule;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.connect.BrokerReserve;
import io.rackspan.tools.racks.connect.SharedVolumes;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;

import static io.rackspan.config.ReserveConfigs.RESERVE_BYTES;
import static io.rackspan.config.ReserveConfigs.RESERVE_ENABLE;
import static io.rackspan.config.ReserveConfigs.RESERVE_PERCENT;

/** The log directories in which level 3 would reject writes to keep the reserve, at once or soon. */
record PlannedReserves(List<Directory> directories) {

    static final PlannedReserves NONE = new PlannedReserves(List.of());

    /** @param storedBytes the size of the broker's logs on the directory's volume */
    record Directory(int broker, String path, long freeBytes, long reserveBytes, long storedBytes, long writableBytes,
                     Set<TopicPartition> partitions) {

        boolean isFull() {
            return freeBytes < reserveBytes;
        }

        private String name() {
            return path + " of broker " + broker + " (" + Report.size(freeBytes) + " free, "
                + (isFull() ? "reserve " + Report.size(reserveBytes) : Report.size(writableBytes) + " writable") + ")";
        }

        private Map<String, Object> document() {
            Map<String, Object> found = new LinkedHashMap<>();
            found.put("broker", broker);
            found.put("path", path);
            found.put("full", isFull());
            found.put("freeBytes", freeBytes);
            found.put("reserveBytes", reserveBytes);
            return found;
        }
    }

    static PlannedReserves read(Admin admin, List<Integer> brokers) throws ExecutionException, InterruptedException {
        var described = admin.describeLogDirs(brokers).allDescriptions();
        Map<ConfigResource, Config> configs = admin.describeConfigs(
            brokers.stream().map(PlannedReserves::resource).toList()).all().get();
        List<Directory> found = new ArrayList<>();
        for (int broker : brokers) {
            found.addAll(lowOn(broker, configs.get(resource(broker)), described.get().get(broker)));
        }
        return new PlannedReserves(found);
    }

    private static ConfigResource resource(int broker) {
        return new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(broker));
    }

    /** The directories of a broker with less than twice their reserve free. Builds before 4.3.1-4 keep no reserve. */
    static List<Directory> lowOn(int broker, Config config, Map<String, LogDirDescription> described) {
        ConfigEntry enable = config.get(RESERVE_ENABLE);
        if (enable == null || !Boolean.parseBoolean(enable.value())) {
            return List.of();
        }
        ReserveRule rule = BrokerReserve.rule(config);
        Map<String, LogDirDescription> measured = new TreeMap<>(described);
        measured.values().removeIf(each -> each.totalBytes().isEmpty() || each.usableBytes().isEmpty());
        List<Directory> found = new ArrayList<>();
        for (Map<String, LogDirDescription> volume : SharedVolumes.group(measured)) {
            long stored = volume.values().stream().mapToLong(SharedVolumes::storedBytes).sum();
            volume.forEach((path, directory) -> {
                long total = directory.totalBytes().getAsLong();
                long free = directory.usableBytes().getAsLong();
                long reserve = rule.reserveBytes(total, stored);
                if (free < 2 * reserve) {
                    found.add(new Directory(broker, path, free, reserve, stored,
                        rule.writableBytes(total, free, stored), directory.replicaInfos().keySet()));
                }
            });
        }
        return found;
    }

    /** The directories that hold one of these topics, or all if none is named. */
    PlannedReserves holding(Collection<String> topics) {
        return topics.isEmpty() ? this : new PlannedReserves(directories.stream()
            .filter(each -> each.partitions.stream().anyMatch(id -> topics.contains(id.topic()))).toList());
    }

    List<Directory> full() {
        return directories.stream().filter(Directory::isFull).toList();
    }

    /** Unknown if only some in-sync replicas are full, because the others take over only while the minimums are met. */
    Verdict acceptsWrites(Topic topic) {
        List<Directory> full = InternalTopics.contains(topic.name()) ? List.of() : full();
        Verdict answer = Verdict.YES;
        for (Partition partition : topic.partitions()) {
            TopicPartition id = new TopicPartition(topic.name(), partition.index());
            List<Integer> stopped = full.stream().filter(each -> each.partitions.contains(id)).map(Directory::broker)
                .filter(partition.isr()::contains).toList();
            if (!stopped.isEmpty()) {
                answer = answer.and(stopped.containsAll(partition.isr()) ? Verdict.NO : Verdict.UNKNOWN);
            }
        }
        return answer;
    }

    void addTo(Report report) {
        full().forEach(each -> report.finding("disk", "less than the reserve is free", each.name()));
        directories.stream().filter(each -> !each.isFull())
            .forEach(each -> report.finding("disk", "writes would be rejected soon", each.name()));
        if (!full().isEmpty()) {
            boolean hasRecords = full().stream().anyMatch(each -> each.storedBytes >= ReserveRule.MIN_BYTES);
            report.next("First enlarge these volumes or remove other programs' files"
                + (hasRecords ? ", or delete records that you no longer need. " : ". ") + RESERVE_BYTES + " and "
                + RESERVE_PERCENT + " set the reserve. With " + RESERVE_ENABLE + "=false, a broker writes until its "
                + "directory fails.");
        }
    }

    List<Map<String, Object>> document() {
        return directories.stream().map(Directory::document).toList();
    }
}
