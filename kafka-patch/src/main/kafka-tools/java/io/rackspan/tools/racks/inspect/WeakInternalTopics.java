// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.metadata.InternalTopics;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.Report;

import java.util.List;

import static org.apache.kafka.common.internals.Topic.isInternal;

/**
 * The internal topics whose own minimum gives commits fewer racks than the strictest topic requires, and the topic of
 * tiered storage if it requires fewer.
 *
 * @param requiredRacks the highest min.insync.racks of the other topics, ignoring degrades
 */
record WeakInternalTopics(List<String> topics, int requiredRacks) {

    static WeakInternalTopics in(ClusterView view) {
        int required = view.topics().values().stream().filter(topic -> !InternalTopics.contains(topic.name()))
            .mapToInt(view::declaredMinRacks).max().orElse(1);
        return new WeakInternalTopics(InternalTopics.NAMES.stream().filter(view.topics()::containsKey)
            .filter(name -> racks(view, view.topics().get(name)) < required).toList(), required);
    }

    private static int racks(ClusterView view, Topic topic) {
        return isInternal(topic.name()) ? InternalTopics.commitRacksLimit(topic.own()) : view.declaredMinRacks(topic);
    }

    void addTo(Report report) {
        if (!topics.isEmpty()) {
            report.note("Internal topics require fewer racks than your topics: " + String.join(", ", topics) + ".");
            report.note("Set min.insync.racks=" + requiredRacks + " on them, or their state can be lost where "
                + "records are not.");
        }
    }
}
