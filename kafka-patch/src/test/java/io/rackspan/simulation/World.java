// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.common.Degrade;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** A cluster at one moment of a history: controller, brokers, what is under way, and what was promised. */
final class World {

    final Setup setup;
    final MockTime time = new MockTime(0, 1_000_000, 0);
    final MetadataLog metadata = new MetadataLog();
    final Network network = new Network();
    final Relays relays = new Relays(this);
    final SimulatedController controller;
    final List<Broker> brokers = new ArrayList<>();
    /** The partitions of the topic. */
    final List<ReplicaSet> sets = new ArrayList<>();
    /** The minimums that are in force for who has all metadata. */
    Settings settings;
    /** The topic's own min.insync.racks; 0 if it has none. */
    private int topicRacks;
    /** The topic's own value that a degrade lowers; null if none does. */
    private Integer degradedFrom;
    /** The cluster default of it. */
    private int defaultRacks = 1;
    private long degradedUntilMs;
    /** More than one rack was required at some time since the level was last 0. */
    private Violation found;

    private final Set<Rule> broken;
    private final List<String> story;
    private int records = 0;

    /** @param story gets what happens in words; null for nobody */
    World(Setup setup, Set<Rule> broken, List<String> story) {
        this.setup = setup;
        this.broken = broken;
        this.story = story;
        settings = new Settings(setup.minReplicas(), setup.level() == 0 ? 1 : setup.minRacks());
        topicRacks = settings.minRacks() == 1 ? 0 : settings.minRacks();
        controller = new SimulatedController(time, setup.level(), isBroken(Rule.STATIC_IMPORTED) ? 1 : setup.staticRacks(), this::append);
        for (int index = 0; index < setup.assignments().size(); index++)
            sets.add(new ReplicaSet(this, index));
        ControllerKnockout.apply(this);
        for (int id = 1; id <= setup.brokers(); id++) {
            Broker broker = new Broker(this, id, setup.rackOf(id), setup.stock().contains(id));
            brokers.add(broker);
            broker.start();
            broker.heartbeat();
        }
        controller.createTopic(setup.assignments(), settings.asConfig());
        brokers.forEach(broker -> broker.catchUp(metadata.end()));
        noteSettings(settings.minReplicas());
        sets.forEach(set -> set.budget.complete());
    }

    private void append(List<ApiMessageAndVersion> records) {
        metadata.append(records);
        if (!sets.isEmpty() && controller.topicId() != null)
            noteMetadata();
    }

    private void noteMetadata() {
        for (ReplicaSet set : sets) {
            set.budget.noteAssignment();
            set.availability.note();
            set.leaderOnlyWrites.note();
        }
    }

    /** Remembers the first violation until the next check: the real classes may catch what is thrown in their midst. */
    void violated(Violation.Kind kind, String text) {
        violated(new Violation(kind, text));
    }

    void violated(Violation violation) {
        if (found == null)
            found = violation;
    }

    /** Checks all that can be checked at any time. */
    void check() {
        brokers.forEach(this::checkSettings);
        sets.forEach(set -> set.hosted.forEach(replica -> replica.removals.note()));
        sets.forEach(set -> set.guarantee.check());
        if (found != null)
            throw found;
    }

    /** All go by the minimums that were set, once they have the metadata. */
    private void checkSettings(Broker broker) {
        if (broker.isRunning() && broker.hasAllMetadata() && (!broker.settings().equals(settings) ||
                !broker.stock && broker.cache().rackRules().minRacks(SimulatedController.TOPIC) != settings.minRacks()))
            violated(Violation.Kind.NOT_IN_FORCE, settings + " on broker " + broker.id + ", which has " + broker.settings());
    }

    boolean isBroken(Rule rule) {
        return broken.contains(rule);
    }

    Broker broker(int id) {
        return brokers.get(id - 1);
    }

    int nextRecord() {
        return records++;
    }

    void say(Supplier<String> line) {
        if (story != null)
            story.add(line.get());
    }

    /** The number of racks that brokers really are in. */
    int places(List<Integer> ids) {
        int places = 0;
        for (int id : ids)
            places |= broker(id).placeBit();
        return Integer.bitCount(places);
    }

