// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.roll.FakeRollCluster.Script;

import com.fasterxml.jackson.databind.JsonNode;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;

import static io.rackspan.tools.racks.roll.FakeRollCluster.NEVER;
import static io.rackspan.tools.racks.roll.RollOrderTest.TWO;
import static io.rackspan.tools.racks.roll.RollOrderTest.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Commands and nodes that misbehave, and the resumption of the roll afterwards. */
class RollFailureTest {

    private static final List<Integer> ALL = List.of(1, 2, 3, 4, 5, 6, 103, 105, 101);

    @TempDir
    Path folder;

    private Path file;
    private FakeRollCluster cluster;

    @BeforeEach
    void createCluster() {
        file = folder.resolve("roll.json");
        cluster = new FakeRollCluster(file, "aabbcc", 101, 103, 105).topic("orders", TWO, "135", "246");
    }

    private void misbehave(int id, Script script) {
        cluster.script = target -> target.ids().contains(id) ? script : Script.NORMAL;
    }

    private void assertStops(String kind, String nodes, List<Integer> commands) throws Exception {
        CapturedOutput stopped = cluster.roll("-ojson", "--wait=200");
        JsonNode failure = stopped.json().get("failure");
        assertEquals(List.of(1, kind, nodes), List.of(stopped.exitCode(), failure.path("kind").asText(),
            failure.path("nodes").toString()), stopped.text());
        assertEquals(commands, cluster.commands);
    }

    private void assertResumes(Integer... commands) throws Exception {
        cluster.script = __ -> Script.NORMAL;
        cluster.commands.clear();
        assertEquals("Restarted 9 nodes; all have caught up.", cluster.roll("--resume").firstLine());
        assertEquals(List.of(commands), cluster.commands);
        assertFalse(Files.exists(file));
    }

    @Test
    void aCommandThatDoesNothingDoesNotCount() throws Exception {
        misbehave(4, Script.NOTHING);
        assertStops("not-restarted", "[4]", List.of(1, 2, 3, 4));
        assertResumes(4, 5, 6, 103, 105, 101);
    }

    @Test
    void aPauseIsNoRestart() throws Exception {
        cluster.script = __ -> Script.NOTHING;
        cluster.pause(1, 5_000, 30_000);
        assertStops("not-restarted", "[1]", List.of(1, 2));
    }

    @Test
    void aCommandThatReturnsBeforeItsNodeStopsIsAwaited() throws Exception {
        cluster.script = __ -> new Script(0, 0, 60_000, 70_000, 200_000);
        assertEquals(0, cluster.roll().exitCode());
        assertEquals(ALL, cluster.commands);
        assertTrue(cluster.now() > 6 * 200_000);
    }

    @Test
    void controllersBehindAFirewallAreConfirmedByTheirFetches() throws Exception {
        cluster.firewalled.addAll(List.of(101, 103, 105));
        misbehave(105, Script.NOTHING);
        assertStops("not-restarted", "[105]", ALL.subList(0, 8));
        assertResumes(105, 101);
        assertTrue(cluster.progress.toString().contains("This host cannot connect to controller 103"));
    }

    @Test
    void aFailedCommandRunsAgainAlthoughItsNodeIsDown() throws Exception {
        misbehave(3, new Script(7, 1_500, 1_000, NEVER, NEVER));
        cluster.roll().assertContains("The roll has stopped after 2 of 9 nodes.",
            "The command for broker 3 exited with 7.", "--resume", file.toString());
        assertResumes(3, 5, 6, 103, 105, 101);
    }

    @Test
    void aCommandThatHangsIsTerminated() throws Exception {
        misbehave(2, new Script(0, NEVER, 1_000, 6_000, 7_000));
        assertStops("command-timeout", "[2]", List.of(1, 2));
        assertEquals(List.of(2), cluster.terminated);
        assertResumes(2, 3, 4, 5, 6, 103, 105, 101);
    }

    @Test
    void aBrokerThatDoesNotCatchUpIsAwaitedAgainWithoutASecondRestart() throws Exception {
        misbehave(2, new Script(0, 2_000, 1_000, 6_000, 500_000));
        assertStops("not-back", "[2]", List.of(1, 2));
        assertResumes(3, 4, 5, 6, 103, 105, 101);
    }

    @Test
    void aVoterThatDoesNotCatchUpStopsTheRoll() throws Exception {
        misbehave(103, new Script(0, 2_000, 1_000, 6_000, NEVER));
        assertStops("not-back", "[103]", ALL.subList(0, 7));
    }

    @Test
    void aReplicaThatWasNotInSyncBeforeIsNotAwaited() throws Exception {
        cluster.topic("broken", Map.of(), "135").neverInSync.add("broken@1");
        misbehave(1, new Script(0, 2_000, 1_000, 6_000, 500_000));
        assertStops("not-back", "[1]", List.of(1, 2));
        assertResumes(3, 4, 5, 6, 103, 105, 101);
    }

    @Test
    void aFinishedNodeThatFailsLaterStopsTheRoll() throws Exception {
        cluster.script = target -> {
            if (target.ids().contains(103)) {
                cluster.schedule(1, 0, NEVER, NEVER);
            }
            return Script.NORMAL;
        };
        assertStops("not-running", "[1]", ALL.subList(0, 7));
    }

    @Test
    void failedReadingsAreRepeatedUntilTheLimit() throws Exception {
        cluster.script = target -> {
            cluster.unreadableUntilMs = target.ids().contains(103) ? NEVER : cluster.now() + 40_000;
            return Script.NORMAL;
        };
        CapturedOutput stopped = cluster.roll("--wait=100");
        assertEquals(3, stopped.exitCode());
        stopped.assertContains("after 6 of 9 nodes", "The controller quorum is not available");
        cluster.unreadableUntilMs = 0;
        assertResumes(105, 101);
    }

    @Test
    void anInterruptionAtAnyTimeRepeatsAtMostTheCommandsThatWereRunning() throws Exception {
        for (long atMs = 500; atMs < 105_000; atMs += 1_300) {
            createCluster();
            cluster.interruptAtMs = atMs;
            assertThrows(InterruptedException.class, cluster::roll);
            List<Integer> running;
            try (RollState state = RollState.read(file, "cluster", true)) {
                running = List.copyOf(state.started());
            }
            assertEquals(0, cluster.roll("--resume").exitCode());
            for (int id : ALL) {
                assertEquals(running.contains(id) ? 2 : 1, Collections.frequency(cluster.commands, id), "at " + atMs);
            }
        }
    }

    @Test
    void theStateFileIsUsedOnlyOnRequestAndByOneRoll() throws Exception {
        assertRefused("There is no roll to resume", cluster, "--resume");
        misbehave(1, Script.NOTHING);
        cluster.roll();
        assertRefused("is not finished. Add --resume", cluster);
        try (RollState other = RollState.read(file, "cluster", true)) {
            other.lock();
            assertRefused("another roll is using this file", cluster, "--resume");
        }
        assertTrue(assertThrows(UsageException.class, () -> RollState.read(file, "other", true)).getMessage()
            .contains("belongs to cluster cluster"));
        Files.writeString(file, "{\"clusterId\": \"cluster\", \"drained\": []}");
        assertRefused("not written by roll", cluster, "--resume");
        cluster = new FakeRollCluster(folder.resolve("missing/roll.json"), "abc", 101, 102, 103);
        assertRefused("its directory does not exist", cluster);
        assertEquals(List.of(), cluster.commands);
    }
}
