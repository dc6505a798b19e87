// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.partition.PartitionState;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Rule;
import io.rackspan.metadata.BrokerRacks;
import io.rackspan.metadata.RackRules;
import io.rackspan.partition.minimums.Leadership;
import io.rackspan.partition.minimums.RackGates;
import io.rackspan.protocol.Electable;

import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/**
 * The {@link Electable} set of one partition as its leader goes by it: what it proposes, whose logs an acknowledgement with
 * acks=min.insync.replicas waits for, and when the high watermark waits.
 *
 * <p>While a set is proposed, acknowledgements wait for its members and for those of the committed one. Whoever joins has all that is acknowledged
 * then, and all from before this leader.
 *
 * <p>The fields fall into three groups. The <em>protocol state</em> changes only under the partition's write lock. The <em>demand</em> is a hint that
 * appends update under the read lock: a lost update keeps or drops a set a little later. The <em>caches</em> may be replaced by any thread. The package
 * documentation describes the locks.
 */
public final class ElectableGate {

    /** How long a set is kept after the last request that waited for it. */
    static final long IDLE_MS = 10_000;

    /** How often it is looked whether another set is better while nothing else changes. One that has to be replaced is looked for at each report. */
    private static final long CHECK_MS = 10;

    /** How long nothing is proposed after a refusal. */
    static final long RETRY_MS = 50;

    private record Assignment(List<Integer> replicas, List<Integer> removing) {

        private int preferred() {
            return replicas.isEmpty() ? 0 : replicas.get(0);
        }

        private List<Integer> staying() {
            return removing.isEmpty() ? replicas : replicas.stream().filter(replica -> !removing.contains(replica)).toList();
        }
    }

    /** Whose logs are waited for, and what that is based on. */
    private record Awaited(Electable committed, Electable proposed, int minReplicas, int minRacks, BrokerRacks racks, int successor, List<Integer> members) { }

    /** The state with which the committed set was looked at, and found to suffice, and when. */
    private record Checked(PartitionState state, long atMs) { }

    /** Whether the high watermark waits for a member, and what that is based on. */
    private record Held(PartitionState state, Electable committed, Electable proposed, int minRacks, BrokerRacks racks, boolean isHeld) { }

    /**
     * The result of looking at the committed set.
     *
     * @param next      the set to propose; null if there is none
     * @param mayStay   true if the committed set need not be replaced
     * @param handsOver true if the proposal asks for the election of the preferred replica
     */
    private record Decision(Electable next, boolean mayStay, boolean handsOver) {

        private static final Decision UNCHANGED = new Decision(null, false, false);
    }

    private final RackGates racks;
    private final Leadership partition;
    private final AckQuorum quorum;
    private final FollowerDelays delays = new FollowerDelays();
    private final ElectableWait wait;
    private final Runnable changed;
    private final LongSupplier clock;

    // Protocol state
    private final HandOver handOver = new HandOver();
    private volatile Electable committed = Electable.NONE;
    private volatile Electable proposed = null;
    private volatile Assignment assignment = new Assignment(List.of(), List.of());
    private volatile ProposalBackoff backoff = ProposalBackoff.NONE;
    private volatile long changedMs = 0;
    private volatile int pinnedRacks = 0;

    // Demand: whether a request has waited for a set, and when one last did
    private volatile boolean wasAwaited = false;
    private volatile long awaitedMs = 0;

    // Caches
    private volatile Awaited awaited = new Awaited(null, null, 0, 0, null, HandOver.NOBODY, List.of());
    private volatile Checked checked = null;
    private volatile Held held = new Held(null, null, null, 0, null, false);

    /** @param changed runs when the controller has accepted a set that was proposed here */
    public ElectableGate(RackGates racks, Leadership partition, AckQuorum quorum, LongSupplier clock, Runnable changed) {
        this.wait = new ElectableWait(quorum, clock);
        this.clock = clock;
        this.changed = changed;
        this.racks = racks;
        this.partition = partition;
        this.quorum = quorum;
    }

