// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The result of the {@link Planner}.
 *
 * @param moves       the reassignments to start, in this order
 * @param awaited     the running reassignments that do part of the work
 * @param postponed   the partitions that should move, but cannot
 * @param directories the log directory of each new replica whose broker has several
 * @param shortages   the volumes that a balance cannot relieve
 */
public record Plan(List<Move> moves, List<Move> awaited, List<Postponed> postponed,
                   Map<TopicPartitionReplica, String> directories, List<Shortage> shortages) {

    public static final Plan NONE = new Plan(List.of(), List.of(), List.of());

    /** Why a partition does not move. */
    public enum Delay {
        BROKERS_DOWN("it needs a broker that is down or out of sync"),
        BROKERS_CLOSED("it needs a broker that is cordoned, has no room or does not respond"),
        NO_LEADER("there is no leader to copy from; run recover, or delete the topic, which discards the records of "
            + "all its partitions"),
        REASSIGNING("another reassignment is running; wait for it, or give it another target"),
        OVER_LIMIT("it is beyond --max-partitions"),
        /** Waiting does not help. */
        IMPOSSIBLE("too few running brokers can take its replicas");

        private final String text;

        Delay(String text) {
            this.text = text;
        }
    }

    /** A partition that does not move, with the reason as a clause. */
    public record Postponed(String topic, int partition, Delay reason, String text) {

        Postponed(TopicPartition id, Delay reason) {
            this(id.topic(), id.partition(), reason, reason.text);
        }

        TopicPartition id() {
            return new TopicPartition(topic, partition);
        }
    }

    /**
     * A volume that stays full or nearly full.
     *
     * @param bytes the space that it still lacks
     * @param text  the reason, as a clause
     */
    public record Shortage(int broker, String directory, long bytes, String text) { }

    public Plan(List<Move> moves, List<Move> awaited, List<Postponed> postponed) {
        this(moves, awaited, postponed, Map.of(), List.of());
    }

    /** The new reassignments as kafka-reassign-partitions.sh takes them. */
    public Map<String, Object> document() {
        return Move.document(moves, directories);
    }

    /** The awaited and the new reassignments. */
    List<Move> all() {
        return Stream.concat(awaited.stream(), moves.stream()).toList();
    }

    List<Postponed> impossible() {
        return postponed.stream().filter(each -> each.reason == Delay.IMPOSSIBLE).toList();
    }

    /** The reason for each partition that does not move. */
    Map<TopicPartition, String> blocked() {
        Map<TopicPartition, String> blocked = new LinkedHashMap<>();
        postponed.forEach(each -> blocked.put(each.id(), each.text));
        return blocked;
    }
}
