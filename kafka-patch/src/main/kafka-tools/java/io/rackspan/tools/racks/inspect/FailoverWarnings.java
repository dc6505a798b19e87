// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.common.config.TopicConfig;

import io.rackspan.failover.AckReport;
import io.rackspan.failover.HeldFailover;
import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;

import java.util.List;
import java.util.TreeSet;

/** Says which brokers keep Kafka's timing of a failover, and why. */
final class FailoverWarnings {

    static final String KIND = "failover-held-back";

    private static final String UNCLEAN = TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG;

    private FailoverWarnings() {
    }

    static void addTo(Output output, ClusterView view, HeldFailover held) {
        if (!held.isEnabled()) {
            return;
        }
        List<HeldFailover.Broker> writing = held.brokers().stream().filter(each -> !each.topics().isEmpty()).toList();
        warn(output, writing.stream().map(HeldFailover.Broker::id).toList(), "it could lose recent writes to "
            + named(writing.stream().flatMap(each -> each.topics().stream()).toList()) + ". Their producers use "
            + "acks=0 or acks=1, or acks=min.insync.replicas with both minimums at 1. Change them to acks=all. "
            + "Writes with acks=0 also hold back the other leaders of their topic.");
        warn(output, held.brokers().stream().filter(each -> each.topics().isEmpty()).map(HeldFailover.Broker::id)
            .toList(), "builds before 4.3.1-6 do not report writes with acks=1. Upgrade them.");
        List<ClusterView.Topic> unclean = view.topics().values().stream().filter(topic ->
            Boolean.parseBoolean(topic.own().getOrDefault(UNCLEAN, String.valueOf(held.isUnclean())).trim())).toList();
        warn(output, unclean.stream().flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> partition.replicas().stream()).distinct().sorted().toList(),
            UNCLEAN + "=true could elect a replica of " + named(unclean.stream().map(ClusterView.Topic::name).toList())
                + " that has left the ISR early. Set it to false.");
    }

    private static void warn(Output output, List<Integer> brokers, String reason) {
        if (!brokers.isEmpty()) {
            output.warn(KIND, "Early failover is held back for " + Outage.nodes("broker", brokers) + ", because "
                + reason);
        }
    }

    private static String named(List<String> topics) {
        List<String> first = new TreeSet<>(topics).stream().limit(AckReport.MAX_TOPICS).toList();
        return first.size() < AckReport.MAX_TOPICS ? String.join(", ", first)
            : String.join(", ", first) + " and possibly other topics";
    }
}
