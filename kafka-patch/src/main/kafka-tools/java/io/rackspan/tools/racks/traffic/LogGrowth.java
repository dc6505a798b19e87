// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.traffic;

import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.TopicPartition;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalDouble;

/**
 * The rate at which each replica grows, which for a follower is the rate at which it copies. Retention, compaction and
 * truncation shrink a log by an unknown amount, so the step between two readings counts only if the log did not shrink.
 */
final class LogGrowth {

    private static final double NANOS_PER_SECOND = 1e9;

    /** One replica: its size at the last reading, and the sums over the steps that count. */
    private static final class Log {
        long size;
        long readNanos;
        long grownBytes;
        long countedNanos;
        boolean hasShrunk;
    }

    private final Map<Integer, Map<TopicPartition, Log>> logs = new HashMap<>();
    private final Map<Integer, Integer> readings = new HashMap<>();

    /** Adds a reading of a broker. A copy between its own directories is not replication. */
    void add(int broker, long nanos, Collection<LogDirDescription> directories) {
        readings.merge(broker, 1, Integer::sum);
        Map<TopicPartition, Log> own = logs.computeIfAbsent(broker, __ -> new HashMap<>());
        directories.forEach(directory -> directory.replicaInfos().forEach((id, replica) -> {
            if (!replica.isFuture()) {
                own.put(id, updated(own.get(id), replica.size(), nanos));
            }
        }));
    }

    private static Log updated(Log known, long size, long nanos) {
        Log log = known == null ? new Log() : known;
        if (size < log.size) {
            log.hasShrunk = true;
        } else if (known != null) {
            log.grownBytes += size - log.size;
            log.countedNanos += nanos - log.readNanos;
        }
        log.size = size;
        log.readNanos = nanos;
        return log;
    }

    /** False if the broker has responded fewer than two times. */
    boolean covers(int broker) {
        return readings.getOrDefault(broker, 0) > 1;
    }

    /** Empty if the broker is not covered, or if the log shrank in every step. A log that is offline has the rate 0. */
    OptionalDouble bytesPerSecond(int broker, TopicPartition id) {
        if (!covers(broker)) {
            return OptionalDouble.empty();
        }
        Log log = logs.get(broker).getOrDefault(id, new Log());
        if (log.countedNanos == 0) {
            return log.hasShrunk ? OptionalDouble.empty() : OptionalDouble.of(0);
        }
        return OptionalDouble.of(log.grownBytes * NANOS_PER_SECOND / log.countedNanos);
    }
}
