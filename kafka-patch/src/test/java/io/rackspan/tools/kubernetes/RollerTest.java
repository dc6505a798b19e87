// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

import io.rackspan.tools.kubernetes.Pod.State;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.MockTime;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

class RollerTest implements Roller.Kubernetes, Roller.Kafka {

    private static final List<Integer> NODES = List.of(0, 1, 2, 100, 101, 200);

    private final MockTime time = new MockTime();
    private final Roller roller = new Roller(this, this, "new", time);
    private final Map<Integer, Pod> pods = new TreeMap<>();
    private final Map<String, String> revisions = new TreeMap<>(Map.of("kafka-a", "new", "kafka-b", "new"));
    private final Set<Integer> notOkToStop = new HashSet<>();
    private final List<Integer> evicted = new ArrayList<>();
    private final List<Integer> deleted = new ArrayList<>();
    private String clusterId = "known";
    private boolean budgetAllows = true;
    private boolean wouldCloseBrokers;

    RollerTest() {
        NODES.forEach(id -> set(id, true, State.READY));
    }

    @Test
    void restartsControllersFirstAndTheActiveOneLast() throws InterruptedException {
        for (int done = 0; done < NODES.size(); done++) {
            assertTrue(roller.step().startsWith("Evicted"));
            set(evicted.get(done), false, State.READY);
        }
        assertEquals(List.of(1, 2, 0, 100, 101, 200), evicted);
        assertEquals(Roller.UP_TO_DATE, roller.step());
    }

    @ParameterizedTest
    @EnumSource(names = {"ABSENT", "STARTING", "UNREADY"})
    void waitsForAnUpdatedPodHoweverLongItTakes(State state) throws InterruptedException {
        set(1, false, state);
        assertEquals("Waiting for pod-1.", stepTwice());
        assertNothingStopped();
    }

    @Test
    void noBrokerIsClosedToOtherNamespacesBeforeTheOperatorAgrees() throws InterruptedException {
        wouldCloseBrokers = true;
        set(100, true, State.STARTING);
        assertTrue(stepTwice().contains("kubectl annotate statefulset"));
        assertNothingStopped();
    }

    @Test
    void readyPodsAreNotEnoughWithoutOkToStop() throws InterruptedException {
        notOkToStop.add(1);
        assertEquals("Waiting until it is OK to stop pod-1.", stepTwice());
        assertNothingStopped();
    }

    @Test
    void rejectedEvictionIsReportedAndRepeated() throws InterruptedException {
        budgetAllows = false;
        assertEquals("Trying again. No budget.", stepTwice());
        assertNothingStopped();
        budgetAllows = true;
        roller.step();
        assertEquals(List.of(1), evicted);
    }

    @Test
    void waitsForAHalfAppliedChange() throws InterruptedException {
        revisions.put("kafka-b", "old");
        set(100, true, State.STARTING);
        assertEquals("Waiting for the StatefulSets [kafka-b] to be applied with revision new.", stepTwice());
        revisions.clear();
        assertTrue(stepTwice().startsWith("Waiting for the StatefulSets"));
        assertNothingStopped();
    }

    @Test
    void unreadyOutdatedPodGoesFirst() throws InterruptedException {
        set(200, true, State.UNREADY);
        roller.step();
        assertEquals(List.of(200), evicted);
    }

    @Test
    void outdatedPodThatCannotStartIsDeleted() throws InterruptedException {
        set(100, true, State.STARTING);
        stepTwice();
        assertEquals(List.of(100), deleted);
        assertEquals(List.of(), evicted);
    }

