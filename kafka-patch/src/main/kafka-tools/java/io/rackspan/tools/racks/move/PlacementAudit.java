// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.common.Degrade;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Settings;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.LeaderRule;
import io.rackspan.tools.racks.common.CommitLogs;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Looks for replicas that are placed in too few racks, whatever is in sync at the moment. */
public final class PlacementAudit {

    /** Ends the text of a finding about an internal topic. */
    public static final String INTERNAL = " (internal topic)";

    /** The consequence of a finding, worst first. */
    public enum Severity {
        /** Writes are rejected now. */
        CRITICAL,
        /** The loss of one rack can lose acknowledged records. */
        HIGH,
        /** The loss of one rack stops writes. */
        MEDIUM
    }

    /** What may be wrong with a placement, worst first. */
    public enum Kind {
        /** The replicas can never meet the topic's own settings, so that writes with acks=all are refused. */
        CANNOT_BE_MET(Severity.CRITICAL),
        /** A replica is on a broker that is not registered. */
        UNREGISTERED_BROKER(Severity.HIGH),
        /** The replicas are in fewer racks than required. */
        TOO_FEW_RACKS(Severity.HIGH),
        /** One rack has as many replicas as acks=all requires: an acknowledgement may be in that rack only. */
        RACK_HOLDS_QUORUM(Severity.HIGH),
        /** Without one rack, all others being in sync, writes with acks=all are refused. */
        RACK_STOPS_WRITES(Severity.MEDIUM);

        private final Severity severity;

        Kind(Severity severity) {
            this.severity = severity;
        }

        public Severity severity() {
            return severity;
        }
    }

    public record Finding(Kind kind, String topic, int partition, List<Integer> replicas, String text) { }

    /** Leaders and replicas in a rack. */
    public record Share(int brokers, int replicas, int leaders, int preferredLeaders) {

        private Share plus(Share other) {
            return new Share(brokers + other.brokers, replicas + other.replicas, leaders + other.leaders, preferredLeaders + other.preferredLeaders);
        }
    }

    private final ClusterView view;
    private final int minRacks;
    private final boolean twoSites;
    private final CommitLogs commitLogs;

    /** @param minRacks the racks that every partition must be in, if its topic does not require more */
    public PlacementAudit(ClusterView view, int minRacks) {
        this.view = view;
        this.minRacks = minRacks;
        this.commitLogs = new CommitLogs(view);
        this.twoSites = view.racks().size() == 2;
    }

    /** The findings of all topics, worst first. */
    public List<Finding> findings() {
        return findings(view.topics().keySet());
    }

    /** The findings of these topics, worst first. */
    public List<Finding> findings(Collection<String> topics) {
        List<Finding> found = new ArrayList<>();
        for (String name : topics) {
            Topic topic = view.topics().get(name);
            topic.partitions().forEach(partition -> found.addAll(findings(topic, partition)));
        }
        found.sort(Comparator.comparing(Finding::kind));
        return found;
    }

    public List<Finding> findings(Topic current, Partition partition) {
        Topic topic = withoutDegrade(current);
        List<Finding> found = new ArrayList<>();
        Settings settings = view.settings(topic);
        // Added replicas count when a reassignment ends, and removed ones do not: what it will be is not known here.
        List<Integer> replicas = partition.replicas();
        LeaderRule rule = new LeaderRule(view, topic, partition);
        boolean rejects = rule.refusal(replicas) != null;
        if (rejects) {
            add(found, Kind.CANNOT_BE_MET, topic, partition, "acks=all is always rejected: " + (view.span(replicas) < settings.minRacks()
                ? "the replicas are in " + Report.count(view.span(replicas), "rack")
                    + " and min.insync.racks is " + settings.minRacks()
                : "the replication factor is " + replicas.size() + " and min.insync.replicas is " + settings.minReplicas()));
        }
        List<Integer> unregistered = replicas.stream().filter(replica -> view.rackOf(replica) == null).sorted().toList();
        if (!unregistered.isEmpty()) {
            add(found, Kind.UNREGISTERED_BROKER, topic, partition, "replicas are assigned to unregistered brokers " + unregistered);
        }
        if (missingRacks(topic, replicas) > 0) {
            add(found, Kind.TOO_FEW_RACKS, topic, partition,
                "the replicas are in " + Report.count(view.span(replicas), "rack")
                    + " instead of " + requiredRacks(topic));
        }
        if (!rejects) {
            view.racksOf(replicas).forEach(rack -> addForRack(found, topic, partition, rule, rack));
        }
        return found;
    }

