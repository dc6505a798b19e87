// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Rule;
import io.rackspan.partition.acks.AckQuorum;
import io.rackspan.partition.acks.ElectableGate;
import io.rackspan.partition.isr.WatchedFollower.Phase;
import io.rackspan.partition.minimums.ElrGate;
import io.rackspan.partition.minimums.Leadership;
import io.rackspan.partition.minimums.RackGates;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

import scala.Tuple2;

/**
 * Early ISR removal on one partition. The leader proposes the ISR without a stalled follower if the remaining replicas
 * have the append that it lacks and meet both minimums. That is safe unless elections may be unclean, in which case
 * nobody is removed early. These rules concern availability:
 *
 * <ul>
 * <li>Only a follower with no progress and no receipts is stalled. A slow one slows the producers, as in Kafka.</li>
 * <li>The high watermark does not wait for a removed follower while it {@linkplain FollowerLag#isLagging lags}.</li>
 * <li>It rejoins as soon as it has reached the high watermark.</li>
 * <li>The high watermark does not wait for a replica outside the ISR that a throttle has stopped.</li>
 * <li>If the ISR becomes insufficient, but would suffice with the removed followers, writes wait instead of failing.
 *     They are acknowledged only by a sufficient ISR, as always.</li>
 * </ul>
 *
 * <p>The monitor is taken after the partition's lock. Appends and fetches take it only while a follower is removed.
 */
public final class EarlyRemovalGate {

    /**
     * The partition.
     *
     * @param isCaughtUp true for followers that replica.lag.time.max.ms would keep in the ISR
     * @param isAdding   true for replicas that a reassignment is adding
     * @param act        expands the ISR by {@link #returning}, shrinks it by {@link #stalled}, advances the high
     *                   watermark and checks waiting requests. It is called without any lock.
     */
    public record Host(IntPredicate isCaughtUp, IntPredicate isAdding, Runnable act) { }

    private static final WatchedFollower[] NOBODY = {};
    private static final Tuple2<Object, Errors> KEEP_WAITING = new Tuple2<>(false, Errors.NONE);

    private final RackGates racks;
    private final Leadership partition;
    private final AckQuorum quorum;
    private final ElectableGate electable;
    private final ElrGate elr;
    private final StallWatch watch;
    private final Time time;
    private final Host host;
    private final SlowFollowers slow;
    private final Runnable check = this::check;
    private final Predicate<WatchedFollower> isMemberOrRemoved = f -> isMember(f.id) || f.phase() == Phase.REMOVED;
    private final AtomicBoolean isWatched = new AtomicBoolean();

    /** Empty unless this broker leads and early removal applies. Replaced, never changed. */
    private volatile WatchedFollower[] followers = NOBODY;
    /** The leader epoch that the followers are timed in; null if this broker does not lead. */
    private Integer leaderEpoch;
    private boolean hasDeferredWrites = false;

    /** @param watch null in Kafka's own tests */
    public EarlyRemovalGate(RackGates racks, AckQuorum quorum, ElectableGate electable, ElrGate elr, StallWatch watch,
                            Time time, Host host) {
        this.racks = racks;
        this.partition = racks.partition();
        this.quorum = quorum;
        this.electable = electable;
        this.elr = elr;
        this.watch = watch;
        this.time = time;
        this.host = host;
        this.slow = new SlowFollowers(racks, time);
    }

    public SlowFollowers slowFollowers() {
        return slow;
    }

    /** Takes over the partition's state, the level, the minimums and the brokers' states, after any of them changed. */
    public void metadataChanged(int epoch) {
        if (watch != null && updateFollowers(epoch)) {
            wake();
        }
    }

