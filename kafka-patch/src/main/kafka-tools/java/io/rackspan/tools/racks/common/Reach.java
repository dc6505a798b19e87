// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;

import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * The unfenced brokers that did not respond to this host.
 *
 * @param cutOff those of them that are running behind a broken network; see {@code BrokerSettings.Result}
 */
public record Reach(List<Integer> silent, List<Integer> cutOff) {

    public static final Reach ALL = new Reach(List.of(), List.of());

    /** True if a partition counts on replicas on both sides. An ISR shows a cut link only after the lag limit. */
    public boolean splitsAnIsr(Collection<Topic> topics) {
        return topics.stream().flatMap(topic -> topic.partitions().stream()).map(Partition::isr)
            .anyMatch(isr -> !Collections.disjoint(isr, silent) && !cutOff.containsAll(isr));
    }

    public String describe() {
        return "This host gets no response from " + Outage.nodes("broker", silent)
            + (cutOff.equals(silent) ? ", although the controller does." : ".");
    }
}
