// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks;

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
final class Outage {

    private static final int MAX_REASON = 200;

    private final ClusterView view;
    private final Collection<Topic> topics;
    private final List<String> racksDown;
    private final SortedSet<Integer> otherBrokersDown = new TreeSet<>();
    private final SortedSet<Integer> lagging = new TreeSet<>();

    /** Only replicas of these topics count as lagging. */
    Outage(ClusterView view, Collection<Topic> topics) {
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

    /** At most four sentences; none if everything is running and in sync. */
    List<String> sentences() {
        List<String> sentences = new ArrayList<>();
        if (!racksDown.isEmpty()) {
            sentences.add(Report.capitalized(racks(racksDown)) + isOrAre(racksDown) + "down ("
                + nodes("broker", view.brokersIn(racksDown)) + ").");
        }
        if (!otherBrokersDown.isEmpty()) {
            sentences.add(located(otherBrokersDown) + isOrAre(otherBrokersDown) + "down.");
        }
        if (!lagging.isEmpty()) {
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
    List<String> possiblyIsolated() {
        return view.racks().stream().filter(rack -> {
            Loss loss = Loss.ofRacks(view, List.of(rack), false);
            return topics.stream().anyMatch(topic -> topic.partitions().stream()
                .anyMatch(partition -> Predictor.mayResumeAfter(view, topic, partition, loss)));
        }).toList();
    }

    /** A short text that is valid as the reason of a degrade. */
    String reason() {
        String reason = !racksDown.isEmpty() ? racks(racksDown) + isOrAre(racksDown) + "down"
            : !otherBrokersDown.isEmpty() ? nodes("broker", otherBrokersDown) + isOrAre(otherBrokersDown) + "down" : "";
        return reason.matches("\\P{Cntrl}{1," + MAX_REASON + "}") ? reason : "replicas are not in sync";
    }

    private String located(Collection<Integer> brokers) {
        SortedSet<String> racks = view.racksOf(brokers);
        return Report.capitalized(nodes("broker", brokers)) + (racks.isEmpty() ? "" : " in " + racks(racks));
    }

    /** For example "rack a" or "racks a, b". */
    static String racks(Collection<String> names) {
        return (names.size() == 1 ? "rack " : "racks ") + RackNames.list(names);
    }

    /** For example "broker 1" or "brokers 1, 2". */
    static String nodes(String noun, Collection<Integer> ids) {
        return noun + (ids.size() == 1 ? " " : "s ") + String.join(", ", ids.stream().map(String::valueOf).toList());
    }

    private static String isOrAre(Collection<?> subjects) {
        return subjects.size() == 1 ? " is " : " are ";
    }
}