    private synchronized boolean updateFollowers(int epoch) {
        UnifiedLog log = partition.log();
        boolean isNewEpoch = leaderEpoch == null || leaderEpoch != epoch;
        leaderEpoch = log == null ? null : epoch;
        // Followers that were removed before the setting was turned off are watched until they are back
        if (log == null || !racks.applies(Rule.EARLY_REMOVAL) || !watch.settings().isEnabled() && removedCount() == 0) {
            followers = NOBODY;
            return false;
        }
        updatePhases();
        List<WatchedFollower> updated = new ArrayList<>();
        for (int id : partition.replicas()) {
            if (id == quorum.leader()) {
                continue;
            }
            WatchedFollower known = find(id);
            WatchedFollower follower = known != null ? known : new WatchedFollower(id, watch, log.logEndOffset());
            follower.lag.setFlushed(racks.isFlushed());
            if (isNewEpoch) {
                follower.lag.restart();
                // A new leader cannot know which replicas its predecessor removed early
                if ((known == null || known.phase() == Phase.REMOVED) && isActive(id) && !isMember(id)) {
                    follower.expect(time.hiResClockMs());
                }
            }
            updated.add(follower);
        }
        followers = updated.toArray(NOBODY);
        return true;
    }

    /** This broker no longer leads. */
    public synchronized void forget() {
        followers = NOBODY;
        leaderEpoch = null;
    }

    public void appended() {
        if (followers.length > 0) {
            wake();
        }
    }

    /** @param hasAdvanced true if the follower has reported further records */
    public void fetched(int id, boolean hasAdvanced) {
        if (hasAdvanced && watch != null) {
            watch.contacts().peer(id).pace.advanced(watch.clockMs(), racks.isFlushed());
        }
        WatchedFollower follower = find(id);
        if (follower != null) {
            follower.lag.fetched(watch.clockMs());
            if (hasAdvanced && follower.resume() || follower.lag.isLagging()) {
                wake();
            }
        }
    }

    private void wake() {
        if (!isWatched.get() && isWatched.compareAndSet(false, true)) {
            watch.add(check);
        }
    }

    private void check() {
        isWatched.set(false);
        if (observe()) {
            host.act.run();
        }
    }

    /** Times the followers, asks for another round if necessary, and returns true if the partition has to act. */
    private synchronized boolean observe() {
        boolean isDue = hasDeferredWrites && !(isInsufficient() && sufficesWithRemoved(slow.awaited()));
        hasDeferredWrites &= !isDue;
        boolean needsRound = hasDeferredWrites;
        UnifiedLog log = partition.log();
        if (log != null) {
            updatePhases();
            for (WatchedFollower follower : followers) {
                boolean wasAwaited = follower.isWorthWaitingFor();
                needsRound |= observe(follower, log);
                needsRound |= follower.observeThrottle(mayBeThrottled(follower.id, log), end(follower.id));
                // The high watermark may have been waiting for it to rejoin
                isDue |= wasAwaited && !follower.isWorthWaitingFor() && !isMember(follower.id);
            }
            boolean hasProposal = !returning().isEmpty() || !stalled().isEmpty();
            needsRound |= hasProposal;
            isDue |= hasProposal && !partition.state().isInflight();
        }
        if (needsRound) {
            wake();
        }
        return isDue;
    }

    /** A leader cannot see whether a follower's quota is exceeded, so any throttle on the topic counts. */
    private boolean mayBeThrottled(int id, UnifiedLog log) {
        boolean hasThrottle = !log.config().leaderReplicationThrottledReplicas.isEmpty()
            || !log.config().followerReplicationThrottledReplicas.isEmpty();
        return hasThrottle && !isMember(id) && end(id) < log.logEndOffset();
    }