    private void addForRack(List<Finding> found, Topic topic, Partition partition, LeaderRule rule, String rack) {
        List<Integer> replicas = partition.replicas();
        List<Integer> inside = replicas.stream().filter(replica -> rack.equals(view.rackOf(replica))).toList();
        List<Integer> outside = replicas.stream().filter(replica -> !inside.contains(replica)).toList();
        String name = RackNames.list(List.of(rack));
        if (rule.settings().minRacks() < 2 && inside.size() >= Math.max(2, rule.minReplicas())) {
            add(found, Kind.RACK_HOLDS_QUORUM, topic, partition,
                "rack " + name + " alone can acknowledge writes: min.insync.replicas is " + rule.minReplicas() + " and min.insync.racks is 1");
        }
        if (outside.isEmpty()) {
            add(found, Kind.RACK_STOPS_WRITES, topic, partition, "no replica is left if rack " + name + " fails");
        } else if (requiresBothSites(topic)) {
            // Stopping when a site fails is the purpose of this layout. Stopping when one of the site's brokers fails is not.
            List<Integer> withoutOne = replicas.stream().filter(replica -> !replica.equals(inside.get(0))).toList();
            if (rule.refusal(withoutOne) != null && view.brokersIn(List.of(rack)).size() > 1) {
                add(found, Kind.RACK_STOPS_WRITES, topic, partition, "acks=all is rejected if a single broker in rack " + name + " fails");
            }
        } else if (rule.refusal(outside) != null) {
            add(found, Kind.RACK_STOPS_WRITES, topic, partition, "acks=all is rejected if rack " + name + " fails");
        }
    }

    /** True if the cluster has two racks and the topic requires both. */
    public boolean requiresBothSites(Topic topic) {
        return twoSites && view.declaredMinRacks(topic) == 2;
    }

    /** The number of additional racks that these replicas need. */
    int missingRacks(Topic topic, List<Integer> replicas) {
        return Math.max(0, requiredRacks(topic) - view.span(replicas));
    }

    private int requiredRacks(Topic topic) {
        return Math.max(Math.max(minRacks, view.declaredMinRacks(topic)), commitLogs.required(topic));
    }

    /** A degrade is temporary, so placement is judged by the settings that apply after it. */
    private Topic withoutDegrade(Topic topic) {
        if (!topic.own().containsKey(Degrade.NAME)) {
            return topic;
        }
        Map<String, String> own = new HashMap<>(topic.own());
        own.remove(Degrade.NAME);
        own.put(LevelSettings.MIN_RACKS, String.valueOf(view.declaredMinRacks(topic)));
        return new Topic(topic.name(), own, topic.partitions());
    }

    private static void add(List<Finding> found, Kind kind, Topic topic, Partition partition, String text) {
        found.add(new Finding(kind, topic.name(), partition.index(), partition.replicas(), text + (InternalTopics.contains(topic.name()) ? INTERNAL : "")));
    }

    /** Brokers, replicas and leaders by rack; brokers that are not registered are in none. */
    public Map<String, Share> shares() {
        Map<String, Share> found = new TreeMap<>();
        for (Broker broker : view.brokers().values())
            found.merge(broker.rack(), new Share(1, 0, 0, 0), Share::plus);
        for (Topic topic : view.topics().values())
            for (Partition partition : topic.partitions())
                for (int replica : partition.replicas())
                    if (view.rackOf(replica) != null)
                        found.merge(view.rackOf(replica), new Share(0, 1, replica == partition.leader() ? 1 : 0,
                            replica == partition.replicas().get(0) ? 1 : 0), Share::plus);
        return found;
    }
}
