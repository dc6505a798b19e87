// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.Time;

import io.rackspan.flush.PendingFlushes.Flush;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Holds the fetches of one fetcher thread, in order, until the log ends that they report are durable. To the leader
 * that is a longer link, so the ISR, the ELR and the electable set need no rule of their own.
 *
 * <p>A directory whose flush has failed or is overdue is <em>set aside</em>. The held fetches are dropped, and the next
 * ones leave out its partitions until that flush has succeeded.
 */
public final class HeldFetches {

    /** Setting a directory aside sooner would delay its early removal, as progress elsewhere excuses a follower. */
    static final long OVERDUE_MS = 1000;

    /** The held fetches will never be sent. The fetcher has to report all of its positions again. */
    public static final class Dropped extends KafkaException {
        private static final long serialVersionUID = 1L;

        private Dropped(Set<String> directories) {
            super("Fetching without the partitions in " + directories + ", where a flush is overdue or has failed.");
        }
    }

    private record Held(Runnable send, List<Flush> flushes, long sinceMs) { }

    private final Runnable wakeUp;
    private final Time time;
    private final Deque<Held> held = new ArrayDeque<>();
    private final Map<String, Flush> setAside = new HashMap<>();
    /** The directories of the fetcher's partitions at the last review. */
    private final Set<String> directories = new HashSet<>();
    private int reviewedCount;
    private List<Flush> reported = new ArrayList<>();
    /** Null where fetches are never held. */
    private PendingFlushes flushes;

    /** @param wakeUp ends the fetcher's current or next poll. It runs on a flusher's thread. */
    public HeldFetches(Runnable wakeUp, Time time) {
        this.wakeUp = wakeUp;
        this.time = time;
    }

    /** Call it before the fetcher thread starts. */
    public void waitFor(PendingFlushes source) {
        flushes = source;
    }

    /** Notes which directories the fetcher writes to, if a review is due or the number of its partitions changes. */
    public void review(Set<TopicPartition> partitions, boolean isDue) {
        if (flushes != null && flushes.isOn() && (isDue || partitions.size() != reviewedCount)) {
            reviewedCount = partitions.size();
            directories.clear();
            partitions.forEach(partition -> directories.add(flushes.directory(partition)));
            directories.remove(null);
        }
    }

    /** The partitions that are not set aside, in their order. */
    public <T> Map<TopicPartition, T> fetchable(Map<TopicPartition, T> partitions) {
        if (setAside.isEmpty()) {
            return partitions;
        }
        setAside.values().removeIf(Flush::isDurable);
        Map<TopicPartition, T> others = new LinkedHashMap<>(partitions);
        others.keySet().removeIf(partition -> setAside.containsKey(flushes.directory(partition)));
        if (others.size() == partitions.size()) { // The partitions of a failed directory have left the fetcher.
            setAside.values().removeIf(Flush::hasFailed);
        }
        return others;
    }

    /** The next fetch reports these positions. Those that the leader already knows need not be among them. */
    public void report(Map<TopicPartition, FetchRequest.PartitionData> positions) {
        if (flushes == null || !flushes.isOn()) {
            return;
        }
        for (Map.Entry<TopicPartition, FetchRequest.PartitionData> position : positions.entrySet()) {
            Flush flush = flushes.before(position.getKey(), position.getValue().fetchOffset);
            if (flush != null && !reported.contains(flush)) {
                reported.add(flush);
            }
        }
    }

    /** True if the next fetch has to be passed to {@link #hold}. */
    public boolean holdsNext() {
        reported.removeIf(Flush::isDurable);
        return !reported.isEmpty() || isHolding();
    }

    /** Keeps the next fetch, which {@link #release} sends by running the argument. */
    public void hold(Runnable send) {
        held.add(new Held(send, reported, time.hiResClockMs()));
        reported.forEach(flush -> flush.round().whenComplete((unused, error) -> wakeUp.run()));
        reported = new ArrayList<>();
    }

    public boolean isHolding() {
        return !held.isEmpty();
    }

    /** The number of held fetches. */
    public int size() {
        return held.size();
    }

    /** Sends the fetches that may leave. Returns true if there was one. */
    public boolean release() {
        boolean hasSent = false;
        while (isHolding()) {
            held.peek().flushes.removeIf(Flush::isDurable);
            if (!held.peek().flushes.isEmpty()) {
                break;
            }
            held.remove().send.run();
            hasSent = true;
        }
        return hasSent;
    }

    /** Throws {@link Dropped} if the oldest fetch can never leave, or keeps other directories waiting for too long. */
    public void check() {
        Held first = held.peek();
        if (first == null) {
            return;
        }
        Map<String, Flush> late = new HashMap<>();
        if (time.hiResClockMs() - first.sinceMs >= OVERDUE_MS) {
            first.flushes.stream().filter(flush -> !flush.isDurable())
                .forEach(flush -> late.put(flush.directory(), flush));
            if (directories.stream().allMatch(each -> late.containsKey(each) || setAside.containsKey(each))) {
                late.clear();
            }
        }
        for (Flush flush : first.flushes) {
            if (flush.hasFailed()) {
                late.put(flush.directory(), flush);
            }
        }
        if (!late.isEmpty()) {
            setAside.putAll(late);
            drop();
            throw new Dropped(late.keySet());
        }
    }

    /** Forgets the held fetches, because their stream or session has ended. */
    public void drop() {
        held.clear();
    }
}
