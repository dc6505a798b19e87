// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.metadata.InternalTopics;
import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.Report;

import java.util.List;

/**
 * The internal topics that require fewer racks than a topic whose groups and transactions they hold.
 *
 * @param requiredRacks the highest min.insync.racks of the other topics, ignoring degrades
 */
record WeakInternalTopics(List<String> topics, int requiredRacks) {

    static WeakInternalTopics in(ClusterView view) {
        int required = view.topics().values().stream().filter(topic -> !InternalTopics.contains(topic.name()))
            .mapToInt(view::declaredMinRacks).max().orElse(1);
        return new WeakInternalTopics(InternalTopics.NAMES.stream().filter(view.topics()::containsKey)
            .filter(name -> view.declaredMinRacks(view.topics().get(name)) < required).toList(), required);
    }

    void addTo(Report report) {
        if (!topics.isEmpty()) {
            report.note("Internal topics require fewer racks than your topics: " + String.join(", ", topics) + ".");
            report.note("Set min.insync.racks=" + requiredRacks + " on them, or group offsets and transactions can be "
                + "lost where records are not.");
        }
    }
}
