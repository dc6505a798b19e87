// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import io.rackspan.tools.kubernetes.Pod.State;

import com.fasterxml.jackson.databind.JsonNode;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The StatefulSets of a cluster, and the pods that they have or should have.
 *
 * @param revisions the chart's revision of each StatefulSet by name; empty until Kubernetes has processed its change
 * @param wouldCloseBrokers true if a restart would put a broker behind the NetworkPolicy, and nobody has agreed to that
 */
record Workload(Map<String, String> revisions, List<Pod> pods, boolean wouldCloseBrokers) {

    /** The label of the pods that the NetworkPolicy covers. As a StatefulSet's annotation, it is the agreement. */
    static final String DEFAULTS = "rackspan.io/defaults";

    /** Reads the lists that the Kubernetes API returns. */
    static Workload of(JsonNode statefulSets, JsonNode podList) {
        Map<String, JsonNode> existing = new HashMap<>();
        podList.path("items").forEach(pod -> existing.put(pod.at("/metadata/name").asText(), pod));
        Map<String, String> revisions = new TreeMap<>();
        List<Pod> pods = new ArrayList<>();
        boolean wouldCloseBrokers = false;
        for (JsonNode set : statefulSets.path("items")) {
            String name = set.at("/metadata/name").asText();
            JsonNode metadata = set.path("metadata");
            boolean isObserved = set.at("/status/observedGeneration").asLong() >= metadata.path("generation").asLong();
            revisions.put(name, isObserved ? metadata.path("annotations").path("rackspan.io/revision").asText() : "");
            boolean isUndecided =
                set.at("/spec/template/metadata/labels").has(DEFAULTS) && !metadata.path("annotations").has(DEFAULTS);
            int first = set.at("/spec/ordinals/start").asInt();
            for (int id = first; id < first + set.at("/spec/replicas").asInt(); id++) {
                JsonNode pod = existing.remove(name + "-" + id);
                wouldCloseBrokers |= isUndecided && pod != null && !pod.at("/metadata/labels").has(DEFAULTS);
                pods.add(pod(set, name + "-" + id, id, pod));
            }
        }
        // A pod that was scaled away counts until it is gone, because its replicas are about to leave their ISRs.
        existing.forEach((name, pod) -> {
            if ("StatefulSet".equals(pod.at("/metadata/ownerReferences/0/kind").asText())) {
                pods.add(new Pod(name, "", -1, false, false, State.ABSENT));
            }
        });
        return new Workload(revisions, pods, wouldCloseBrokers);
    }

    private static Pod pod(JsonNode set, String name, int id, JsonNode pod) {
        boolean isController = set.at("/spec/selector/matchLabels").path("app.kubernetes.io/component").asText()
            .equals("controller");
        if (pod == null || pod.path("metadata").hasNonNull("deletionTimestamp")) {
            return new Pod(name, "", id, isController, false, State.ABSENT);
        }
        JsonNode revision = pod.at("/metadata/labels/controller-revision-hash");
        boolean outdated = !revision.equals(set.at("/status/updateRevision"));
        JsonNode container = find(pod.at("/status/containerStatuses"), "name", "kafka");
        boolean hasFailed = !container.path("state").has("running") || container.path("restartCount").asInt() > 0;
        JsonNode created = pod.at("/metadata/creationTimestamp");
        long createdMs = created.isTextual() ? Instant.parse(created.asText()).toEpochMilli() : Long.MAX_VALUE;
        return new Pod(name, pod.at("/metadata/uid").asText(), id, isController, outdated,
            state(pod.path("status"), container), createdMs, hasFailed);
    }

    private static State state(JsonNode status, JsonNode container) {
        if (find(status.path("conditions"), "type", "Ready").path("status").asText().equals("True")) {
            return State.READY;
        }
        return container.path("started").asBoolean() ? State.UNREADY : State.STARTING;
    }

    private static JsonNode find(JsonNode array, String field, String value) {
        for (JsonNode element : array) {
            if (element.path(field).asText().equals(value)) {
                return element;
            }
        }
        return array.path(field); // a missing node
    }
}