    /** True from the level on that has electable sets. */
    public boolean isInForce() {
        return Rule.ELECTABLE_SETS.isAvailable(racks.rules().level());
    }

    /** Takes over what the metadata has. */
    public void registered(Electable registered, int[] replicas, int[] removing) {
        assignment = new Assignment(Replicas.toList(replicas), Replicas.toList(removing));
        settled(registered);
    }

    /** Takes over the highest min.insync.racks that was lowered, which older records keep; 0 if none was. */
    public void pinned(int lowered) {
        pinnedRacks = lowered;
    }

    /** Takes over the controller's request to hand over to the preferred replica. Call it after {@link #registered}. */
    public void handOverRequested(int request) {
        int preferred = assignment.preferred();
        handOver.requested(request, preferred == quorum.leader() ? HandOver.NOBODY : preferred, clock.getAsLong());
    }

    /** True if the latest {@link #proposal} asks for the election of the preferred replica. */
    public boolean handsOver() {
        return handOver.isProposed();
    }

    /** The replica that this leader is trying to hand over to, or {@link HandOver#NOBODY}. */
    public int successor() {
        return handOver.successor();
    }

    /** True if the preferred replica has not caught up in time. Call {@link #endHandOver} then, and check the waiting requests. */
    public boolean isHandOverOverdue(long nowMs) {
        return handOver.isOverdue(nowMs);
    }

    public void endHandOver() {
        handOver.end();
    }

    /** The controller has answered with this set; null if the answer has none. */
    public void accepted(Electable answered) {
        // This broker still leads, so the controller has declined the election
        if (handOver.isProposed())
            handOver.end();
        settled(answered == null ? committed : answered);
    }

    private void settled(Electable now) {
        if (now.equals(proposed))
            changed.run();
        if (!now.equals(committed))
            committed = now;
        proposed = null;
        checked = null;
        backoff = backoff.withoutDelay();
    }

    /**
     * The controller has refused the proposal that was made at this partition epoch, and will accept no copy of it. One that was not even sent, as the
     * one before is unanswered, would be made again at each append and each report: that waits.
     */
    public void refused(int partitionEpoch, long nowMs) {
        proposed = null;
        backoff = new ProposalBackoff(partitionEpoch, RackRules.identity(racks.rules()), nowMs + RETRY_MS);
    }

    private boolean isRefused(int partitionEpoch) {
        return backoff.rejects(partitionEpoch, RackRules.identity(racks.rules()));
    }

    /** This broker leads no more, or begins to. */
    public void forget() {
        committed = Electable.NONE;
        proposed = null;
        backoff = ProposalBackoff.NONE;
        handOver.end();
        wasAwaited = false;
        checked = null;
        delays.clear();
    }

    /** The committed set. */
    public Electable committed() {
        return committed;
    }

    /** True if there is a set, or a request that may need one. False costs three volatile reads. */
    public boolean isActive() {
        return !committed.isEmpty() || wasAwaited || quorum.isAwaited() && isInForce();
    }

    /** The log ends here, for the choice of the fastest followers. Call it if {@link #isActive}, while the request that has appended is awaited. */
    public void appended(long end, long nowMs) {
        noteAwaited(nowMs);
        delays.appended(end, nowMs);
    }

    private void noteAwaited(long nowMs) {
        // A set that a new leader finds is kept for as long as after a request: its producers are about to follow
        if (quorum.isAwaited() || !committed.isEmpty() && !wasAwaited) {
            awaitedMs = nowMs;
            wasAwaited = true;
        }
    }

    /** A follower has reported its log end, for the same. */
    public void reported(int follower, long end, long nowMs) {
        delays.reported(follower, end, nowMs);
    }

