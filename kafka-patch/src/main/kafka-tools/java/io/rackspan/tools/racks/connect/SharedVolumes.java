// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.ReplicaInfo;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Guesses which log directories of a broker are on one file system. Kafka does not name it, so equal figures have to
 * show it. New disks of one model have equal figures too, and count separately.
 */
public final class SharedVolumes {

    /** A newly formatted disk has more than this share free. */
    private static final double BLANK_SHARE = 0.9;

    /** The share of its logs that a broker may write between the measurements of two directories. */
    private static final double DRIFT_SHARE = 0.001;

    private SharedVolumes() {
    }

    /** The online directories of each volume, by their paths. */
    public static List<NavigableMap<String, LogDirDescription>> group(Map<String, LogDirDescription> directories) {
        List<NavigableMap<String, LogDirDescription>> groups = new ArrayList<>();
        new TreeMap<>(directories).forEach((path, directory) -> {
            if (directory.error() == null) {
                groups.stream().filter(group -> areShared(group.firstEntry().getValue(), directory)).findFirst()
                    .ifPresentOrElse(group -> group.put(path, directory),
                        () -> groups.add(new TreeMap<>(Map.of(path, directory))));
            }
        });
        return groups;
    }

    /** The size of all logs in a directory. */
    public static long storedBytes(LogDirDescription directory) {
        return directory.replicaInfos().values().stream().mapToLong(ReplicaInfo::size).sum();
    }

    private static boolean areShared(LogDirDescription one, LogDirDescription other) {
        if (one.usableBytes().isEmpty() || other.usableBytes().isEmpty()) {
            return false;
        }
        long total = one.totalBytes().orElse(0);
        long free = one.usableBytes().getAsLong();
        long stored = storedBytes(one) + storedBytes(other);
        return total == other.totalBytes().orElse(0) && free < BLANK_SHARE * total && stored <= total - free
            && Math.abs(free - other.usableBytes().getAsLong()) <= DRIFT_SHARE * stored;
    }
}
