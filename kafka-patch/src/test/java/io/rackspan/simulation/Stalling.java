// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import java.util.List;
import java.util.function.BooleanSupplier;

/** Followers that stall at level 3: a step of random histories, and the checks of a healed cluster. */
final class Stalling {

    /** Enough for the longest usual delay of a follower, the threshold and two requests to the controller. */
    private static final int LIMIT_ROUNDS = 56;
    /** More than the threshold, but too few for the leader to miss the fetches of an idle follower. */
    private static final int BRIEF_ROUNDS = 14;
    private static final int NOBODY = -1;

    private final World world;
    private final ReplicaSet set;
    private final HostedReplica leader;

    Stalling(World world, HostedReplica leader) {
        this.world = world;
        this.set = leader.set;
        this.leader = leader;
    }

    /** All followers fetch, and then one of them misses a record until the leader proposes something. */
    String stall(int follower, int choice) {
        fetchAllBut(NOBODY);
        int record = world.nextRecord();
        String answer = leader.writes.produce(record, choice % 4 == 0 ? Writes.QUORUM : Writes.ALL);
        world.check();
        fetchAllBut(follower);
        int rounds = 0;
        while (rounds < LIMIT_ROUNDS && !leader.partition().partitionState().isInflight() && WatchRounds.run(world)) {
            rounds++;
            fetchAllBut(follower);
        }
        int messages = (choice >> 4) % 3 > 0 ? world.network.deliverPrompt() : 0;
        return "record " + record + " to " + leader.id + ": " + answer + "; " + follower + " stalls for " + rounds
            + " rounds, and " + messages + " messages arrive";
    }

    /** Plays it on a complete partition, if early removal applies and the partition can spare a follower. */
    static void check(World world, ReplicaSet set) {
        Stalling stalling = new Stalling(world, set.leader());
        int first = set.leader().removals.isInForce() ? stalling.spare(NOBODY) : NOBODY;
        if (first == NOBODY) {
            return;
        }
        stalling.checkSlowLeader(first, BRIEF_ROUNDS);
        stalling.checkSlowLeader(first, LIMIT_ROUNDS);
        stalling.checkPausedLeader(first);
        stalling.writeWithout(first);
        stalling.checkReturn(first);
        int second = stalling.spare(first);
        if (second != NOBODY) {
            stalling.writeWithout(first);
            // The number of records so far stands in for a random choice
            stalling.loseAnother(second, world.nextRecord() % 3);
        }
        Healing.heal(world);
    }

    /** While one follower is removed, a second one stalls or is fenced, or the leader is fenced. */
    private void loseAnother(int second, int choice) {
        if (choice > 0) {
            world.controller.expireSession(choice == 1 ? second : leader.id);
            world.publishAll();
        }
        if (choice < 2) {
            writeWithout(second);
        } else if (set.registration().leader >= 0) {
            set.leader().writes.produce(world.nextRecord(), Writes.ALL);
            world.check();
        }
    }

    /** A follower without which the other replicas meet the minimums. */
    private int spare(int except) {
        List<Integer> replicas = set.replicas();
        return replicas.stream().filter(id -> id != leader.id && id != except
            && leader.removals.meetsDeclaredMinimums(replicas.stream().filter(other -> !other.equals(id)).toList()))
            .findFirst().orElse(NOBODY);
    }

    /** The leader serves no fetch for some rounds, and then one follower's a little after the others'. */
    private void checkSlowLeader(int last, int rounds) {
        catchUp();
        leader.writes.produce(world.nextRecord(), Writes.ALL);
        for (int round = 0; round < rounds; round++) {
            WatchRounds.run(world);
        }
        checkStays(last, () -> WatchRounds.run(world), "slow");
    }

    private void checkPausedLeader(int last) {
        catchUp();
        leader.writes.produce(world.nextRecord(), Writes.ALL);
        checkStays(last, () -> EarlyRemovalKnockout.pause(world, LIMIT_ROUNDS * WatchRounds.ROUND_MS), "paused");
    }

    private void checkStays(int last, Runnable meanwhile, String how) {
        fetchAllBut(last);
        WatchRounds.run(world);
        meanwhile.run();
        fetchAllBut(last);
        WatchRounds.run(world);
        world.network.deliverPrompt();
        if (!isInSync(last)) {
            throw new Violation(Violation.Kind.REMOVED_WRONGLY,
                "a " + how + " leader removed " + last + ": " + set.state());
        }
    }

    private void writeWithout(int stalled) {
        int record = world.nextRecord();
        String answer = leader.writes.produce(record, Writes.ALL);
        world.say(() -> "record " + record + " is written while " + stalled + " stalls: " + answer);
        long raisedMs = EarlyRemovalKnockout.thresholdMs(leader, stalled) - WatchRounds.THRESHOLD_MS;
        int rounds = LIMIT_ROUNDS + (int) (raisedMs / WatchRounds.ROUND_MS);
        if (!holdsInTime(stalled, rounds, () -> set.guarantee.isAcknowledged(record))) {
            throw new Violation(Violation.Kind.NOT_WRITABLE, "record " + record + " waits for broker " + stalled + ": "
                + answer + "; " + set.state());
        }
    }

    private void checkReturn(int removed) {
        if (!holdsInTime(NOBODY, 3, () -> isInSync(removed))) {
            throw new Violation(Violation.Kind.NOT_REJOINED, "broker " + removed + ": " + set.state());
        }
    }

    private void catchUp() {
        holdsInTime(NOBODY, 2, () -> false);
    }

    private boolean holdsInTime(int stalled, int rounds, BooleanSupplier condition) {
        for (int round = 0; round < rounds && !condition.getAsBoolean(); round++) {
            fetchAllBut(stalled);
            WatchRounds.run(world);
            world.network.deliverPrompt();
            world.publishAll();
            world.check();
        }
        return condition.getAsBoolean();
    }

    private boolean isInSync(int id) {
        return leader.partition().partitionState().isr().contains(id);
    }

    private void fetchAllBut(int stalled) {
        for (HostedReplica replica : set.hosted) {
            if (replica.id != stalled && replica.fetcher.fetch(1)) {
                replica.fetcher.fetch(1);
                world.check();
            }
        }
    }
}
