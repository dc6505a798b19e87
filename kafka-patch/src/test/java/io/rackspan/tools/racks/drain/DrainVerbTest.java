// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.drain;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.drain.DrainVerb.Request;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class DrainVerbTest {

    private final FakeDrainCluster cluster = new FakeDrainCluster();
    private boolean dryRun;
    private boolean force;
    private int waitSeconds;

    @TempDir
    Path folder;

    private Path file() {
        return folder.resolve("drain.json");
    }

    private CapturedOutput run(boolean undo, Integer... brokers) throws Exception {
        Request request = new Request(new TreeSet<>(List.of(brokers)), undo, dryRun, force, waitSeconds, file());
        return CapturedOutput.of(false,
            output -> DrainVerb.run(cluster, cluster.read(), DrainState.read(file(), "id"), request, output));
    }

    private CapturedOutput drain(Integer... brokers) throws Exception {
        return run(false, brokers);
    }

    private CapturedOutput undo(Integer... brokers) throws Exception {
        return run(true, brokers);
    }

    private Map<String, Partition> threeTopics() {
        cluster.put("led", List.of(1, 3, 4));
        cluster.put("second", List.of(3, 1, 4));
        cluster.put("other", List.of(2, 3, 4));
        return Map.copyOf(cluster.partitions);
    }

    @Test
    void drainedBrokersGoLastAndUndoRestoresTheOrder() throws Exception {
        Map<String, Partition> before = threeTopics();
        assertEquals("Fully drained broker 1: 1 leader moved.", drain(1).firstLine());
        assertEquals(List.of("4 [4, 3, 1]", "3 [3, 4, 1]", "2 [2, 3, 4]"),
            List.of(cluster.describe("led"), cluster.describe("second"), cluster.describe("other")));
        assertEquals("Fully drained broker 1: 0 leaders moved.", drain(1).firstLine());
        assertEquals(0, undo().exitCode());
        assertEquals(before, cluster.partitions);
        assertEquals(0, undo().exitCode());
        assertEquals(Map.of(), DrainState.read(file(), "id").original());
    }

    @Test
    void undoKeepsTheOrderOfAHiddenTopicForALaterRun() throws Exception {
        Map<String, Partition> before = threeTopics();
        drain(1);
        Partition hidden = cluster.partitions.remove("led");
        cluster.seesAllTopics = false;
        undo();
        cluster.partitions.put("led", hidden);
        cluster.seesAllTopics = true;
        assertEquals(0, undo().exitCode());
        assertEquals(before, cluster.partitions);
    }

    @Test
    void aDryRunChangesNothing() throws Exception {
        Map<String, Partition> before = threeTopics();
        dryRun = true;
        assertEquals("Dry run: 2 leaders would move off brokers 1, 2.", drain(1, 2).firstLine());
        assertEquals(before, cluster.partitions);
        assertFalse(Files.exists(file()));
    }

    @Test
    void aRunCanBeInterruptedAfterAnyChangeAndThenRepeatedOrUndone() throws Exception {
        Map<String, Partition> before = threeTopics();
        for (int changes = 0; changes < 3; changes++) {
            for (boolean repeat : List.of(true, false)) {
                cluster.changesUntilInterrupt = changes;
                assertThrows(InterruptedException.class, () -> drain(1));
                if (repeat) {
                    assertEquals(0, drain(1).exitCode());
                    assertEquals("4 [4, 3, 1]", cluster.describe("led"));
                    cluster.changesUntilInterrupt = changes;
                    assertThrows(InterruptedException.class, () -> undo(1));
                }
                assertEquals(0, undo(1).exitCode());
                assertEquals(before, cluster.partitions);
            }
        }
    }

    @Test
    void overlappingDrainsCanBeUndoneInAnyOrder() throws Exception {
        cluster.put("t", List.of(1, 2, 3));
        Files.createFile(file()); // As mktemp leaves it.
        drain(1);
        drain(2).assertContains("Drained now: brokers 1, 2.");
        assertEquals("3 [3, 1, 2]", cluster.describe("t"));
        undo(1);
        assertEquals("1 [1, 3, 2]", cluster.describe("t"));
        undo(2);
        assertEquals("1 [1, 2, 3]", cluster.describe("t"));
    }

    @Test
    void leadersAreSpreadOverTheRemainingBrokers() throws Exception {
        for (int i = 0; i < 200; i++) {
            cluster.put("t" + i, List.of(1, 3, 4));
        }
        assertTrue(drain(1).text().lines().count() <= Report.MAX_LINES);
        assertEquals(Map.of(3, 100L, 4, 100L), cluster.partitions.values().stream()
            .collect(Collectors.groupingBy(Partition::leader, Collectors.counting())));
    }

    @Test
    void partitionsThatCannotMoveAreNamedAndTheOthersMove() throws Exception {
        cluster.put("single", List.of(1));
        cluster.put("lagging", List.of(1, 3), 1);
        cluster.put("moving", List.of(1, 3, 4));
        cluster.put("narrow", List.of(1, 2));
        cluster.put("fine", List.of(1, 3, 4), 1, 4);
        cluster.reassigning.add(new TopicPartition("moving", 0));
        cluster.rejectedTopics.add("narrow");
        CapturedOutput result = drain(1);
        assertEquals("Only partly drained broker 1: 1 leader moved; 4 partitions cannot move.", result.firstLine());
        assertEquals(1, result.exitCode());
        result.assertContains("drained brokers\n  single-0", "in sync\n  lagging-0", "in progress\n  moving-0",
            "strict placement\n  narrow-0", "--wait 300");
        assertEquals("4 [4, 3, 1]", cluster.describe("fine"));
    }

    @Test
    void anotherReplicaIsTriedIfAnElectionFails() throws Exception {
        cluster.put("t", List.of(1, 3, 4));
        cluster.put("stuck", List.of(1, 3));
        cluster.put("u", List.of(1, 3, 4));
        cluster.unelectable.add(3);
        drain(1).assertContains("2 leaders moved", "was not elected\n  stuck-0");
        assertEquals(List.of("4 [4, 3, 1]", "4 [4, 3, 1]"), List.of(cluster.describe("t"), cluster.describe("u")));
    }

    @Test
    void undoWaitsForARestartedBroker() throws Exception {
        cluster.put("t", List.of(1, 3));
        drain(1);
        cluster.put("t", List.of(3, 1), 3);
        undo(1).assertContains("not in sync yet\n  t-0");
        waitSeconds = 600;
        cluster.onPause = () -> {
            cluster.partitions.compute("t", (__, now) -> now.withIsr(List.of(3, 1)));
        };
        assertEquals(0, undo(1).exitCode());
        assertEquals("1 [1, 3]", cluster.describe("t"));
    }

    @Test
    void undoKeepsALaterReassignment() throws Exception {
        cluster.put("t", List.of(1, 3));
        drain(1);
        cluster.put("t", List.of(4, 1));
        assertEquals(0, undo(1).exitCode());
        assertEquals("4 [4, 1]", cluster.describe("t"));
    }

    @Test
    void unsafeRequestsAreRejectedBeforeAnyChange() throws Exception {
        Map<String, Partition> before = threeTopics();
        assertThrows(UsageException.class, this::undo);
        assertThrows(UsageException.class, () -> drain(1, 2, 3, 4));
        cluster.level = 1;
        assertTrue(assertThrows(UsageException.class, () -> drain(1)).getMessage().contains("--force"));
        assertEquals(before, cluster.partitions);
        force = true;
        assertEquals(0, drain(1).exitCode());
        assertThrows(UsageException.class, () -> DrainState.read(file(), "another cluster"));
    }

    @Test
    void onlyForceDiscardsUnreplicatedRecords() throws Exception {
        threeTopics();
        cluster.unreplicated.add("led");
        CapturedOutput refused = drain(1);
        assertEquals(List.of(1, 1), List.of(refused.exitCode(), cluster.refusals));
        assertTrue(refused.text().contains("acks=1") && refused.text().contains("--force"), refused.text());
        force = true;
        assertEquals(0, drain(1).exitCode());
        cluster.unreplicated.clear();
        assertEquals(0, undo().exitCode());
        assertTrue(cluster.forced.isEmpty());
    }

    @Test
    void nothingChangesIfTheStateCannotBeSaved() {
        Map<String, Partition> before = threeTopics();
        folder = folder.resolve("missing");
        assertThrows(UsageException.class, () -> drain(1));
        assertEquals(before, cluster.partitions);
    }
}
