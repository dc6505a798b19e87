// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import io.rackspan.tools.kubernetes.Pod.State;
import io.rackspan.tools.kubernetes.RemovalCheck.Verdict;

import org.apache.kafka.common.TopicPartition;

import com.fasterxml.jackson.databind.ObjectMapper;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

class RemovalCheckTest {

    private static final List<TopicPartition> ORDERS = List.of(new TopicPartition("orders", 0));
    private static final RemovalCheck.Kafka FILLED = () -> Map.of(100, ORDERS, 101, ORDERS, 7, ORDERS);
    private static final RemovalCheck.Kafka SILENT = () -> {
        throw new IOException("No response.");
    };

    @Test
    void brokerWithReplicasStaysAlsoWhileItIsDown() throws InterruptedException {
        for (State state : State.values()) {
            Verdict verdict = RemovalCheck.judge(pods(State.READY, state), Set.of("a-100"), FILLED);
            assertEquals(RemovalCheck.REJECTED, verdict.exitCode());
            assertTrue(verdict.text().contains("Broker 101 still has replicas of orders-0."), verdict.text());
            assertTrue(verdict.text().contains("--empty 101 "), verdict.text());
        }
    }

    @Test
    void renamedZoneIsARemoval() throws InterruptedException {
        assertEquals(RemovalCheck.REJECTED, exitCode(State.READY, FILLED, "b-100", "b-101", "b-102"));
    }

    @Test
    void emptyBrokerMayGoWhateverBrokersOutsideTheChartHold() throws InterruptedException {
        assertEquals(RemovalCheck.ALLOWED, exitCode(State.READY, FILLED, "a-100", "a-101"));
    }

    @Test
    void changeThatRemovesNoBrokerNeedsNoCluster() throws InterruptedException {
        assertEquals(RemovalCheck.ALLOWED, exitCode(State.READY, SILENT, "a-100", "a-101", "a-102", "a-103"));
        assertEquals(RemovalCheck.ALLOWED, RemovalCheck.judge(List.of(), Set.of("a-100"), SILENT).exitCode());
    }

    @Test
    void onlyAClusterThatIsDownMayLoseUncheckedBrokers() throws InterruptedException {
        assertEquals(RemovalCheck.UNKNOWN, exitCode(State.READY, SILENT, "a-100"));
        Verdict verdict = RemovalCheck.judge(pods(State.STARTING, State.UNREADY), Set.of("a-100"), SILENT);
        assertEquals(RemovalCheck.ALLOWED, verdict.exitCode());
        assertTrue(verdict.text().startsWith("Warning: The change removes a-101, a-102."), verdict.text());
    }

    @Test
    void onlyRunningBrokersOfAnEarlierChartNeedAChoice() throws IOException {
        assertTrue(hasEarlierDefaults("broker", "rackspan.io/revision"));
        assertFalse(hasEarlierDefaults("broker", "rackspan.io/defaults"));
        assertFalse(hasEarlierDefaults("controller", "rackspan.io/revision"));
        assertFalse(RemovalCheck.hasEarlierDefaults(new ObjectMapper().readTree("{\"items\": []}")));
    }

    private static boolean hasEarlierDefaults(String component, String annotation) throws IOException {
        return RemovalCheck.hasEarlierDefaults(new ObjectMapper().readTree("""
            {"items": [{"metadata": {"annotations": {"%s": "6"}},
                        "spec": {"selector": {"matchLabels": {"app.kubernetes.io/component": "%s"}}}}]}
            """.formatted(annotation, component)));
    }

    private static int exitCode(State state, RemovalCheck.Kafka kafka, String... kept) throws InterruptedException {
        return RemovalCheck.judge(pods(state, state), Set.of(kept), kafka).exitCode();
    }

    /** The last pod was scaled away earlier, and is still shutting down. */
    private static List<Pod> pods(State first, State others) {
        return List.of(new Pod("controller-0", "c", 0, true, false, State.READY),
            new Pod("a-100", "u", 100, false, false, first), new Pod("a-101", "v", 101, false, false, others),
            new Pod("a-102", "w", 102, false, false, others), new Pod("a-104", "", -1, false, false, State.ABSENT));
    }
}
