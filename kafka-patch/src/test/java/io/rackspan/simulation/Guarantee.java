// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;

import io.rackspan.common.Degrade;
import io.rackspan.metadata.BrokerRacks;
import io.rackspan.protocol.Electable;
import io.rackspan.protocol.Ledger;
import io.rackspan.simulation.FaultBudget.Terms;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What a cluster promises about one partition, checked after each step; written anew, with nothing of the code that is simulated but the count of racks. */
final class Guarantee {

    /** An acknowledgement of a leader in this epoch. */
    record Acknowledged(long offset, int record, int leaderEpoch) { }

    /** A record that was acknowledged in fewer racks than promised before a degrade; an election may take it unless it is kept. */
    private record Degraded(long offset, int record, boolean isKept) {

        private boolean isIn(Ledger.Range range) {
            return range.from() <= offset && (range.to() == Ledger.Range.OPEN || offset < range.to());
        }
    }

    final Deletions deletions;

    private final World world;
    private final ReplicaSet set;
    private final List<Acknowledged> acknowledged = new ArrayList<>();
    private final List<Degraded> degraded = new ArrayList<>();
    private final List<BitSet> holders = new ArrayList<>();
    /** The rack of each holder of a record when it stored it, by broker. */
    private final List<Set<String>> storedIn = new ArrayList<>();
    private final BitSet isAcknowledged = new BitSet();
    /** Records that a high watermark passed without a degrade, with as many racks as were required then. */
    private final BitSet isCommitted = new BitSet();
    private final Map<String, Degrade> degrades = new HashMap<>();
    private final long[] mark;
    private final long[] markEpoch;
    private final int[] markProcess;
    private final Terms[] markTerms;
    /** The cluster that racks were counted in last, and its racks. */
    private ClusterImage cluster;
    private BrokerRacks racks;
    /** The state of the partition in which copies were counted last. */
    private PartitionRegistration checked;
    private int checkedPromises;

    Guarantee(World world, ReplicaSet set) {
        this.world = world;
        this.set = set;
        this.deletions = new Deletions(world, set);
        int brokers = world.setup.brokers();
        markTerms = new Terms[brokers + 1];
        mark = new long[brokers + 1];
        markEpoch = new long[brokers + 1];
        markProcess = new int[brokers + 1];
    }

    private void violated(Violation.Kind kind, String text) {
        world.violated(kind, set.name + ": " + text);
    }

    /** The acknowledgements so far. */
    List<Acknowledged> acknowledged() {
        return List.copyOf(acknowledged);
    }

    /** Notes who has which records. */
    void holds(HostedReplica replica) {
        Broker broker = replica.broker;
        for (Disk.Entry entry : replica.disk.entries) {
            if (!entry.exists())
                continue;
            while (holders.size() <= entry.record()) {
                holders.add(new BitSet());
                storedIn.add(new HashSet<>());
            }
            holders.get(entry.record()).set(broker.id);
            storedIn.get(entry.record()).add(label(broker));
        }
    }

    /** A follower cannot fetch a committed record that was deleted on purpose. It counts once its log has passed it. */
    private void countReplicasPastDeleted(Writes.Waiting request) {
        if (!set.promises.isDeleted(request.record())) {
            return;
        }
        for (HostedReplica replica : set.hosted) {
            List<Disk.Entry> entries = replica.disk.entries;
            if (request.offset() < entries.size() && !entries.get((int) request.offset()).exists()) {
                holders.get(request.record()).set(replica.id);
                storedIn.get(request.record()).add(label(replica.broker));
            }
        }
    }

    private static String label(Broker broker) {
        return broker.rack == null ? BrokerRacks.UNNAMED : broker.rack;
    }

    /** The racks in which brokers stored a record, and those that they are in now: one that moves takes its disk along. */
    private Set<String> racksOf(int record) {
        Set<String> places = new HashSet<>(storedIn.get(record));
        holders.get(record).stream().forEach(id -> places.add(label(world.broker(id))));
        return places;
    }

    private int span(HostedReplica leader, Collection<Integer> brokers) {
        ClusterImage now = leader.broker.cache().currentImage().cluster();
        if (now != cluster) {
            cluster = now;
            racks = BrokerRacks.EMPTY.updated(now);
        }
        return racks.span(brokers);
    }

    /** The racks required, without a degrade whose time is over; the smaller number while the metadata that changes it is being published. */
    private int racks(HostedReplica leader) {
        Degrade degrade = degrade(leader.broker.image());
        if (degrade != null && !leader.broker.isHalf() && world.time.milliseconds() >= degrade.until().toEpochMilli())
            return promisedRacks(leader);
        int racks = leader.broker.settings().minRacks();
        return leader.broker.isHalf() ? Math.min(racks, Settings.of(leader.broker.image()).minRacks()) : racks;
    }

    private int required(HostedReplica leader) {
        return Math.min(leader.broker.settings().minReplicas(), leader.partition().assignmentState().replicationFactor());
    }

