// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.minimums;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotEnoughRacksException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.server.partition.PartitionState;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.Degrade;
import io.rackspan.common.Rule;
import io.rackspan.metadata.BrokerRacks;
import io.rackspan.metadata.EligibleSpan;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.metadata.RackRules;

import java.util.Collection;
import java.util.List;
import java.util.Map;

/** The gates of min.insync.racks on one partition of this broker: {@link RackSpan} with the state that it is asked about. */
public final class RackGates {

    public static final long INACTIVE = -1;
    private static final int FIRST_FETCH_WITH_EPOCH = 15;
    private static final String UNDER = "UnderMinRackIsr";
    private static final String AT = "AtMinRackIsr";
    private static final String COUNT = "IsrRackCount";

    private final String topic;
    private final MetadataCache metadata;
    private final Leadership partition;
    private final RackSpan span;
    private final LedgerGate ledger;
    private final Time time;

    /** The declared min.insync.racks, and the identity of the rules that it is from. Each append and each fetch asks. */
    private record Declared(Object rules, int racks) { }

    private volatile Declared declared = new Declared(null, 1);

    /** The replicas without those that a reassignment is adding. */
    private volatile List<Integer> original = List.of();

    public RackGates(TopicPartition topicPartition, MetadataCache metadata, Leadership partition) {
        this(topicPartition, metadata, partition, Time.SYSTEM);
    }

    /** @param time the clock by which a degrade ends */
    public RackGates(TopicPartition topicPartition, MetadataCache metadata, Leadership partition, Time time) {
        this.time = time;
        this.topic = topicPartition.topic();
        this.metadata = metadata;
        this.partition = partition;
        this.span = new RackSpan(topicPartition, metadata::brokerRacks);
        this.ledger = new LedgerGate(metadata, partition, this);
    }

    /** Adds the gauges of the partition; returns this. */
    public RackGates withGauges(KafkaMetricsGroup group, Map<String, String> tags) {
        group.newGauge(UNDER, () -> isUnder() ? 1 : 0, tags);
        group.newGauge(AT, () -> isAt() ? 1 : 0, tags);
        // Followers have no value: a minimum over brokers would be theirs.
        group.newGauge(COUNT, () -> partition.log() == null ? null : span.span(partition.state().isr()), tags);
        return this;
    }

    /** Removes them. */
    public static void removeGauges(KafkaMetricsGroup group, Map<String, String> tags) {
        List.of(UNDER, AT, COUNT).forEach(name -> group.removeMetric(name, tags));
    }

    /** The state that they are asked about. */
    public Leadership partition() {
        return partition;
    }

    /** The gates themselves, for those that ask with a state of their own. */
    public RackSpan span() {
        return span;
    }

    /** What is acknowledged in fewer racks than promised while min.insync.racks is lowered for a time. */
    public LedgerGate ledger() {
        return ledger;
    }

    public RackRules rules() {
        return RackRules.of(metadata);
    }

    public boolean applies(Rule rule) {
        return rules().applies(rule, topic);
    }

    /** True if the topic's records are flushed before they are confirmed. */
    public boolean isFlushed() {
        return rules().isFlushed(topic);
    }

    /** The racks of brokers now. */
    public BrokerRacks brokerRacks() {
        return metadata.brokerRacks();
    }

    /** The epoch of a broker that may be in an ISR; {@link #INACTIVE} if it is fenced or shutting down. */
    public long activeEpoch(int broker) {
        return metadata.isBrokerShuttingDown(broker) ? INACTIVE : metadata.getAliveBrokerEpoch(broker).orElse(INACTIVE);
    }

    /** The racks that acks=min.insync.replicas waits for, and no more than the replicas are in without those that a reassignment is adding. */
    public int effectiveQuorumRacks(PartitionState state) {
        int asked = ledger.quorumRacks(state);
        return asked > 1 ? Math.min(asked, span.assignmentSpan(original)) : asked;
    }

    /** The min.insync.racks in force. A degrade ends on time by this broker's clock, also while the controllers cannot record its end. */
    public int minRacks() {
        RackRules rules = rules();
        return minRacksUnder(rules, rules.degrade(topic, time));
    }

    private int minRacksUnder(RackRules rules, Degrade inForce) {
        return inForce == null ? declaredRacks(rules) : rules.minRacksUnder(inForce, topic);
    }

    /** The min.insync.racks of the topic, ignoring a degrade. */
    public int declaredRacks() {
        return declaredRacks(rules());
    }

    private int declaredRacks(RackRules rules) {
        Declared known = declared;
        if (known.rules != RackRules.identity(rules)) {
            known = new Declared(RackRules.identity(rules), rules.declaredRacks(topic));
            declared = known;
        }
        return known.racks;
    }

    /** The min.insync.replicas in force, given the configured value. A degrade lowers it until it ends by this broker's clock. */
    public int minReplicas(int configured) {
        Degrade degrade = degrade();
        return degrade == null ? configured : degrade.minReplicas(configured);
    }