    /** Returns true if the follower needs another round. One that is removed and overdue is woken by its fetch. */
    private boolean observe(WatchedFollower follower, UnifiedLog log) {
        FollowerLag lag = follower.lag;
        boolean isMember = partition.state().maximalIsr().contains(follower.id);
        if (!isMember && follower.phase() == Phase.ORDINARY) {
            lag.clear(log.logEndOffset());
            return false;
        }
        long nowMs = watch.clockMs();
        long end = end(follower.id);
        boolean wasOverdue = lag.isOverdue();
        if (isMember) { // Outside the ISR, only reported records show whether it is catching up
            lag.observeReceipts();
        }
        lag.observe(end >= 0, isMember ? Math.max(end, log.highWatermark()) : end, log.logEndOffset(), nowMs);
        if (!wasOverdue && lag.isOverdue() && follower.phase() == Phase.REMOVED) {
            follower.lag.stalled(nowMs); // Otherwise a follower whose every fetch takes too long would never return
        }
        if (isMember && lag.isAwaited() && !lag.isReplicatedElsewhere()
                && isReplicated(lag.awaited(), isMemberOrRemoved)) {
            lag.markReplicatedElsewhere(nowMs);
        }
        if (isMember && lag.isStalled(nowMs)) {
            follower.pace.suspect(nowMs);
        }
        return lag.isAwaited() && (isMember || !lag.isOverdue());
    }

    /** The followers to remove from the ISR. Call it with the partition's write lock, and then {@link #proposed}. */
    public synchronized List<Integer> stalled() {
        List<Integer> stalled = List.of();
        for (WatchedFollower follower : followers) {
            if (follower.lag.isStalled(watch.clockMs()) && mayRemove(follower)) {
                stalled = with(stalled, follower.id);
            }
        }
        return stalled;
    }

    /**
     * A reassignment needs the replicas that it adds, and a hand-over needs the successor. If the other followers are
     * silent too, the leader's own links may have failed.
     */
    private boolean mayRemove(WatchedFollower follower) {
        int id = follower.id;
        long awaited = follower.lag.awaited();
        long nowMs = watch.clockMs();
        return isMember(id) && end(id) < awaited && follower.mayBeProposed() && racks.applies(Rule.EARLY_REMOVAL)
            && !elr.holds() && watch.settings().isEnabled() && !host.isAdding.test(id) && id != electable.successor()
            && !watch.mayElectUncleanly(partition.log())
            && isReplicated(awaited, other -> isMember(other.id) && other.pace.hasOutlasted(follower.pace, nowMs));
    }

    /** Call it when the partition's state has the pending shrink, before the write lock is released. */
    public synchronized void proposed(Collection<Integer> removed) {
        for (WatchedFollower follower : followers) {
            if (removed.contains(follower.id)) {
                follower.proposed(racks.activeEpoch(follower.id));
            }
        }
    }

    /** True if replicas that are not overdue themselves have everything below the offset and meet both minimums. */
    private boolean isReplicated(long offset, Predicate<WatchedFollower> counts) {
        List<Integer> holders = List.of();
        for (WatchedFollower follower : followers) {
            int id = follower.id;
            if (end(id) >= offset && !follower.lag.isOverdue() && isActive(id) && counts.test(follower)) {
                holders = with(holders, id);
            }
        }
        return !holders.isEmpty() && meetsDeclaredMinimums(with(holders, quorum.leader()));
    }

    /** Ignores a degrade, so that early removal never puts records in fewer racks than the topic promises. */
    private boolean meetsDeclaredMinimums(Collection<Integer> replicas) {
        UnifiedLog log = partition.log();
        return log != null && replicas.size() >= log.config().minInSyncReplicas
            && racks.brokerRacks().span(replicas) >= racks.required(racks.declaredRacks());
    }

    /** The removed followers that have caught up. Their next fetch may be half a second away. */
    public synchronized List<Integer> returning() {
        List<Integer> returning = List.of();
        UnifiedLog log = partition.log();
        for (WatchedFollower follower : followers) {
            if (follower.phase() == Phase.REMOVED && !follower.lag.isOverdue() && log != null
                    && end(follower.id) >= log.highWatermark()) {
                returning = with(returning, follower.id);
            }
        }
        return returning;
    }

