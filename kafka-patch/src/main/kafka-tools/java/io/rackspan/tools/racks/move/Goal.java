// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import java.util.SortedSet;
import java.util.function.Predicate;

/** The request that the {@link Planner} plans for. */
public sealed interface Goal {

    /** The default for the racks that every partition should span. */
    int MIN_RACKS = 2;

    /** Selects the topics that may move. */
    Predicate<String> topics();

    /**
     * Removes the findings of an audit with the fewest copies.
     *
     * @param replicationFactor partitions with fewer replicas get this many
     * @param maxPartitions     the most partitions to move
     */
    record Repaired(Predicate<String> topics, int minRacks, int replicationFactor, int maxPartitions)
        implements Goal { }

    /**
     * Relieves full volumes, removes the findings of an audit, and then balances bytes and leaders.
     *
     * @param tolerance   the difference between two brokers that needs no move, as a share of the mean
     * @param acrossRacks true to balance brokers of different racks too
     */
    record Balanced(Predicate<String> topics, double tolerance, boolean acrossRacks) implements Goal { }

    /**
     * Moves the replicas of some brokers, and no others.
     *
     * @param rack      the rack that takes them, or null to prefer each broker's own
     * @param mayWeaken true if a partition has to keep only the racks that its topic requires
     */
    record Emptied(Predicate<String> topics, SortedSet<Integer> brokers, String rack, boolean mayWeaken)
        implements Goal { }
}
