// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

/** The thresholds from which a node suspects that another has failed. Intervals of polls and logs are not here. */
public final class FailoverTimes {
    /** A longer round of early removal is a pause of the leader. */
    public static final long PAUSE_MS = 2L * EarlyRemovalConfigs.CHECK_INTERVAL_MS;
    /** The time between the heartbeats of a broker that reports its contacts. */
    public static final long HEARTBEAT_MS = 250;
    /** The controller hears a broker whose last heartbeat is not older. */
    public static final long HEARD_MS = 2 * HEARTBEAT_MS;
    /** The default wait of an idle fetch. Brokers deduct a longer one from the silence that they report. */
    public static final long FETCH_WAIT_MS = FailoverConfigs.MIN_TIMEOUT_MS / 2;
    /** A heartbeat or an idle fetch is late, but nobody can have been fenced yet. */
    public static final long OVERDUE_MS = FETCH_WAIT_MS + HEARTBEAT_MS;
    /** A follower that has not fetched for longer has stopped. */
    public static final long STOPPED_MS = 4 * FETCH_WAIT_MS;
    /** librdkafka asks for metadata once a second, and discards a new leader unless the old one is still listed. */
    public static final long LISTED_MS = 1000 + HEARTBEAT_MS;
    /** A broker with a hung disk must first learn from a heartbeat that it has to close its connections. */
    public static final long HUNG_LISTED_MS = OVERDUE_MS + LISTED_MS;
    /** Kafka's default session. The election of a controller takes less. */
    public static final long SESSION_MS = 9000;
    /** How long a leader that may only be busy can leave fetches unanswered. */
    public static final long BUSY_LIMIT_MS = 10_000;
    /** How long a follower avoids a relay after one failure. Further failures double it. */
    public static final long RELAY_PAUSE_MS = 250;
    public static final long RELAY_MAX_PAUSE_MS = 10_000;
    /** A relay that works this long after a pause has its failures forgotten. */
    public static final long RELAY_CALM_MS = 2_000;
    /** A relay that lacks the same batch for this long may be unable to append it, which the leader does not see. */
    public static final long RELAY_STUCK_MS = BUSY_LIMIT_MS / 2;

    private FailoverTimes() { }

    /** The time between the receipts of a follower that waits for a relay, given replica.early.removal.lag.ms. */
    public static long relayReceiptMs(long lagMs) {
        return Math.min(lagMs, FailoverConfigs.MIN_TIMEOUT_MS) / 5;
    }

    /** How long a relay may lack records before the leader is asked again. */
    public static long relayWaitMs(long lagMs) {
        return 2 * relayReceiptMs(lagMs);
    }

    /** The silence of a relay from which a follower turns to the leader. It precedes early removal. */
    public static long relaySilentMs(long lagMs) {
        return 4 * relayReceiptMs(lagMs);
    }

    /** The silence of a whole rack that an overload does not explain. */
    public static long rackSilentMs(FailoverSettings settings) {
        return 3L * settings.timeoutMs() / 2;
    }

    /** The silence between two running brokers from which their link counts as cut. */
    public static long cutMs(FailoverSettings settings) {
        return 2L * settings.timeoutMs();
    }

    /** The stall of a flush from which its broker is fenced, if flushes were prompt before and are so elsewhere. */
    public static long hungFlushMs(FailoverSettings settings) {
        return 5L * settings.timeoutMs() / 4;
    }

    /** The stall of a disk from which its broker is fenced. */
    public static long hungMs(FailoverSettings settings) {
        return 5L * settings.timeoutMs();
    }
}
