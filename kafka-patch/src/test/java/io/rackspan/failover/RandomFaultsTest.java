// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.metadata.PartitionChangeRecord;

import io.rackspan.Seeds;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

import static io.rackspan.failover.TimedCluster.CONTROLLER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Random pauses and one-way cuts against the controller's early decisions. */
final class RandomFaultsTest {

    private static final int BROKERS = 6;
    private static final List<List<Integer>> ASSIGNMENTS = List.of(List.of(1, 3, 5), List.of(2, 4, 6),
        List.of(3, 6, 2), List.of(4, 5, 1), List.of(5, 2, 3), List.of(6, 1, 4));

    @Test
    void shortPausesOfBrokersAndAnyOfTheControllerChangeNothing() {
        try (TimedCluster cluster = new TimedCluster("aabbcc", ASSIGNMENTS)) {
            Random random = new Random(1);
            for (int round = 0; round < 2000; round++) {
                boolean pausesController = random.nextInt(4) == 0;
                cluster.controllerRuns = !pausesController;
                cluster.run(pausesController ? random.nextInt(5000) : 0);
                cluster.controllerRuns = true;
                cluster.pause(IntStream.rangeClosed(1, BROKERS).filter(broker -> random.nextInt(3) == 0).toArray());
                cluster.run(random.nextInt(500));
                cluster.heal();
                cluster.run(TimedCluster.TICK_MS + random.nextInt(300));
            }
            assertEquals(List.of(), cluster.fenced);
            assertEquals(List.of(), cluster.elected);
        }
    }

    @Test
    void noBrokerIsReplacedThatAWitnessOrTheControllerHears() {
        int replaced = 0;
        for (int seed : Seeds.take(300)) {
            try (TimedCluster cluster = new TimedCluster("aabbcc", ASSIGNMENTS)) {
                cutAtRandom(cluster, new Random(seed));
                String history = "seed " + seed;
                cluster.observer = record -> {
                    // Every broker leads a partition, so early fencing begins with an election.
                    if (record.message() instanceof PartitionChangeRecord change && change.leader() >= 0) {
                        assertUnheard(cluster, ASSIGNMENTS.get(change.partitionId()).get(0), history);
                    }
                };
                cluster.run(1900); // Before a handover changes who fetches from whom.
                replaced += cluster.elected.size();
            }
        }
        assertTrue(replaced >= 20, "only " + replaced + " leaders were replaced, so the faults are too weak");
    }

    /** One broker loses most of its links, and a few other links fail too. */
    private static void cutAtRandom(TimedCluster cluster, Random random) {
        int victim = 1 + random.nextInt(BROKERS);
        for (int from = CONTROLLER; from <= BROKERS; from++) {
            for (int to = CONTROLLER; to <= BROKERS; to++) {
                if (random.nextInt(100) < (from == victim || to == victim ? 60 : 2)) {
                    cluster.cutOneWay(from, to);
                }
            }
        }
    }

    private static void assertUnheard(TimedCluster cluster, int suspect, String history) {
        assertTrue(isCut(cluster, suspect, CONTROLLER), history + ": the controller hears " + suspect);
        for (List<Integer> replicas : ASSIGNMENTS) {
            int leader = replicas.get(0);
            List<Integer> witnesses = leader == suspect ? replicas.subList(1, replicas.size())
                : replicas.contains(suspect) ? List.of(leader) : List.of();
            witnesses.forEach(witness ->
                assertTrue(isCut(cluster, suspect, witness), history + ": " + witness + " hears " + suspect));
        }
    }

    private static boolean isCut(TimedCluster cluster, int one, int other) {
        return !cluster.delivers(one, other) || !cluster.delivers(other, one);
    }
}
