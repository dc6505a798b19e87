// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.Uuid;

import io.rackspan.config.FailoverSettings;
import io.rackspan.protocol.Electable;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The conditions under which the controller moves leadership away from a full log directory. */
final class FullLeaderTest {

    private static final List<List<Integer>> REPLICAS = List.of(List.of(1, 2, 3));

    private static LowSpace low(int broker, boolean isFull) {
        return new LowSpace(broker, "/data", TimedBroker.directory(broker), 1, 2, isFull);
    }

    /** The leaders that have been elected once the brokers have reported this. Nobody is ever fenced. */
    private static List<Integer> elected(TimedCluster cluster, LowSpace... reports) {
        cluster.lowSpace = List.of(reports);
        cluster.run(3000);
        assertEquals(List.of(), cluster.fenced);
        return cluster.elected;
    }

    @Test
    void replicaWithRoomTakesOver() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS);
             TimedCluster plain = new TimedCluster(3, "abc", REPLICAS, Map.of())) {
            assertEquals(List.of(), elected(cluster, low(1, false)));
            assertEquals(List.of(2), elected(cluster, low(1, true)));
            assertEquals(List.of(3), elected(plain, low(1, true), low(2, false)));
        }
    }

    @Test
    void nothingMovesWhenDisksFillUpTogether() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            assertEquals(List.of(), elected(cluster, low(1, true), low(2, false), low(3, false)));
            assertEquals(List.of(), elected(cluster, low(1, true), low(2, true), low(3, true)));
            cluster.takeOver(FailoverSettings.DEFAULT);
            assertEquals(List.of(), elected(cluster, low(1, true), low(2, true), low(3, true)));
        }
    }

    @Test
    void nothingMovesWhenTheLeaderIsFirstToReportThatSharedStorageIsFull() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            for (int round = 0; round < 2; round++) {
                cluster.lowSpace = List.of(low(1, true));
                cluster.run(500);
                assertEquals(List.of(), elected(cluster, low(1, true), low(2, true), low(3, true)));
                elected(cluster);
            }
        }
    }

    @Test
    void nothingMovesWhenSpaceIsFreedInTurn() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            elected(cluster, low(1, true), low(2, true), low(3, true));
            cluster.lowSpace = List.of(low(1, true));
            cluster.run(1500);
            assertEquals(List.of(), elected(cluster));
        }
    }

    @Test
    void formerLeaderStaysInSyncSoThatWritesContinueDuringAnotherOutage() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            cluster.alterIsr(0, List.of(1, 2), Electable.NONE);
            assertEquals(List.of(), elected(cluster, low(1, true), low(2, false)), "broker 3 is out of sync");
            cluster.lowSpace = List.of(low(1, true));
            cluster.run(2000);
            assertEquals(List.of(2), elected(cluster, low(1, true)));
            assertEquals(Set.of(1, 2), cluster.isr(0));
        }
    }

    @Test
    void partitionsOnAnotherDiskStay() {
        try (TimedCluster cluster = new TimedCluster("abc", REPLICAS)) {
            assertEquals(List.of(), elected(cluster, new LowSpace(1, "/other", Uuid.randomUuid(), 1, 2, true)));
        }
    }
}
