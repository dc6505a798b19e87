// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.utils.Time;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Looks for the leader of a second quorum among the bootstrap servers that are not voters. Controllers that were each
 * rebuilt or formatted as the only voter never contact each other. They often start together, so a new leader searches
 * more often at first.
 */
final class RivalSearch {

    static final long FIRST_PAUSE_MS = 2_000;

    private static final Logger LOG = LoggerFactory.getLogger(RivalSearch.class);

    private final Time time;
    private final Function<Collection<InetSocketAddress>, CompletableFuture<Survey>> surveyor;
    private CompletableFuture<Survey> pending;
    private long pauseMs;
    private long endedMs;
    private volatile List<String> found = List.of();

    RivalSearch(Time time, Function<Collection<InetSocketAddress>, CompletableFuture<Survey>> surveyor) {
        this.time = time;
        this.surveyor = surveyor;
    }

    /** One sentence for each other leader. Any thread may call this. */
    List<String> found() {
        return found;
    }

    /** Starts a search that is due, or takes its result. It does not block. */
    void update(Collection<InetSocketAddress> others, Collection<Integer> voters) {
        if (others.isEmpty()) {
            reset();
        } else if (pending == null && (pauseMs == 0 || time.hiResClockMs() - endedMs >= pauseMs)) {
            pending = surveyor.apply(others);
        }
        if (pending != null && pending.isDone()) {
            List<String> rivals = pending.join().rivalsOf(voters);
            rivals.stream().filter(rival -> !found.contains(rival))
                .forEach(rival -> LOG.error("{} Follow {}.", rival, RescueMarks.TWO_QUORUMS));
            pauseMs = rivals.isEmpty() && found.isEmpty() && pauseMs > 0
                ? Math.min(2 * pauseMs, AddressFaults.RECHECK_MS) : FIRST_PAUSE_MS;
            found = rivals;
            pending = null;
            endedMs = time.hiResClockMs();
        }
    }

    /** Forgets everything, because this controller does not lead. */
    void reset() {
        pending = null;
        pauseMs = 0;
        found = List.of();
    }
}
