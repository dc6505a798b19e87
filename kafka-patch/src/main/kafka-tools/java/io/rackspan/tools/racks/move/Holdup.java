// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.move.Inventory.Storage;

import org.apache.kafka.common.TopicPartition;

import java.util.List;
import java.util.Objects;

/** The reasons why a move cannot start or advance, as clauses. */
final class Holdup {

    private Holdup() {
    }

    /** The reason why a queued move must not start now, or null. */
    static String ofQueued(Inventory now, Move move) {
        Partition partition = now.partition(move.id());
        if (partition.leader() < 0) {
            return "it has no leader";
        }
        if (!move.added().stream().allMatch(now::responds)) {
            return "its new broker is down or does not respond";
        }
        ClusterView view = now.view();
        int accepted = Math.max(0, view.span(move.before()) - view.span(move.after()));
        return move.inSyncSpan(view, partition.isr()) < view.span(partition.isr()) - accepted
            ? "fewer racks would be in sync, because a replica that stays is not" : null;
    }

    /** The reason why a started move cannot advance, or null. */
    static String ofStarted(Inventory now, Move move) {
        Partition partition = now.partition(move.id());
        if (partition == null || !now.running().containsKey(move.id())) {
            return null;
        }
        if (partition.leader() < 0) {
            return "it has no leader";
        }
        if (!move.added().stream().allMatch(now.view()::isAlive)) {
            return "its new broker is down";
        }
        boolean hasCopied = partition.isr().containsAll(move.added());
        if (hasCopied && !move.after().stream().allMatch(now.view()::isAlive)) {
            return "it waits for a replica that is down";
        }
        List<Integer> awaited = hasCopied ? move.after() : move.added();
        return awaited.stream().filter(broker -> !partition.isr().contains(broker))
            .map(broker -> ofDisk(now.storageOf(broker), move.id(), broker)).filter(Objects::nonNull).findFirst()
            .orElse(null);
    }

    private static String ofDisk(Storage storage, TopicPartition id, int broker) {
        Volume volume = storage.volumeOf(id);
        if (volume == null) {
            return storage.hasOfflineDirectory() ? "it waits for broker " + broker + ", which has an offline log "
                + "directory" : null;
        }
        return volume.isFull() ? "it waits for broker " + broker + ", whose log directory " + volume.paths()
            + " is full" : null;
    }
}
