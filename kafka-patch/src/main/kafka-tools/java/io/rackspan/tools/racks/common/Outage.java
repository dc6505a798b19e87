// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Predictor;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** The racks, brokers and controllers that are down or lagging now. */
public final class Outage {

    private static final int MAX_REASON = 200;

    private final ClusterView view;
    private final Collection<Topic> topics;
    private final Reach reach;
    private final List<String> racksDown;
    private final SortedSet<Integer> otherBrokersDown = new TreeSet<>();
    private final SortedSet<Integer> lagging = new TreeSet<>();

    /** Only replicas of these topics count as lagging. */
    public Outage(ClusterView view, Collection<Topic> topics, Reach reach) {
        this.reach = reach;
        this.view = view;
        this.topics = topics;
        racksDown = view.racks().stream()
            .filter(rack -> view.brokersIn(List.of(rack)).stream().noneMatch(view::isAlive)).toList();
        view.brokers().keySet().stream().filter(broker -> !view.isAlive(broker)).forEach(otherBrokersDown::add);
        topics.forEach(topic -> topic.partitions().forEach(this::addMissingReplicas));
        otherBrokersDown.removeAll(view.brokersIn(racksDown));
    }

    private void addMissingReplicas(Partition partition) {
        for (int replica : partition.replicas()) {
            if (!view.isAlive(replica)) {
                otherBrokersDown.add(replica); // It may not even be registered.
            } else if (partition.leader() >= 0 && !partition.isr().contains(replica)
                    && !partition.adding().contains(replica)) {
                lagging.add(replica);
            }
        }
    }

    /** The racks whose running brokers the controller hears, but this host does not reach. */
    public List<String> cutOffRacks() {
        return view.racksOf(reach.cutOff()).stream().filter(rack -> view.brokersIn(List.of(rack)).stream()
            .filter(view::isAlive).allMatch(reach.cutOff()::contains)).toList();
    }

    /** True if one of two sites is fenced, which is also the result of a cut link to the active controller. */
    public boolean isSiteDown() {
        return view.racks().size() == 2 && racksDown.size() == 1;
    }

    /** True if the leaders of each of two sites have dropped running replicas of the other. */
    public boolean areSitesApart() {
        return view.racks().size() == 2 && topics.stream().flatMap(topic -> topic.partitions().stream())
            .filter(partition -> partition.leader() >= 0 && partition.adding().isEmpty())
            .filter(partition -> view.span(partition.isr()) == 1
                && view.span(view.ableToStore(partition.replicas())) == 2)
            .map(partition -> view.rackOf(partition.leader())).distinct().count() == 2;
    }

    /** At most four sentences; none if everything is running and in sync. */
    public List<String> sentences() {
        List<String> sentences = new ArrayList<>();
        if (!racksDown.isEmpty()) {
            sentences.add(Report.capitalized(racks(racksDown)) + isOrAre(racksDown) + "down ("
                + nodes("broker", view.brokersIn(racksDown)) + ").");
        }
        if (!otherBrokersDown.isEmpty()) {
            sentences.add(located(otherBrokersDown) + isOrAre(otherBrokersDown) + "down.");
        }
        List<String> cutOff = cutOffRacks();
        if (!cutOff.isEmpty()) {
            sentences.add("The link from here to " + racks(cutOff) + " is cut. The brokers there are running.");
        } else if (areSitesApart()) {
            sentences.add("The link between " + racks(view.racks()) + " seems to be cut: both are running, but not in "
                + "sync with each other.");
        } else if (!lagging.isEmpty()) {
            sentences.add(located(lagging) + isOrAre(lagging) + "running, but not in sync.");
        }
        List<Integer> controllers = view.voters().stream().filter(voter -> !voter.alive()).map(Voter::id).toList();
        if (!controllers.isEmpty()) {
            sentences.add(Report.capitalized(nodes("controller", controllers)) + isOrAre(controllers) + "down ("
                + (view.voters().size() - controllers.size()) + " of " + view.voters().size() + " are running).");
        }
        return sentences;
    }

    /** The racks with leaders that reject writes, although complete replicas in enough other racks are running. */
    public List<String> possiblyIsolated() {
        return view.racks().stream().filter(rack -> {
            Loss loss = Loss.ofRacks(view, List.of(rack), false);
            return topics.stream().anyMatch(topic -> topic.partitions().stream()
                .anyMatch(partition -> Predictor.mayResumeAfter(view, topic, partition, loss)));
        }).toList();
    }

    /** A short text with this prefix that is valid as the reason of a degrade. */
    public String reason(String prefix) {
        String reason = !racksDown.isEmpty() ? racks(racksDown) + isOrAre(racksDown) + "down"
            : !cutOffRacks().isEmpty() ? "the link to " + racks(cutOffRacks()) + " is cut"
            : !otherBrokersDown.isEmpty() ? nodes("broker", otherBrokersDown) + isOrAre(otherBrokersDown) + "down" : "";
        boolean isValid = reason.matches("\\P{Cntrl}{1," + (MAX_REASON - prefix.length()) + "}");
        return prefix + (isValid ? reason : "replicas are not in sync");
    }

    private String located(Collection<Integer> brokers) {
        SortedSet<String> racks = view.racksOf(brokers);
        return Report.capitalized(nodes("broker", brokers)) + (racks.isEmpty() ? "" : " in " + racks(racks));
    }

    /** For example "rack a" or "racks a, b". */
    public static String racks(Collection<String> names) {
        return (names.size() == 1 ? "rack " : "racks ") + RackNames.list(names);
    }

    /** For example "broker 1" or "brokers 1, 2". */
    public static String nodes(String noun, Collection<Integer> ids) {
        return noun + (ids.size() == 1 ? " " : "s ") + String.join(", ", ids.stream().map(String::valueOf).toList());
    }

    private static String isOrAre(Collection<?> subjects) {
        return subjects.size() == 1 ? " is " : " are ";
    }
}
