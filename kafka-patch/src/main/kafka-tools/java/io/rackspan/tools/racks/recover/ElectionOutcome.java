// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import java.util.Locale;

/**
 * What the recover command did, or would do, for one partition.
 *
 * @param partition the partition before the election
 * @param leader    the elected or planned leader; -1 if there is none or it could not be read
 * @param error     why the election failed; null unless it did
 */
record ElectionOutcome(LeaderlessPartition partition, Action action, int leader, String error) {

    enum Action {
        /** No election was asked for. */
        NONE,
        WOULD_ELECT,
        /** The finding allows no election, or only one that needs another option. */
        SKIPPED,
        ELECTED,
        /** The partition got a leader before the request arrived. */
        NOT_NEEDED,
        FAILED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    static ElectionOutcome of(LeaderlessPartition partition, Action action) {
        return new ElectionOutcome(partition, action, action == Action.WOULD_ELECT ? partition.candidate() : -1, null);
    }

    boolean hasLeader() {
        return action == Action.ELECTED || action == Action.NOT_NEEDED;
    }

    /** The leader if it is known, otherwise the replica that the controller was expected to elect. */
    int winner() {
        return leader >= 0 ? leader : partition.candidate();
    }

    /** True if the winner has an empty log and another replica may have records. */
    boolean isEmptyDisk() {
        return partition.discardsRecordsForEmptyDisk(winner());
    }
}
