// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import org.apache.kafka.common.config.TopicConfig;

import io.rackspan.common.Rule;
import io.rackspan.metadata.Flushing;
import io.rackspan.metadata.InternalTopics;
import io.rackspan.metadata.LevelSettings;
import io.rackspan.metadata.RackRules;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.SHARE_GROUP_STATE_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;

/** The settings under which acknowledged records can be lost although fewer racks fail than the guarantee allows. */
public record VoidingSettings(List<Finding> findings) {

    /** By internal topic, the broker setting that gives it its replicas. A view has the lowest value as a default. */
    public static final Map<String, String> REPLICATION_FACTORS = Map.of(
        GROUP_METADATA_TOPIC_NAME, "offsets.topic.replication.factor",
        TRANSACTION_STATE_TOPIC_NAME, "transaction.state.log.replication.factor",
        SHARE_GROUP_STATE_TOPIC_NAME, "share.coordinator.state.topic.replication.factor");
    private static final String UNCLEAN = TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG;

    /** @param breaksPromise true if a topic that is affected requires several racks, and so promises more */
    public record Finding(String setting, List<String> topics, boolean breaksPromise, String text) { }

    public static VoidingSettings in(ClusterView view, Collection<Topic> topics) {
        List<Finding> found = new ArrayList<>();
        Search search = new Search(view, topics, found);
        String loss = " lets a replica lead that lacks acknowledged records of %s. ";
        Predicate<Topic> isUnclean = topic -> view.settings(topic).uncleanElection()
            && topic.partitions().stream().anyMatch(partition -> partition.replicas().size() > 1);
        search.add(UNCLEAN, isUnclean.and(topic -> topic.own().containsKey(UNCLEAN)),
            "=true" + loss + "Set it to false on the topics.");
        search.add(UNCLEAN, isUnclean.and(topic -> !topic.own().containsKey(UNCLEAN)),
            "=true, as the cluster default or in a node's settings," + loss + "Set the cluster default to false.");
        search.add(TopicConfig.ACKS_ALL_SCOPE_CONFIG,
            topic -> view.settings(topic).quorumScope() && !Rule.ELECTABLE_SETS.isAvailable(view.level()),
            "=min.insync.replicas at level 1" + loss + "Raise rackspan.version, or set it to isr.");
        int byDefault = RackRules.minRacks(view.level(), Map.of(), view.defaults());
        search.add(LevelSettings.MIN_RACKS, topic -> byDefault > 1 && view.declaredMinRacks(topic) == 1,
            "=1 on %s overrides the cluster default of " + byDefault + ", so one rack can acknowledge writes.");
        search.addInternalTopics();
        search.addUnflushedCommits();
        return new VoidingSettings(found);
    }

    private record Search(ClusterView view, Collection<Topic> topics, List<Finding> found) {

        void add(String setting, Predicate<Topic> isAffected, String effect) {
            List<Topic> affected = topics.stream().filter(isAffected).toList();
            if (!affected.isEmpty()) {
                List<String> names = affected.stream().map(Topic::name).toList();
                boolean isPromised = affected.stream().anyMatch(topic -> view.declaredMinRacks(topic) > 1);
                found.add(new Finding(setting, names, isPromised, setting + effect.formatted(Report.some(names))));
            }
        }

        void addUnflushedCommits() {
            Flushing flushing = view.flushing();
            List<String> unflushed = InternalTopics.NAMES.stream().filter(name -> !flushing.includes(name)).toList();
            if (!unflushed.isEmpty() && topics.stream().map(Topic::name).anyMatch(flushing::includes)) {
                found.add(new Finding(Flushing.NAME, unflushed, false, Flushing.NAME + "=false on "
                    + Report.some(unflushed) + " lets a power cut lose the commits of flushed topics. Delete it."));
            }
        }

        /** An internal topic requires no more racks than its replicas are in. Audit fails for that by itself. */
        void addInternalTopics() {
            int racks = Math.min(view.racks().size(), topics.stream().mapToInt(view::declaredMinRacks).max().orElse(1));
            new TreeMap<>(REPLICATION_FACTORS).forEach((name, setting) -> {
                Topic existing = view.topics().get(name);
                int span = existing == null ? Integer.parseInt(view.defaults().getOrDefault(setting, "" + racks))
                    : existing.partitions().stream().mapToInt(each -> view.span(each.replicas())).min().orElse(racks);
                String effect = " in fewer than the " + racks + " racks that topics require. ";
                if (span < racks) {
                    found.add(new Finding(setting, List.of(name), false, existing == null
                        ? setting + "=" + span + " would create " + name + effect + "Raise it in server.properties."
                        : "The placement or " + setting + " has left " + name + effect + "Use audit --repair."));
                }
            });
        }
    }

    /** NO if a topic requires racks and yet can lose records in an election. */
    public Verdict answer() {
        return Verdict.of(findings.stream().noneMatch(Finding::breaksPromise));
    }

    /** The start of a report's verdict; empty or a sentence and a blank. */
    public String verdict() {
        return answer() == Verdict.YES ? "" : "A setting voids the guarantee. ";
    }

    public void addTo(Report report) {
        findings.forEach(finding -> report.note("Warning: " + finding.text));
    }

    public void addTo(Map<String, Object> document) {
        document.put("voidingSettings", findings);
    }
}