    /** The terms under which a leader commits now. */
    private Terms terms(HostedReplica leader) {
        int racks = racks(leader);
        return new Terms(required(leader), racks == 1 ? 1 : Math.min(racks, span(leader, leader.original())),
            world.controller.level() > 0 && Settings.level(leader.broker.image()) > 0);
    }

    /** True if these replicas meet the minimums that are in force for a leader. */
    boolean suffices(HostedReplica leader, Collection<Integer> replicas) {
        return replicas.size() >= required(leader) && span(leader, replicas) >= racks(leader);
    }

    /** A write was appended. */
    void appended(HostedReplica leader, int acks) {
        if (acks == 1)
            return;
        Collection<Integer> isr = leader.partition().partitionState().isr();
        Settings settings = leader.broker.settings();
        if (!suffices(leader, isr) && !suffices(leader, leader.removals.withAwaited()))
            violated(Violation.Kind.APPENDED_UNDER_MINIMUM, "broker " + leader.id + " appended with ISR " + isr + " and " + settings);
    }

    /** A client got the answer that its record is safe. */
    void acknowledged(HostedReplica leader, Writes.Waiting request) {
        Settings settings = leader.broker.settings();
        Collection<Integer> isr = leader.partition().partitionState().isr();
        countReplicasPastDeleted(request);
        List<Integer> held = holders.get(request.record()).stream().boxed().toList();
        Collection<Integer> counted = request.acks() == Writes.QUORUM ? isr : leader.partition().partitionState().maximalIsr();
        if (counted.size() < required(leader) || span(leader, isr) < racks(leader))
            violated(Violation.Kind.ACKNOWLEDGED_UNDER_MINIMUM, "broker " + leader.id + " acknowledged record " + request.record() +
                " with ISR " + isr + " and " + settings);
        Set<String> places = racksOf(request.record());
        if (held.size() < required(leader) || Math.min(span(leader, held), places.size()) < racks(leader))
            violated(Violation.Kind.ACKNOWLEDGED_UNDER_MINIMUM, "broker " + leader.id + " acknowledged record " + request.record() +
                ", which only " + held + " ever had, in racks " + places + ", with " + settings);
        isAcknowledged.set(request.record());
        acknowledged.add(new Acknowledged(request.offset(), request.record(), leader.partition().getLeaderEpoch()));
        boolean isKept = request.acks() == Writes.ALL || keepsQuorum(leader);
        // What was replicated in all racks that the replicas are in before a degrade is in no range of it, nor what was committed before
        if (span(leader, held) < Math.min(promisedRacks(leader), span(leader, leader.original())) && !isCommitted.get(request.record()))
            degraded.add(new Degraded(request.offset(), request.record(), isKept));
        if (isKept)
            set.promises.acknowledged(leader, request.record(), terms(leader));
    }

    /** True if acks=min.insync.replicas promises no less than acks=all: from level 2 on, unless one replica is enough. */
    private boolean keepsQuorum(HostedReplica leader) {
        return Settings.level(leader.broker.cache().currentImage()) >= 2 && (required(leader) > 1 || racks(leader) > 1);
    }

    /** True if a client got the answer that this record is safe. */
    boolean isAcknowledged(int record) {
        return isAcknowledged.get(record);
    }

    /** The racks promised without the degrade that is in force; the smaller number while the metadata that changes it is being published. */
    private int promisedRacks(HostedReplica leader) {
        return Math.min(promisedRacks(leader.broker.image()), promisedRacks(leader.broker.cache().currentImage()));
    }

    private Degrade degrade(MetadataImage image) {
        String text = image.configs().configMapForResource(Settings.TOPIC).get(Degrade.NAME);
        return text == null ? null : degrades.computeIfAbsent(text, Degrade::of);
    }

    int promisedRacks(MetadataImage image) {
        Degrade degrade = degrade(image);
        if (degrade == null)
            return Settings.of(image).minRacks();
        return degrade.from().isEmpty() ? Settings.clusterDefault(image) : Integer.parseInt(degrade.from());
    }

    /** At level 0 records have the promise of stock Kafka, whose elections maintain no ledger. */
    void levelLowered() {
        set.promises.levelLowered();
        degraded.clear();
    }

    private void checkLedger() {
        for (Degraded one : degraded)
            if (set.registration().ledger.ranges().stream().noneMatch(one::isIn))
                violated(Violation.Kind.NOT_IN_LEDGER, "record " + one.record + " at offset " + one.offset + ", ledger " + set.registration().ledger);
    }