    /**
     * True if the high watermark may not move, as a member of the committed or of the proposed set is not in the ISR that it waits for. It also waits
     * for the replacement of a set in too few racks, after a raise: recovery counts on the members to hold what acks=all acknowledges.
     */
    public boolean holdsHighWatermark(PartitionState state) {
        Electable now = committed;
        Electable going = proposed;
        if (now.isEmpty() && going == null)
            return false;
        Held known = held;
        int minRacks = racks.effectiveQuorumRacks(state);
        BrokerRacks where = minRacks > 1 ? racks.brokerRacks() : null;
        if (known.state != state || known.committed != now || known.proposed != going || known.minRacks != minRacks || known.racks != where) {
            known = new Held(state, now, going, minRacks, where, holds(now, state, minRacks) || going != null && holds(going, state, minRacks));
            held = known;
        }
        return known.isHeld;
    }

    private boolean holds(Electable set, PartitionState state, int minRacks) {
        return !set.isEmpty() && !(state.maximalIsr().containsAll(set.members()) && suffices(set.complete(), 1, minRacks));
    }

    /**
     * The replicas that have to hold a record before acks=min.insync.replicas is acknowledged, the same object while nothing changes; null if any
     * that suffice may, as at level 1, and empty if none suffice and only the high watermark answers.
     */
    List<Integer> awaited(int minReplicas, int minRacks) {
        Electable now = committed;
        Electable going = proposed;
        if (now.isEmpty() && going == null && (!isInForce() || minReplicas <= 1 && minRacks <= 1)) {
            wait.note(true);
            return null;
        }
        Awaited known = awaited;
        BrokerRacks where = minRacks > 1 ? racks.brokerRacks() : null;
        int successor = handOver.successor();
        if (known.committed != now || known.proposed != going || known.minReplicas != minReplicas || known.minRacks != minRacks || known.racks != where ||
            known.successor != successor) {
            known = new Awaited(now, going, minReplicas, minRacks, where, successor, members(now, going, minReplicas, minRacks, successor));
            awaited = known;
        }
        wait.note(going == null && !known.members.isEmpty());
        return known.members;
    }

    /** See {@link ElectableWait}; 0 if this broker does not lead. */
    long waitMs() {
        return partition.log() == null ? 0 : wait.ms();
    }

    private List<Integer> members(Electable now, Electable going, int minReplicas, int minRacks, int successor) {
        List<Integer> leading = now.complete();
        boolean suffices = leading.contains(quorum.leader()) && leading.size() >= minReplicas && (minRacks <= 1 || racks.brokerRacks().span(leading) >= minRacks);
        if (!suffices || going != null && going.isEmpty())
            return List.of();
        TreeSet<Integer> both = new TreeSet<>(now.members());
        if (going != null)
            both.addAll(going.members());
        if (successor != HandOver.NOBODY)
            both.add(successor);
        return List.copyOf(both);
    }

    /**
     * True if another set is to be proposed.
     *
     * @param answered what was acknowledged above the high watermark is below this: by acks=min.insync.replicas, or by a leader before
     */
    public boolean isChangeDue(int partitionEpoch, long answered, long nowMs) {
        PartitionState state = partition.state();
        Checked last = checked;
        if (last != null && last.state == state && nowMs >= last.atMs && nowMs < last.atMs + CHECK_MS)
            return false;
        if (!isActive() || isRefused(partitionEpoch) || proposed != null || backoff.isTooSoon(nowMs) || partition.log() == null)
            return false;
        Decision decision = decide(state.isr(), answered, nowMs);
        checked = decision.next != null || !decision.mayStay ? null : new Checked(state, nowMs);
        return decision.next != null;
    }

    /** The rules, the racks or the settings of the log may be others: the set is looked at once more. */
    public void metadataChanged() {
        checked = null;
    }

