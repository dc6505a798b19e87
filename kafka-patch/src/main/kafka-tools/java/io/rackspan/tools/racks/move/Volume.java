// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.config.ReserveRule;
import io.rackspan.tools.racks.connect.SharedVolumes;

import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.TopicPartition;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.stream.Collectors;

/**
 * A file system of a broker, with its online log directories.
 *
 * @param isFull   true if less than the reserve is free
 * @param shortage the bytes that must be freed to end the warning "nearly full"
 * @param room     the bytes that a plan may add without causing that warning
 * @param slack    the bytes that a balance may add, or if negative, that a relief should free. Both use the same
 *                 margin, so that neither undoes the other.
 */
public record Volume(List<Directory> directories, long totalBytes, boolean isFull, long shortage, long room,
                     long slack) {

    /** Multiples of the reserve. */
    private static final int WARNING = 2;
    private static final int MARGIN = 3;

    /** The rest of the free space is left for the records that are written meanwhile. */
    private static final double USABLE_SHARE = 0.9;

    /** Stands for an unknown size, and leaves room for sums. */
    private static final long UNLIMITED = Long.MAX_VALUE / 4;

    /** @param sizes the bytes of each replica, without the copies that are arriving from other directories */
    public record Directory(String path, boolean isCordoned, Map<TopicPartition, Long> sizes) { }

    /** A volume with one directory and this much room. */
    static Volume of(Map<TopicPartition, Long> sizes, long room) {
        return new Volume(List.of(new Directory("", false, sizes)), 0, false, 0, room, room);
    }

    /**
     * Groups the online directories of a broker. {@link Space#isClear} guards against a wrong guess.
     *
     * @param sizes the bytes of each of the broker's replicas
     */
    static List<Volume> of(Map<String, LogDirDescription> directories, Map<TopicPartition, Long> sizes,
                           ReserveRule rule) {
        return SharedVolumes.group(directories).stream().map(group -> measure(group, sizes, rule)).toList();
    }

    private static Volume measure(NavigableMap<String, LogDirDescription> group, Map<TopicPartition, Long> sizes,
                                  ReserveRule rule) {
        List<Directory> directories = new ArrayList<>();
        long stored = 0;
        long arriving = 0;
        for (var entry : group.entrySet()) {
            Map<TopicPartition, Long> own = new HashMap<>();
            for (var replica : entry.getValue().replicaInfos().entrySet()) {
                if (replica.getValue().isFuture()) {
                    arriving += sizes.get(replica.getKey()) - replica.getValue().size();
                } else {
                    own.put(replica.getKey(), replica.getValue().size());
                }
            }
            stored += SharedVolumes.storedBytes(entry.getValue());
            directories.add(new Directory(entry.getKey(), isCordoned(entry.getValue()), own));
        }
        long total = group.firstEntry().getValue().totalBytes().orElse(0);
        long free = free(group.firstEntry().getValue());
        long spare = spare(rule, WARNING, total, free, stored);
        return new Volume(directories, total, free < rule.reserveBytes(total, stored), Math.max(0, -spare),
            Math.max(0, (long) (USABLE_SHARE * spare) - arriving), spare(rule, MARGIN, total, free, stored) - arriving);
    }

    /** The most bytes that can be added while this many reserves stay free. The reserve can grow with the logs. */
    private static long spare(ReserveRule rule, int reserves, long total, long free, long stored) {
        long fitting = free - reserves * rule.maxBytes(total);
        long excessive = free + 1;
        while (excessive - fitting > 1) {
            long added = fitting + (excessive - fitting) / 2;
            if (free - added >= reserves * rule.reserveBytes(total, stored + added)) {
                fitting = added;
            } else {
                excessive = added;
            }
        }
        return fitting;
    }

    private static long free(LogDirDescription directory) {
        return Math.min(UNLIMITED, directory.usableBytes().orElse(UNLIMITED));
    }

    /** Uses reflection, because this class is also built on Kafka 4.2, which has no cordons. */
    private static boolean isCordoned(LogDirDescription directory) {
        try {
            return (Boolean) LogDirDescription.class.getMethod("isCordoned").invoke(directory);
        } catch (NoSuchMethodException e) {
            return false;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** True if it is full or nearly full. */
    boolean isLow() {
        return shortage > 0;
    }

    boolean isCordoned() {
        return directories.stream().allMatch(Directory::isCordoned);
    }

    boolean holds(TopicPartition id) {
        return directories.stream().anyMatch(directory -> directory.sizes.containsKey(id));
    }

    String paths() {
        return directories.stream().map(Directory::path).collect(Collectors.joining(", "));
    }
}