    @ParameterizedTest
    @EnumSource(names = {"ABSENT", "STARTING", "UNREADY"})
    void failingUpdatedBrokerKeepsTheChangeFromARecoveringOne(State state) throws InterruptedException {
        List.of(0, 1, 2).forEach(id -> set(id, false, State.READY));
        set(100, false, state);
        set(200, true, State.STARTING);
        assertEquals("Waiting for pod-100 before replacing pod-200.", stepTwice());
        assertNothingStopped();
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "1, 200", "100, 2"})
    void failingUpdatedPodKeepsTheChangeFromBothRoles(int updated, int slow) throws InterruptedException {
        set(updated, false, State.STARTING);
        set(slow, true, State.STARTING);
        stepTwice();
        assertNothingStopped();
    }

    @Test
    void untriedChangeReachesOnlyTheYoungestStalledPod() throws InterruptedException {
        List.of(100, 101, 200).forEach(id -> set(id, true, State.STARTING, 0, false));
        set(101, true, State.STARTING, 1, true);
        stepTwice();
        set(101, false, State.STARTING, 2, true);
        stepTwice();
        assertEquals(List.of(101), deleted);
        set(101, false, State.READY, 2, true);
        roller.step();
        assertEquals(List.of(101, 100, 200), deleted);
    }

    @Test
    void rollbackRepairsTheBrokenPodWhileAnOlderOneRecovers() throws InterruptedException {
        NODES.forEach(id -> set(id, false, State.READY, 0, false));
        set(200, false, State.STARTING, 0, true);
        set(100, true, State.STARTING, 1, true);
        stepTwice();
        assertEquals(List.of(100), deleted);
    }

    @Test
    void controllersOfADownClusterAreReplacedUnlessAnUpdatedOneHasFailed() throws InterruptedException {
        NODES.forEach(id -> set(id, true, State.STARTING, 0, true));
        set(1, false, State.STARTING, 1, true);
        stepTwice();
        assertNothingStopped();
        set(1, false, State.STARTING, 1, false);
        roller.step();
        assertEquals(List.of(0, 2), deleted);
    }

    @Test
    void downClusterIsRepairedControllersFirst() throws InterruptedException {
        NODES.forEach(id -> set(id, true, State.STARTING, id, true));
        roller.step();
        time.sleep(Roller.STALLED_MS);
        for (List<Integer> batch : List.of(List.of(2, 1, 0), List.of(200), List.of(101, 100))) {
            roller.step();
            assertEquals(batch, deleted);
            batch.forEach(id -> set(id, false, State.READY));
            deleted.clear();
        }
        assertEquals(Roller.UP_TO_DATE, roller.step());
    }

    @Test
    void brokersWithoutQuorumDoNotDelayTheRepairOfAController() throws InterruptedException {
        NODES.forEach(id -> set(id, id < 100, id == 0 ? State.READY : State.STARTING));
        stepTwice();
        assertEquals(List.of(1), deleted);
    }

    @Test
    void podOfARestartedKubeletIsNotDeleted() throws InterruptedException {
        notOkToStop.addAll(NODES);
        for (State state : List.of(State.STARTING, State.READY, State.STARTING)) {
            set(100, true, state);
            roller.step();
            time.sleep(Roller.STALLED_MS);
        }
        assertNothingStopped();
    }

    @Test
    void controllersWithoutQuorumAreDeletedOnlyWhileNoBrokerRuns() throws InterruptedException {
        notOkToStop.addAll(NODES);
        NODES.forEach(id -> set(id, id < 100, id <= 100 ? State.UNREADY : State.STARTING));
        stepTwice();
        assertNothingStopped();
        set(100, false, State.STARTING);
        stepTwice();
        assertEquals(List.of(0, 1, 2), deleted);
    }

    @Test
    void clusterIdIsCreatedOnce() throws InterruptedException {
        clusterId = null;
        NODES.forEach(id -> set(id, false, State.STARTING));
        roller.step();
        Uuid created = Uuid.fromString(clusterId);
        roller.step();
        assertEquals(created.toString(), clusterId);
    }

    @Test
    void runningClusterGetsNoNewIdAndNoRestart() throws InterruptedException {
        clusterId = null;
        assertTrue(stepTwice().startsWith("The ConfigMap kafka-cluster-id is missing"));
        assertNull(clusterId);
        assertNothingStopped();
    }

    private void set(int id, boolean outdated, State state) {
        pods.put(id, new Pod("pod-" + id, "uid-" + id, id, id < 100, outdated, state));
    }

    private void set(int id, boolean outdated, State state, long createdMs, boolean hasFailed) {
        pods.put(id, new Pod("pod-" + id, "uid-" + id, id, id < 100, outdated, state, createdMs, hasFailed));
    }

    private String stepTwice() throws InterruptedException {
        roller.step();
        time.sleep(Roller.STALLED_MS);
        return roller.step();
    }

    private void assertNothingStopped() {
        assertEquals(List.of(), evicted);
        assertEquals(List.of(), deleted);
    }

    @Override
    public Workload workload() {
        return new Workload(revisions, List.copyOf(pods.values()), wouldCloseBrokers);
    }

    @Override
    public boolean hasClusterId() {
        return clusterId != null;
    }

    @Override
    public void createClusterId(String id) {
        clusterId = id;
    }

    @Override
    public void evict(Pod pod) throws IOException {
        if (!budgetAllows) {
            throw new IOException("No budget.");
        }
        evicted.add(pod.nodeId());
    }

    @Override
    public void delete(Pod pod) {
        deleted.add(pod.nodeId());
    }

    @Override
    public int activeController() {
        return 0;
    }

    @Override
    public boolean isOkToStop(int nodeId) {
        return !notOkToStop.contains(nodeId);
    }
}