    /** The set to be proposed with an ISR; null if it stays. Propose what it returns: it is awaited from now on. */
    public Electable proposal(Collection<Integer> isr, int partitionEpoch, long answered, long nowMs) {
        Decision decision = !isActive() || isRefused(partitionEpoch) ? Decision.UNCHANGED : decide(isr, answered, nowMs);
        handOver.proposed(decision.handsOver);
        if (decision.next != null) {
            changedMs = nowMs;
            proposed = decision.next;
        }
        return decision.next;
    }

    private Decision decide(Collection<Integer> isr, long answered, long nowMs) {
        UnifiedLog log = partition.log();
        if (log == null || !isInForce()) {
            wasAwaited = false;
            return Decision.UNCHANGED;
        }
        int minReplicas = partition.minReplicas(log);
        int minRacks = racks.effectiveQuorumRacks(partition.state());
        noteAwaited(nowMs);
        boolean isNeeded = (minReplicas > 1 || minRacks > 1) && wasAwaited && nowMs - awaitedMs < IDLE_MS;
        if (!isNeeded && log.highWatermark() >= answered) {
            if (!committed.isEmpty())
                return new Decision(Electable.NONE, false, handOver.successor() != HandOver.NOBODY);
            wasAwaited = quorum.isAwaited();
            // What is not noted from here on must not count as time that a follower takes
            if (!wasAwaited)
                delays.clear();
            return Decision.UNCHANGED;
        }
        if (!isNeeded && committed.isEmpty())
            return Decision.UNCHANGED;
        long complete = Math.max(answered, log.highWatermark());
        ElectableChoice choice = choice(isr, complete, minReplicas, minRacks, nowMs);
        Electable best = choice.best(nowMs - changedMs);
        int successor = handOver.successor();
        if (successor == HandOver.NOBODY)
            return new Decision(best, choice.mayStay(), false);
        boolean mayJoin = isr.contains(successor) && (committed.mayLead(successor) || quorum.end(successor) >= complete);
        if (!mayJoin || best == null && !choice.mayStay())
            return new Decision(best, false, false);
        TreeSet<Integer> members = new TreeSet<>((best == null ? committed : best).members());
        members.add(successor);
        return new Decision(Electable.of(members), false, true);
    }

    /**
     * After min.insync.racks was lowered, the controller completes a reassignment only with a set in the former number of racks, because older
     * records may be in no other replica. Such a set is chosen as soon as one is possible.
     */
    private ElectableChoice choice(Collection<Integer> isr, long complete, int minReplicas, int minRacks, long nowMs) {
        Assignment now = assignment;
        IntFunction<ElectableChoice> spanning = span -> new ElectableChoice(quorum.leader(), committed, isr, now.preferred(), now.removing,
            follower -> quorum.end(follower) >= complete, set -> suffices(set, minReplicas, span), Math.max(minReplicas, span),
            follower -> delays.delayMs(follower, nowMs));
        int promised = now.removing.isEmpty() ? 0 : Math.max(pinnedRacks, racks.declaredRacks());
        if (promised > minRacks) {
            int reachable = racks.brokerRacks().span(now.staying().stream().filter(isr::contains).toList());
            ElectableChoice wider = spanning.apply(Math.max(minRacks, Math.min(promised, reachable)));
            if (wider.mayStay() || wider.best(0) != null)
                return wider;
        }
        return spanning.apply(minRacks);
    }

    /** True if a set is large enough. One within what a reassignment leaves need not be in more racks, or larger, than that is. */
    private boolean suffices(Collection<Integer> set, int minReplicas, int minRacks) {
        Assignment now = assignment;
        int replicas = minReplicas;
        int span = minRacks;
        if (!now.removing.isEmpty() && now.staying().containsAll(set)) {
            replicas = Math.min(replicas, now.staying().size());
            span = Math.min(span, racks.brokerRacks().span(now.staying()));
        }
        return set.size() >= replicas && (span <= 1 || racks.brokerRacks().span(set) >= span);
    }
}