    /**
     * Without a degrade, and with all records in all racks, no range is open, and each has reached its racks. One that ends beyond the log reaches them
     * when the log is as long: what it was made for was not acknowledged, or is lost by an election that may lose it.
     */
    void checkSettledLedger() {
        Ledger ledger = set.registration().ledger;
        long end = set.leader().partition().memory().highWatermark();
        if (world.degradedFrom() == null && ledger.ranges().stream().anyMatch(range -> range.isOpen() ||
            !range.isReached() && !range.isTruncated() && range.to() <= end && range.promised() <= places()))
            violated(Violation.Kind.LEDGER_UNSETTLED, ledger + ", " + world.state());
    }

    private int places() {
        return (int) set.replicas().stream().map(id -> world.broker(id).rack).distinct().count();
    }

    /** A consumer reads all that a broker lets it. */
    void consume(HostedReplica leader) {
        set.promises.read(leader, leader.partition().memory().highWatermark());
    }

    /** Checks all that can be checked at any time. */
    void check() {
        for (HostedReplica replica : set.hosted)
            if (replica.leads()) {
                checkHighWatermark(replica);
                checkWaiting(replica);
                if (replica.isCurrentLeader())
                    checkComplete(replica);
            } else if (!replica.writes.waiting().isEmpty())
                violated(Violation.Kind.NOT_ANSWERED, "broker " + replica.id + " leads no more and has " + replica.writes.waiting());
        if (checked != set.registration() || checkedPromises != set.promises.made()) {
            checkedPromises = set.promises.made();
            checked = set.registration();
            set.promises.checkCopies();
        }
        checkLedger();
        checkElectable(set.registration().electable);
    }

    /** Members of the electable set have all that is promised, but for those that are marked. Below level 2 there is no set. */
    private void checkElectable(Electable electable) {
        if (!electable.isEmpty() && world.controller.level() < 2)
            violated(Violation.Kind.NOT_ELECTABLE, "the electable set is " + electable + " at level " + world.controller.level());
        for (int id : electable.members()) {
            HostedReplica member = set.on(id);
            if (electable.mayLead(id) && member.broker.isRegistered() && member.partition() != null)
                set.promises.checkMember(member);
        }
    }

    private void checkComplete(HostedReplica leader) {
        set.promises.checkLeader(leader);
        deletions.check(leader);
        // Below level 2 an election may take what was acknowledged with acks=min.insync.replicas; the new leader knows of none of it
        degraded.removeIf(one -> !one.isKept && !leader.disk.has(one.offset, one.record));
        Ledger ledger = set.registration().ledger;
        for (Degraded one : degraded)
            if (!leader.keeps(one.offset, one.record) &&
                    ledger.ranges().stream().noneMatch(range -> one.isIn(range) && (range.isTruncated() || range.isReached())))
                violated(Violation.Kind.NOT_MARKED_TRUNCATED, "record " + one.record + " at offset " + one.offset + " is lost, ledger " + ledger);
    }

    private void checkHighWatermark(HostedReplica leader) {
        int id = leader.id;
        long now = leader.partition().memory().highWatermark();
        Terms terms = terms(leader);
        if (markProcess[id] == leader.broker.process() && markEpoch[id] == leader.partition().getLeaderEpoch()) {
            if (now < mark[id])
                violated(Violation.Kind.HIGH_WATERMARK_FELL, "on leader " + id + " from " + mark[id] + " to " + now);
            // The minimums may have changed in the same step
            set.promises.committed(leader, mark[id], now, terms.min(markTerms[id]));
            if (degrade(leader.broker.image()) == null && degrade(leader.broker.cache().currentImage()) == null)
                for (long offset = mark[id]; offset < now; offset++)
                    if (leader.disk.entries.get((int) offset).exists())
                        isCommitted.set(leader.disk.entries.get((int) offset).record());
        }
        markProcess[id] = leader.broker.process();
        markEpoch[id] = leader.partition().getLeaderEpoch();
        mark[id] = now;
        markTerms[id] = terms;
    }

    /** Nobody waits for what is there, or for what will not come. */
    private void checkWaiting(HostedReplica leader) {
        if (leader.writes.waiting().isEmpty() || leader.broker.isHalf())
            return;
        Collection<Integer> isr = leader.partition().partitionState().isr();
        if (leader.broker.hasAllMetadata() && set.registration().leader == leader.id)
            for (int id : isr)
                if (world.controller.registration(id).fenced())
                    violated(Violation.Kind.NOT_ANSWERED, leader.writes.waiting() + " on broker " + leader.id + " wait for broker " + id +
                        ", whose session has expired");
        if (leader.removals.mayDeferWrites())
            return;
        // The end of a degrade by the leader's clock is no event that wakes a request
        boolean fewRacks = span(leader, isr) < leader.broker.settings().minRacks();
        for (Writes.Waiting request : leader.writes.waiting())
            if (fewRacks || leader.partition().memory().highWatermark() > request.offset())
                violated(Violation.Kind.NOT_ANSWERED, "record " + request.record() + " at offset " + request.offset() + " on broker " + leader.id +
                    ", high watermark " + leader.partition().memory().highWatermark() + ", ISR " + isr + ", " + leader.broker.settings());
    }
}