    /** Sets the topic's minimums; racks 0 leaves the cluster default. Returns false, and changes nothing, if the level forbids it. */
    boolean set(int minReplicas, int minRacks) {
        if (minRacks != topicRacks && !controller.setting(TopicConfig.MIN_IN_SYNC_RACKS_CONFIG, minRacks == 0 ? null : "" + minRacks))
            return false;
        // A request for the value that the topic has without its degrade lets that continue
        if (minRacks != topicRacks && degradedFrom != null && degradedFrom() == (minRacks == 0 ? defaultRacks : minRacks))
            degradedFrom = minRacks;
        else if (minRacks != topicRacks) {
            degradedFrom = null;
            topicRacks = minRacks;
        }
        if (minReplicas != settings.minReplicas() && !controller.setting(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "" + minReplicas))
            throw new IllegalStateException("min.insync.replicas=" + minReplicas + " was refused");
        noteSettings(minReplicas);
        return true;
    }

    /** Sets the cluster default, and removes the topic's own value if asked to. Returns false if that is refused. */
    boolean setDefault(int minRacks, boolean alone) {
        if (controller.level() == 0 || !controller.setClusterDefault("min.insync.racks", String.valueOf(minRacks)))
            return false;
        defaultRacks = minRacks;
        noteSettings(settings.minReplicas());
        return !alone || set(settings.minReplicas(), 0);
    }

    /** Lowers the topic's minimum of racks for a time. Returns false, and changes nothing, if that is refused. */
    boolean degrade(int minRacks, int seconds) {
        if (controller.level() == 0 || !controller.setting(Degrade.NAME, "to=" + minRacks + ",for=" + seconds + "s,reason=a test"))
            return false;
        if (degradedFrom == null)
            degradedFrom = topicRacks;
        degradedUntilMs = time.milliseconds() + seconds * 1_000L;
        topicRacks = minRacks;
        noteSettings(settings.minReplicas());
        return true;
    }

    /** The minimum of racks without the degrade that is in force; null if there is none. */
    Integer degradedFrom() {
        return degradedFrom == null ? null : degradedFrom == 0 ? Integer.valueOf(defaultRacks) : degradedFrom;
    }

    /** Ends the degrade. */
    boolean restore() {
        if (!controller.setting(Degrade.NAME, null))
            return false;
        noteRestored();
        return true;
    }

    /** Runs the controller's task that ends degrades. Returns true if the time of one was over. */
    boolean expire() {
        controller.endDegrades();
        if (degradedFrom == null || time.milliseconds() < degradedUntilMs)
            return false;
        noteRestored();
        return true;
    }

    private void noteRestored() {
        topicRacks = degradedFrom;
        degradedFrom = null;
        noteSettings(settings.minReplicas());
    }

    /** Raises the level of rackspan.version. Returns the refusal, which is empty if there is none. */
    String raise(int level) {
        boolean imports = controller.level() == 0;
        String refusal = controller.setLevel(level);
        if (!refusal.isEmpty() && isBroken(Rule.RAISE_REFUSED)) {
            controller.forceLevel(level, setup.staticRacks());
            refusal = "";
        }
        // The value that the controllers have in their server.properties counts once
        if (refusal.isEmpty() && imports)
            defaultRacks = Math.max(defaultRacks, setup.staticRacks());
        noteSettings(settings.minReplicas());
        return refusal;
    }

    /** Removes what the level puts in force, and lowers it to 0. Returns the refusal, which is empty if there is none. */
    String lower() {
        if (degradedFrom != null)
            restore();
        controller.setting(TopicConfig.MIN_IN_SYNC_RACKS_CONFIG, null);
        controller.removeClusterDefault();
        degradedFrom = null;
        topicRacks = 0;
        defaultRacks = 1;
        String refusal = controller.setLevel(0);
        if (!refusal.isEmpty() && isBroken(Rule.LOWER_REFUSED)) {
            controller.forceLevel(0, 1);
            refusal = "";
        }
        noteSettings(settings.minReplicas());
        return refusal;
    }

    private void noteSettings(int minReplicas) {
        settings = new Settings(minReplicas, controller.level() == 0 ? 1 : topicRacks > 0 ? topicRacks : defaultRacks);
        noteMetadata();
    }

    /** Every broker that runs has the metadata of now. */
    void publishAll() {
        for (Broker broker : brokers)
            while (broker.isRunning() && !broker.hasAllMetadata())
                broker.catchUp(metadata.end());
    }

    /** True if every replica has everything, and everybody knows. */
    boolean isComplete() {
        if (!network.isEmpty())
            return false;
        for (Broker broker : brokers)
            if (!broker.isLive() || !broker.hasAllMetadata())
                return false;
        return sets.stream().allMatch(ReplicaSet::isComplete);
    }

    /** Faults so far no longer count. Call it if the cluster is complete. */
    void noteComplete() {
        check();
        sets.forEach(set -> set.budget.complete());
    }

    String state() {
        return String.join("\n      ", sets.stream().map(ReplicaSet::state).toList());
    }
}
