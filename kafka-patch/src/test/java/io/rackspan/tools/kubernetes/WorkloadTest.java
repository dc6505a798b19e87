// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import io.rackspan.tools.kubernetes.Pod.State;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

class WorkloadTest {

    private static final ObjectMapper YAML = new YAMLMapper();

    @Test
    void readsTheListsOfKubernetes() throws IOException {
        Workload workload = Workload.of(YAML.readTree("""
            items:
            - metadata: {name: a, generation: 2, annotations: {rackspan.io/revision: r}}
              spec: {replicas: 4, ordinals: {start: 100}}
              status: {observedGeneration: 2, updateRevision: new}
            - metadata: {name: c, generation: 3, annotations: {rackspan.io/revision: r}}
              spec: {replicas: 1, selector: {matchLabels: {app.kubernetes.io/component: controller}}}
              status: {observedGeneration: 2, updateRevision: old}
            """), YAML.readTree("""
            items:
            - metadata:
                {name: a-100, uid: u, creationTimestamp: "1970-01-01T00:00:07Z", labels: {controller-revision-hash: o}}
              status:
                conditions: [{type: PodScheduled, status: "False"}, {type: Ready, status: "True"}]
                containerStatuses: [{name: kafka, restartCount: 0, state: {running: {}}}]
            - metadata: {name: a-101, uid: v, labels: {controller-revision-hash: new}}
              status:
                containerStatuses:
                - {name: sidecar, started: false}
                - {name: kafka, started: true, restartCount: 1, state: {running: {}}}
            - metadata: {name: a-102, uid: w, deletionTimestamp: now, labels: {controller-revision-hash: old}}
              status: {conditions: [{type: Ready, status: "True"}]}
            - metadata: {name: a-104, uid: x, ownerReferences: [{kind: StatefulSet}]}
            - metadata: {name: c-0, uid: y, labels: {controller-revision-hash: old}}
              status: {phase: Pending}
            - metadata: {name: a-tool, uid: z}
            """));
        assertEquals(Map.of("a", "r", "c", ""), workload.revisions());
        assertEquals(List.of(
            new Pod("a-100", "u", 100, false, true, State.READY, 7_000, false),
            new Pod("a-101", "v", 101, false, false, State.UNREADY, Long.MAX_VALUE, true),
            new Pod("a-102", "", 102, false, false, State.ABSENT),
            new Pod("a-103", "", 103, false, false, State.ABSENT),
            new Pod("c-0", "y", 0, true, false, State.STARTING, Long.MAX_VALUE, true),
            new Pod("a-104", "", -1, false, false, State.ABSENT)), workload.pods());
    }

    @ParameterizedTest(name = "annotations {0}, labels of the pod {1}")
    @CsvSource({"'','',true", "rackspan.io/defaults: '6','',false", "'',rackspan.io/defaults: '6',false"})
    void onlyAnEarlierReleasesPodNeedsAChoice(String annotations, String labels, boolean asks) throws IOException {
        Workload workload = Workload.of(YAML.readTree("""
            items:
            - metadata: {name: a, annotations: {%s}}
              spec: {replicas: 2, template: {metadata: {labels: {rackspan.io/defaults: "6"}}}}
            """.formatted(annotations)), YAML.readTree("items: [metadata: {name: a-0, labels: {" + labels + "}}]"));
        assertEquals(asks, workload.wouldCloseBrokers());
    }
}
