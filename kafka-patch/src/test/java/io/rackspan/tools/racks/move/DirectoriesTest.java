// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.config.ReserveConfigs;
import io.rackspan.config.ReserveRule;
import io.rackspan.prediction.ClusterView;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.connect.BrokerReserve;
import io.rackspan.tools.racks.move.Disks.Disk;
import io.rackspan.tools.racks.move.Inventory.State;
import io.rackspan.tools.racks.move.Inventory.Storage;
import io.rackspan.tools.racks.move.Mover.Outcome;
import io.rackspan.tools.racks.move.Volume.Directory;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.errors.KafkaStorageException;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Every new replica gets a log directory with room. The reserve has the size of one partition. */
final class DirectoriesTest {

    private static final long MB = 1 << 20;
    private static final TopicPartition FIRST = new TopicPartition("t", 0);

    private final ClusterView view = Views.of("abb", Clusters.topic("t", 8, 1, 2));
    private final FakeMoveCluster cluster = new FakeMoveCluster(view);
    private final List<String> lines = new ArrayList<>();

    private static Map<String, Long> counts(Map<TopicPartitionReplica, String> directories) {
        return directories.values().stream().collect(Collectors.groupingBy(path -> path, Collectors.counting()));
    }

    private Plan emptied(Disk... disks) {
        return Planner.plan(Disks.set(Clusters.sized(view), 3, disks), Clusters.emptied(2));
    }

    private Outcome run(Goal goal) throws Exception {
        Inventory inventory = cluster.read();
        return new Mover(cluster, goal, 20, new Progress(lines::add, Clusters.SIZE))
            .run(inventory, Planner.plan(inventory, goal));
    }

    @Test
    void everyGoalAvoidsTheSmallDiskAndWritesItsChoice() {
        Inventory inventory = Disks.set(Clusters.sized(Views.of("abb", Clusters.topic("t", 8, 1, 2))), 3,
            Disks.empty("/small", 4, 2.5), Disks.empty("/large", 100, 95));
        for (Goal goal : List.of(Clusters.emptied(2), Clusters.balanced(0), new Goal.Repaired(t -> true, 2, 3, 8))) {
            Plan plan = Planner.plan(inventory, goal);
            assertEquals(Map.of("/large", (long) plan.moves().size()), counts(plan.directories()), goal.toString());
            String written = new ObjectMapper().valueToTree(plan.document()).at("/partitions/0/log_dirs").toString();
            assertTrue(written.endsWith("\"any\",\"/large\"]"), written);
        }
    }

    @Test
    void aBrokerWithOneDirectoryNeedsNoChoice() {
        Plan plan = emptied(Disks.empty("/data", 100, 95));
        assertEquals(List.of(8, 0), List.of(plan.moves().size(), plan.directories().size()));
        assertFalse(plan.document().toString().contains("log_dirs"));
    }

    @Test
    void aPartitionThatFitsOnlyIntoTheSumOfTheDisksIsRejected() {
        Inventory inventory = Disks.set(Clusters.sized(view), 3, Disks.empty("/0", 10, 2.8), Disks.empty("/1", 9, 2.9));
        String message = assertThrows(UsageException.class,
            () -> RebalanceVerbTest.dryRun(inventory, false, "--empty 2")).getMessage();
        assertTrue(message.contains("too little free space in any one log directory"), message);
    }

    @Test
    void directoriesOnOneVolumeShareItsRoomAndNewDisksOfOneModelDoNot() {
        Plan shared = emptied(Disks.empty("/0", 100, 7), Disks.empty("/1", 100, 7));
        assertEquals(Map.of("/0", 2L, "/1", 2L), counts(shared.directories()));
        assertEquals(4, shared.impossible().size());
        assertEquals(Map.of("/0", 4L, "/1", 4L),
            counts(emptied(Disks.empty("/0", 7, 7), Disks.empty("/1", 7, 7)).directories()));
    }

    @Test
    void aBlankVolumeWithTwoDirectoriesIsNotOverfilled() throws Exception {
        cluster.disks = inventory -> {
            double free = 7 - Clusters.bytes(inventory, 3) / (double) Clusters.SIZE;
            Disks.set(inventory, 3, new Disk("/0", 7, free, id -> true), Disks.empty("/1", 7, free));
        };
        Outcome outcome = run(Clusters.emptied(2));
        assertEquals(List.of(4, 4), List.of(cluster.starts, outcome.blocked().size()));
        assertTrue(outcome.blocked().values().stream().allMatch(text -> text.contains("too little free space")));
    }

    @Test
    void aDirectoryThatFillsUpBeforeTheStartIsReplaced() throws Exception {
        cluster.disks = inventory ->
            Disks.set(inventory, 3, Disks.empty("/0", 900, 800), Disks.empty("/1", 100, 50));
        cluster.events.put(1, () -> cluster.disks = inventory ->
            Disks.set(inventory, 3, Disks.empty("/0", 900, 1), Disks.empty("/1", 100, 50)));
        assertEquals(Map.of(), run(Clusters.emptied(2)).blocked());
        assertEquals(Map.of("/1", 8L), counts(cluster.directories));
    }

