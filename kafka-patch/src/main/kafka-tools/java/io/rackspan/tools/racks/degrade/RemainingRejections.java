// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.degrade;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Predictor;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The partitions of a topic that still take no writes with acks=all after a degrade.
 *
 * @param rejecting  the partitions whose leader rejects the writes
 * @param leaderless the number of partitions without a leader
 */
record RemainingRejections(List<Prediction> rejecting, long leaderless) {

    static RemainingRejections of(ClusterView view, Topic topic) {
        List<Partition> led = topic.partitions().stream().filter(partition -> partition.leader() >= 0).toList();
        List<Prediction> rejecting = led.stream().map(partition -> Predictor.now(view, topic, partition))
            .filter(prediction -> prediction.refusal() != null).toList();
        return new RemainingRejections(rejecting, topic.partitions().size() - led.size());
    }

    List<Map<String, Object>> document() {
        List<Map<String, Object>> partitions = new ArrayList<>();
        for (Prediction prediction : rejecting) {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("partition", prediction.partition());
            fields.put("refusal", prediction.refusal());
            fields.put("reason", prediction.reason());
            partitions.add(fields);
        }
        return partitions;
    }
}