    /** The degrade that is in force; null if there is none. */
    Degrade degrade() {
        return rules().degrade(topic, time);
    }

    /** Notes a new assignment, which {@link Leadership#replicas} has already. Call it with the partition's write lock. */
    public void assigned(Collection<Integer> adding) {
        original = EligibleSpan.original(partition.replicas(), adding);
    }

    /**
     * Notes an ISR that the controller has agreed to. If it holds all replicas that a reassignment was adding, that may have ended with it, and the
     * controller requires their racks from then on: the metadata that says so may be late. Call it with the partition's write lock.
     */
    public void agreed(Collection<Integer> isr) {
        List<Integer> all = partition.replicas();
        if (original.size() < all.size() && all.stream().allMatch(replica -> original.contains(replica) || isr.contains(replica)))
            original = all;
    }

    /**
     * True if a fetch of a follower counts: not before this broker knows the registration that it was made under. Until then the
     * rack known here may be the one before, and what a broker that is not registered yet, of epoch -1, holds may be gone unnoticed.
     */
    public boolean isKnown(int follower, long brokerEpoch) {
        if (metadata.rackRules() == null) { // A mock in Kafka's tests
            return true;
        }
        return brokerEpoch >= 0 ? brokerEpoch <= metadata.registeredEpoch(follower)
            : metadata.metadataVersion().fetchRequestVersion() < FIRST_FETCH_WITH_EPOCH;
    }

    /** True if this broker leads and the in-sync replicas are in too few racks; never with the default 1. */
    public boolean isUnder() {
        // Checks for the leader once more: a resignation in between would have emptied the state.
        return partition.log() != null && span.isUnder(requiredRacks(), partition.state().isr()) && partition.log() != null;
    }

    /** True if this broker leads and the loss of one more rack would refuse writes; never with the default 1. */
    public boolean isAt() {
        return partition.log() != null && span.isAt(requiredRacks(), partition.state().isr());
    }

    /** True if this broker leads and min.insync.racks is lowered for a time. */
    public boolean isDegraded() {
        return partition.log() != null && degrade() != null;
    }

    /** The racks without which writes are refused: of an internal topic no more than its replicas are in. */
    private int requiredRacks() {
        return required(minRacks());
    }

    /** What this many racks are for the topic: of an internal one no more than its replicas are in. */
    public int required(int minRacks) {
        return minRacks > 1 && InternalTopics.contains(topic) ? Math.min(minRacks, span.assignmentSpan(original)) : minRacks;
    }

    /** The racks that the in-sync replicas are in, and those that are missing. */
    public String shortage() {
        return span.shortage(minRacks(), partition.state().isr(), partition.replicas());
    }

    /** See {@link RackSpan#requirementChanged}. On stock a lowered min.insync.replicas takes effect when a follower advances. */
    public boolean requirementChanged() {
        UnifiedLog log = partition.log();
        int minReplicas = log == null || metadata.rackRules() == null ? 0 : partition.minReplicas(log);
        return span.requirementChanged(minReplicas, minRacks());
    }

    /** See {@link RackSpan#holdsHighWatermark} and {@link LedgerGate#holds}. */
    public boolean holdsHighWatermark() {
        // Both gates must see the same degrade, also when it begins or ends at this moment
        RackRules rules = rules();
        Degrade degrade = rules.degrade(topic, time);
        return span.holdsHighWatermark(minRacksUnder(rules, degrade), partition.state().isr(), original) || ledger.holds(degrade)
            || rules.level() == 0 && isBelowPublishedMinimum();
    }

    /**
     * A broker applies the ISRs of a metadata update before its settings, so the log can still have a lower minimum
     * than the one under which the controller has filled the ELR. From level 1, {@link ElrGate} covers that.
     */
    private boolean isBelowPublishedMinimum() {
        int inSync = partition.state().isr().size();
        if (inSync >= partition.replicas().size() || !(metadata instanceof KRaftMetadataCache cache)) {
            return false;
        }
        MetadataImage image = cache.currentImage();
        // Only without the ELR can a broker have a value of its own.
        return image != null && image.features().isElrEnabled()
            && inSync < RackRules.minReplicas(image.configs(), topic);
    }

    /** See {@link RackSpan#holdsHighWatermark}. */
    boolean lacksRacks() {
        return span.holdsHighWatermark(minRacks(), partition.state().isr(), original);
    }

    /**
     * See {@link RackSpan#checkAppend}.
     *
     * @throws NotEnoughRacksException if the in-sync replicas are in too few racks
     */
    public void checkAppend(AppendOrigin origin, Time time) {
        span.checkAppend(minRacks(), partition.state().isr(), partition.replicas(), original, origin, time);
    }

    /** See {@link RackSpan#checkAfterAppend}. */
    public Errors checkAfterAppend(AppendOrigin origin) {
        return span.checkAfterAppend(minRacks(), partition.state().isr(), original, origin);
    }
}