    @Test
    void runningCopiesUseUpTheRoomOfTheirOwnDirectory() {
        List.of(0, 1).forEach(i ->
            cluster.running.put(new TopicPartition("t", i), new Move("t", i, List.of(1, 2), List.of(1, 3))));
        Inventory inventory = Disks.set(cluster.read(), 3, new Disk("/0", 10, 4, id -> true), Disks.empty("/1", 9, 6));
        assertEquals(Map.of("/1", 3L), counts(Planner.plan(inventory, Clusters.emptied(2)).directories()));
    }

    @Test
    void aMoveIntoAFullDirectoryEndsTheRunWithThatReason() throws Exception {
        cluster.held.add("t");
        cluster.events.put(2, () -> cluster.disks = inventory -> Disks.leave(inventory, 3, 0.4));
        String reason = "it waits for broker 3, whose log directory /data is full";
        assertEquals(Set.of("its reassignment keeps running, but " + reason),
            Set.copyOf(run(Clusters.emptied(2)).blocked().values()));
        assertTrue(lines.stream().anyMatch(line -> line.endsWith("is stuck: " + reason + ".")), lines.toString());
        assertFalse(lines.toString().contains("--throttle"), lines.toString());
    }

    @Test
    void aMoveThatWaitsForAFullFollowerOrAnOfflineDirectorySaysSo() {
        Move move = new Move("t", 0, List.of(1, 2), List.of(3, 2));
        Inventory inventory = Clusters.sized(Views.of("aba", Views.topic("t", Clusters.TWO_RACKS,
            new ClusterView.Partition(0, 1, List.of(3, 2, 1), List.of(1, 3), List.of(), List.of(3)))));
        inventory.running().put(FIRST, move.after());
        assertEquals(null, Holdup.ofStarted(Disks.leave(inventory, 2, 1.5), move));
        assertEquals("it waits for broker 2, whose log directory /data is full",
            Holdup.ofStarted(Disks.leave(inventory, 2, 0.4), move));
        inventory.storage().put(2, new Storage(State.FULL, Map.of(), List.of(), true));
        assertEquals("it waits for broker 2, which has an offline log directory", Holdup.ofStarted(inventory, move));
    }

    @Test
    void cordonedAndOfflineDirectoriesTakeNothing() {
        LogDirDescription failed = new LogDirDescription(new KafkaStorageException(), Map.of());
        assertEquals(State.FULL, InventoryReader.storage(Map.of("/0", failed,
            "/1", new LogDirDescription(null, Map.of(), 1000, 40)), ReserveRule.DEFAULT).state());
        Storage open = InventoryReader.storage(Map.of("/0", failed,
            "/1", new LogDirDescription(null, Map.of(), 1000, 140)), ReserveRule.DEFAULT);
        assertEquals(List.of(State.OPEN, 90L, true), List.of(open.state(), open.room(), open.hasOfflineDirectory()));

        Inventory inventory = Clusters.sized(view);
        Volume cordoned = new Volume(List.of(new Directory("/0", true, Map.of())), 0, false, 0, 100 * MB, 100 * MB);
        inventory.storage().put(3,
            new Storage(State.OPEN, Map.of(), List.of(cordoned, Volume.of(Map.of(), 2 * Clusters.SIZE)), false));
        assertEquals(2, Planner.plan(inventory, Clusters.emptied(2)).moves().size());
    }

    @Test
    void theRoomFollowsTheReserveOfEachBrokerAndTheCopiesWithinIt() {
        Map<String, LogDirDescription> laptop = Map.of("/0", new LogDirDescription(null, Map.of(), 1L << 40, 900 * MB));
        assertEquals(270 * MB, InventoryReader.storage(laptop, BrokerReserve.rule(new Config(List.of()))).room());
        Config set = new Config(List.of(new ConfigEntry(ReserveConfigs.RESERVE_BYTES, Long.toString(400 * MB)),
            new ConfigEntry(ReserveConfigs.RESERVE_PERCENT, "2")));
        assertEquals(90 * MB, InventoryReader.storage(laptop, BrokerReserve.rule(set)).room());
        Storage moving = InventoryReader.storage(Map.of(
            "/0", new LogDirDescription(null, Map.of(FIRST, new ReplicaInfo(10 * MB, 0, true)), 1L << 40, 900 * MB),
            "/1", new LogDirDescription(null, Map.of(FIRST, new ReplicaInfo(50 * MB, 0, false)), 1L << 39, 0)),
            BrokerReserve.rule(set));
        assertEquals(List.of(50 * MB, "/1"), List.of(moving.room(), moving.volumeOf(FIRST).paths()));
    }
}
