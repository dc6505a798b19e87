// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

/**
 * One thing that happens. A step whose broker or message is not there does nothing,
 * so that a history can be shortened by taking any steps out.
 *
 * @param broker a broker id, where the kind needs one
 * @param choice a number from which the rest is chosen
 * @param partition the index of a partition, where the kind needs one
 */
record Step(Kind kind, int broker, int choice, int partition) {

    /** A step of the first partition. */
    Step(Kind kind, int broker, int choice) {
        this(kind, broker, choice, 0);
    }

    enum Kind {
        PRODUCE(26, null), PRODUCE_QUORUM(6, null), PRODUCE_ONE(3, null), FETCH(40, null), SEND_FETCH(10, null), DELIVER(24, null), DELIVER_PROMPT(3, null),
        LOSE(4, null),
        CONSUME(6, null), METADATA(34, null), HEARTBEAT(12, null), TIME(5, null), CHECK_ISR(10, null), FLUSH(3, null), PREFERRED(2, null),
        CALM(2, null), START(18, null),
        STOP(3, Peril.CRASH), KILL(2, Peril.CRASH), POWER_CUT(4, Peril.POWER), RACK_POWER_CUT(4, Peril.POWER), DISK_FAILURE(2, Peril.DISK),
        SHUTDOWN(3, Peril.SHUTDOWN), FENCE(6, Peril.FENCE), MIN_REPLICAS(1, Peril.SETTINGS), MIN_RACKS(2, Peril.SETTINGS),
        LATE_MINIMUMS(2, Peril.LATE_SETTINGS), OUTAGE_MINIMUMS(2, Peril.OUTAGE_SETTINGS), RAISE(3, Peril.LEVEL), LOWER(1, Peril.LEVEL), REPLACE(3, Peril.LEVEL), DEGRADE(4, Peril.DEGRADE), RESTORE(2, Peril.DEGRADE),
        REASSIGN(2, Peril.REASSIGN), CANCEL(1, Peril.REASSIGN), REASSIGN_AGAIN(2, Peril.OVERLAP), REASSIGN_BACK(2, Peril.RETURN), RELABEL(3, Peril.RELABEL), UNLABEL(2, Peril.RACKLESS),
        HALF_METADATA(6, Peril.HALF_PUBLISHED), PRODUCE_PREEMPTED(3, Peril.PREEMPTED), RESUME(6, Peril.PREEMPTED),
        LIST_OFFSETS(5, null), SEND_HEARTBEAT(3, null), ASSIGN_DIRECTORIES(4, null), SETTLE(3, null), BALANCE(1, null),
        RACK_KILL(2, Peril.CRASH), NEW_DISK(2, Peril.NEW_DISK), FAILOVER(1, Peril.FAILOVER), UNCLEAN_ELECTION(2, Peril.UNCLEAN_ELECTION),
        DEFAULT_RACKS(1, Peril.SETTINGS), EXPIRE(3, Peril.DEGRADE),
        RETENTION(0, Peril.CLEANUP), DELETE_RECORDS(0, Peril.CLEANUP), COMPACT(0, Peril.CLEANUP),
        SWITCH_RELAY(0, Peril.RELAY), RELAY_FAULT(0, Peril.RELAY),
        SLOW_FLUSHES(0, Peril.BLACKOUT), FLUSH_ROUND(0, Peril.BLACKOUT), SWITCH_FLUSHES(0, Peril.BLACKOUT),
        BLACKOUT(0, Peril.BLACKOUT),
        SNAPSHOT(0, Peril.NEW_DISK), ROLL_BACK(0, Peril.NEW_DISK),
        STALL(8, null, 3), WATCH(6, null, 3);

        final int weight;
        /** The peril that the step belongs to; null if it is of every day. */
        final Peril peril;
        /** The step is drawn only for clusters that start at this level or a higher one. */
        final int level;

        Kind(int weight, Peril peril) {
            this(weight, peril, 0);
        }

        Kind(int weight, Peril peril, int level) {
            this.level = level;
            this.weight = weight;
            this.peril = peril;
        }
    }
}