    /** False if the high watermark must not wait for this follower, which is outside the ISR, to join it. */
    public boolean isWorthWaitingFor(int id) {
        WatchedFollower follower = find(id);
        return follower == null || follower.isWorthWaitingFor();
    }

    /** True if the follower is in the ISR, has fetched in this leader epoch and does not lag. Needs no lock. */
    public boolean keepsUp(int id) {
        WatchedFollower follower = find(id);
        return follower != null && isMember(id) && end(id) >= 0 && RelayFitness.keepsUp(follower, watch);
    }

    /** True if a write has to be appended although the ISR is insufficient. Call it with the partition's read lock. */
    public boolean defersRejection() {
        return followers.length > 0 && isInsufficient() && defer(List.of());
    }

    /** Returns the state of a waiting write, but lets it wait on for a follower that is likely to return. */
    @SuppressWarnings("unchecked") // T is Scala's Boolean, which Java sees as Object
    public <T> Tuple2<T, Errors> deferRejection(Tuple2<T, Errors> state) {
        Errors error = state._2();
        if (error != Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND && error != Errors.NOT_ENOUGH_RACKS_AFTER_APPEND
                || watch == null) {
            return state;
        }
        List<Integer> awaited = slow.awaited();
        boolean mayReturn = followers.length > 0 || !awaited.isEmpty();
        return mayReturn && defer(awaited) ? (Tuple2<T, Errors>) KEEP_WAITING : state;
    }

    private synchronized boolean defer(List<Integer> awaited) {
        if (!sufficesWithRemoved(awaited)) {
            return false;
        }
        hasDeferredWrites = true;
        wake();
        return true;
    }

    private boolean isInsufficient() {
        UnifiedLog log = partition.log();
        return log != null && (partition.state().isr().size() < partition.minReplicas(log) || racks.isUnder());
    }

    /** True if the ISR, the followers that were removed early and these others meet the minimums in force. */
    private boolean sufficesWithRemoved(List<Integer> others) {
        updatePhases();
        List<Integer> replicas = new ArrayList<>(partition.state().isr());
        others.stream().filter(id -> !replicas.contains(id)).forEach(replicas::add);
        for (WatchedFollower follower : followers) {
            int id = follower.id;
            if (!replicas.contains(id) && (follower.phase() == Phase.REMOVED && host.isCaughtUp.test(id)
                    || follower.isExpected(time.hiResClockMs()) && isActive(id))) {
                replicas.add(id);
            }
        }
        UnifiedLog log = partition.log();
        return log != null && replicas.size() >= partition.minReplicas(log)
            && racks.brokerRacks().span(replicas) >= racks.required(racks.minRacks());
    }

    /** The number of followers that are outside the ISR only because of early removal. */
    synchronized int removedCount() {
        updatePhases();
        return (int) Arrays.stream(followers).filter(follower -> follower.phase() == Phase.REMOVED).count();
    }

    private void updatePhases() {
        for (WatchedFollower follower : followers) {
            if (follower.phase() != Phase.ORDINARY) {
                follower.update(partition.state(), racks.activeEpoch(follower.id));
            }
        }
    }

    private WatchedFollower find(int id) {
        for (WatchedFollower follower : followers) {
            if (follower.id == id) {
                return follower;
            }
        }
        return null;
    }

    private boolean isMember(int id) {
        return partition.state().isr().contains(id);
    }

    private boolean isActive(int id) {
        return racks.activeEpoch(id) != RackGates.INACTIVE;
    }

    /** The log end that a follower has reported in this leader epoch, or -1. */
    private long end(int id) {
        return quorum.end(id);
    }

    /** Appends to a list that starts out as the shared empty one, so that the common case allocates nothing. */
    private static List<Integer> with(List<Integer> ids, int id) {
        List<Integer> result = ids.isEmpty() ? new ArrayList<>() : ids;
        result.add(id);
        return result;
    }
}
