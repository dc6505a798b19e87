// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import io.rackspan.config.FailoverSettings;
import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The conditions under which the controller fences a broker that reports a stalled directory. */
final class HungDiskTest {

    private static final List<List<Integer>> REPLICAS = List.of(List.of(1, 2, 3));

    /** The brokers that are fenced when brokers 1, 2 and so on report these stalls. */
    private static List<Integer> fenced(TimedCluster cluster, int... stalledMs) {
        cluster.badDirectories = new ArrayList<>();
        for (int index = 0; index < stalledMs.length; index++) {
            cluster.badDirectories.add(new BadDirectory(index + 1, "/data", stalledMs[index]));
        }
        cluster.run(3000);
        return List.of(1, 2, 3).stream().filter(id -> cluster.controller.registration(id).fenced()).toList();
    }

    @Test
    void hungLeaderIsFencedUntilItsDiskResponds() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            assertEquals(List.of(), fenced(cluster, 4750));
            assertEquals(List.of(1), fenced(cluster, 5000));
            assertEquals(List.of(2), cluster.elected);
            cluster.takeOver(FailoverSettings.DEFAULT);
            assertEquals(List.of(1), fenced(cluster, 6000));
            assertEquals(List.of(1), cluster.fenced);
            assertEquals(List.of(), fenced(cluster));
        }
    }

    @Test
    void brokerThatHasAlreadyLeftTheIsrIsFencedToo() {
        try (TimedCluster cluster = new TimedCluster("abc", List.of(List.of(2, 3, 1)))) {
            cluster.alterIsr(0, List.of(2, 3), Electable.NONE);
            assertEquals(List.of(1), fenced(cluster, 5000));
        }
    }

    @Test
    void nobodyIsFencedWhenAllDisksStall() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            assertEquals(List.of(), fenced(cluster, 4000, 1000, 1000));
            assertEquals(List.of(), fenced(cluster, 9000, 6000, 6000));
        }
    }

    @Test
    void leaderWhoseThreadsAllWaitInASharedStallIsNotIsolated() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            cluster.cut(List.of(1), List.of(2, 3));
            cluster.run(1250);
            fenced(cluster, 1000, 1000, 1000);
            cluster.badDirectories = List.of();
            cluster.run(1500);
            assertEquals(List.of(), cluster.elected);
            cluster.run(2000);
            assertEquals(List.of(2), cluster.elected, "the silence has outlasted the stall");
        }
    }

    @Test
    void brokersWithStalledDisksAreNoWitnessesForEarlyFencing() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            fenced(cluster, 1000, 1000, 1000);
            cluster.pause(1);
            assertEquals(List.of(), fenced(cluster, 4000, 4000, 4000));
            assertEquals(List.of(), cluster.elected);
        }
    }

    @Test
    void endOfASharedStallFencesNobody() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            fenced(cluster, 8000, 8000, 8000);
            assertEquals(List.of(), fenced(cluster, 11_000));
            assertEquals(List.of(), fenced(cluster));
            assertEquals(List.of(), cluster.elected);
        }
    }

    @Test
    void diskThatStaysHungAfterASharedStallIsFenced() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            fenced(cluster, 8000, 8000, 8000);
            fenced(cluster, 11_000);
            fenced(cluster, 14_000);
            assertEquals(List.of(1), fenced(cluster, 17_000));
        }
    }

    @Test
    void newControllerWaitsForEvidenceThatOtherDisksWork() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            fenced(cluster, 8000, 8000, 8000);
            cluster.takeOver(FailoverSettings.DEFAULT);
            assertEquals(List.of(), fenced(cluster, 11_000, 11_000, 11_000));
            assertEquals(List.of(), cluster.elected);
        }
    }

    @Test
    void nobodyIsFencedIfTheWorkingReplicasMissTheMinimums() {
        try (TimedCluster outage = new TimedCluster("abc", REPLICAS);
             TimedCluster twoRacks = new TimedCluster("abc", REPLICAS)) {
            outage.alterIsr(0, List.of(1, 2), Electable.NONE);
            assertEquals(List.of(), fenced(outage, 60_000));
            assertEquals(List.of(), fenced(twoRacks, 60_000, 60_000));
        }
    }

    @Test
    void limitsOfEarlyFencingApply() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            assertEquals(List.of(1), fenced(cluster, 5000));
            fenced(cluster);
            cluster.alterIsr(0, List.of(1, 2, 3), Electable.NONE);
            cluster.run(5000);
            assertEquals(List.of(), fenced(cluster, 5000), "the same process again");
            cluster.badDirectories = List.of(new BadDirectory(2, "/data", 5000));
            cluster.run(EarlyFencing.RACK_PAUSE_MS / 2);
            assertEquals(List.of(1), cluster.fenced, "another rack");
            cluster.run(EarlyFencing.RACK_PAUSE_MS / 2);
            assertEquals(List.of(1, 2), cluster.fenced);
        }
    }

    @Test
    void failedDirectoryDoesNotFenceItsBroker() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            assertEquals(List.of(), fenced(cluster, BadDirectory.FAILED));
        }
    }

    @Test
    void settingsOfEarlyFencingApply() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            cluster.takeOver(FailoverSettings.OFF);
            assertEquals(List.of(), fenced(cluster, 60_000));
            cluster.takeOver(new FailoverSettings(true, true, 3000));
            cluster.badDirectories = List.of();
            cluster.run(15_000);
            assertEquals(List.of(), fenced(cluster, 14_000));
            assertEquals(List.of(1), fenced(cluster, 15_000));
        }
    }

    @Test
    void lowerLevelsAndUnprotectedTopicsKeepTheirLeader() {
        try (TimedCluster lower = new TimedCluster(2, "abc", REPLICAS, TimedCluster.TWO_RACKS);
             TimedCluster unprotected = new TimedCluster(3, "abc", REPLICAS, Map.of())) {
            assertEquals(List.of(), fenced(lower, 60_000));
            assertEquals(List.of(), fenced(unprotected, 60_000));
        }
    }
}
