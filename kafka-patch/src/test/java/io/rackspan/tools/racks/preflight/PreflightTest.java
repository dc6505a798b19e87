// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.preflight;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TimeoutException;

import io.rackspan.metadata.level.LevelObstacles;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.PlannedSettings;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.connect.StockSettings.Own;
import io.rackspan.tools.racks.preflight.PreflightReport.LevelCheck;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class PreflightTest {

    private static final String SCOPE = "acks.all.scope";
    private static final Map<String, String> VALUES = Map.of(Views.MIN_RACKS, "2", SCOPE, "min.insync.replicas");
    private static final Own TOPIC = new Own(new ConfigResource(ConfigResource.Type.TOPIC, "t"), VALUES);
    private static final String PRODUCERS = "Producers are writing.";

    /** One topic, whose electable set is in use while it has acks.all.scope. */
    private static final class OneTopic implements StockRollback.Cluster {
        private final Map<String, String> stored = new TreeMap<>(VALUES);
        private final List<String> deleted = new ArrayList<>();
        private String standingReason = "";
        private String lateReason = "";
        private boolean keepsElectableSet;
        private boolean timesOut;

        @Override
        public String reasonsAgainst() {
            boolean hasSet = keepsElectableSet || stored.containsKey(SCOPE);
            return (LevelObstacles.settings(stored.keySet()) + " " + standingReason
                + (hasSet ? " " + LevelObstacles.electableSets(List.of("t")) : "")).trim();
        }

        @Override
        public String lower() throws ExecutionException {
            if (timesOut) {
                throw new ExecutionException(new TimeoutException());
            }
            return lateReason;
        }

        @Override
        public void remove(Own settings) {
            deleted.addAll(settings.values().keySet());
            stored.keySet().removeAll(settings.values().keySet());
        }

        @Override
        public void restore(Own settings) {
            stored.putAll(settings.values());
        }
    }

    private final OneTopic cluster = new OneTopic();
    private final List<String> progress = new ArrayList<>();

    private StockRollback.Outcome rollBack() throws Exception {
        return new StockRollback(cluster, 0, progress::add).run(List.of(TOPIC));
    }

    @Test
    void rollbackPrintsEachValueAndRemovesTheScopeFirst() throws Exception {
        assertEquals(new StockRollback.Outcome("", List.of(TOPIC)), rollBack());
        assertEquals(Map.of(), cluster.stored);
        assertEquals(List.of("Removing acks.all.scope=min.insync.replicas of topic t",
            "Removing min.insync.racks=2 of topic t"), progress);
    }

    @Test
    void rollbackRemovesNothingIfTheControllerHasAnotherReason() throws Exception {
        cluster.standingReason = PRODUCERS;
        assertEquals(new StockRollback.Outcome(PRODUCERS, List.of()), rollBack());
        assertEquals(List.of(), cluster.deleted);
    }

    @Test
    void rollbackKeepsTheRacksIfAnElectableSetStays() throws Exception {
        cluster.keepsElectableSet = true;
        assertEquals(LevelObstacles.electableSets(List.of("t")), rollBack().reasons());
        assertEquals(List.of(SCOPE), cluster.deleted);
        assertEquals(VALUES, cluster.stored);
    }

    @Test
    void rollbackRestoresTheSettingsIfTheDowngradeIsRejected() throws Exception {
        cluster.lateReason = PRODUCERS;
        assertEquals(new StockRollback.Outcome(PRODUCERS, List.of()), rollBack());
        assertEquals(VALUES, cluster.stored);
    }

    @Test
    void rollbackRestoresTheSettingsIfTheDowngradeFails() {
        cluster.timesOut = true;
        assertThrows(ExecutionException.class, this::rollBack);
        assertEquals(VALUES, cluster.stored);
    }

    private static ClusterView topicsInOneRack() {
        return Views.of("aab", IntStream.range(0, 200)
            .mapToObj(i -> Views.topic("t" + i, Map.of(), Views.partition(List.of(1, 2)))).toArray(Topic[]::new));
    }

    @Test
    void rejectedLevelIsTheVerdictEvenIfNoWriteIsAffected() throws Exception {
        ClusterView view = topicsInOneRack();
        CapturedOutput.Command command = output -> new PreflightReport(view, view, view.topics().values(), output)
            .printLevel(new LevelCheck((short) 2, (short) 1, Verdict.NO, PRODUCERS), PlannedReserves.NONE);
        assertEquals(new CapturedOutput(1, "The controller would reject level 1.\nCause: " + PRODUCERS + "\n"),
            CapturedOutput.of(false, command));
        assertEquals("no", CapturedOutput.of(true, command).json().at("/levelChange/accepted").asText());
    }

    @Test
    void topicsThatWouldRejectWritesAreGrouped() throws Exception {
        ClusterView view = topicsInOneRack();
        ClusterView planned = PlannedSettings.apply(view, Map.of(Views.MIN_RACKS, "2"), null);
        CapturedOutput printed = CapturedOutput.of(false,
            output -> new PreflightReport(view, planned, view.topics().values(), output).printSettings());
        assertEquals(1, printed.exitCode());
        assertEquals("200 of 200 topics would begin to reject writes.", printed.firstLine());
        assertTrue(printed.text().lines().count() < 10, printed.text());
    }
}
