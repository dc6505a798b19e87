// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.autopilot;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Applications that wait for a coordinator send nothing to the selected topic, whose ISR therefore stays complete. */
final class CoordinatorOutageTest extends AutopilotFixture {

    private static final String TRANSACTIONS = "__transaction_state";

    @ParameterizedTest
    @CsvSource({"site: a", "to: 1"})
    void aBlockedTransactionLogDegradesTheSelectedTopicsUntilItRecovers(String setting) throws Exception {
        List.of("orders", "payments", OFFSETS).forEach(topic -> cluster.put(topic, ALL));
        cluster.put(TRANSACTIONS, ALL, 1, 2);
        start(DEGRADE.replace("site: a", setting), false);
        run(10);
        assertEquals(List.of(), changes);
        run(100);
        assertEquals(List.of("DEGRADE orders", "DEGRADE " + OFFSETS, "DEGRADE " + TRANSACTIONS), changes);
        assertEquals(1, lines("degrade orders: commits have been rejected for 10 s").size());
        inSync(1, 2, 3, 4);
        run(31);
        assertEquals(Map.of(), degrades);
    }

    @Test
    void idleLeadersCrossTheCutBeforeTheirDegrade() throws Exception {
        List.of("orders", "payments", OFFSETS).forEach(topic -> cluster.put(topic, LED_IN_B));
        cluster.put(TRANSACTIONS, ALL, 1, 2);
        start(DEGRADE, false);
        run(6);
        assertEquals(List.of(), changes);
        assertEquals(List.of("payments"),
            cluster.partitions.keySet().stream().filter(name -> cluster.partitions.get(name).leader() > 2).toList());
    }

    @Test
    void coordinatorsThatTheirClientsCannotReachCrossTheCut() throws Exception {
        cluster.put("orders", ALL);
        List.of(OFFSETS, TRANSACTIONS).forEach(topic -> cluster.put(topic, LED_IN_B));
        reach = B_IS_CUT_OFF;
        start(DEGRADE, false);
        run(6);
        assertEquals(Set.of(1, 2), leaders().keySet());
    }

    @ParameterizedTest
    @CsvSource({OFFSETS + ", 2", "__share_group_state, 2", "__remote_log_metadata, 0"})
    void blockedGroupsNeedTheSelectedTopicsDegradedToo(String internal, int degraded) throws Exception {
        List.of("orders", TRANSACTIONS).forEach(topic -> cluster.put(topic, ALL));
        cluster.put(internal, ALL, 1, 2);
        start(DEGRADE, false);
        run(10);
        assertEquals(List.of(), changes);
        run(60);
        assertEquals(List.of("DEGRADE orders", "DEGRADE " + internal).subList(0, degraded), changes);
    }

    @Test
    void aLogWithItsOwnMinimumOfOneRackBlocksNothing() throws Exception {
        inOneRack = Set.of(TRANSACTIONS);
        cluster.put("orders", ALL);
        cluster.put(TRANSACTIONS, ALL, 1, 2);
        start(DEGRADE, false);
        run(30);
        assertEquals(List.of(), changes);
    }

    @Test
    void aTopicThatRequiresOneRackIsNotDegradedForTheTransactionLog() throws Exception {
        inOneRack = Set.of("orders");
        cluster.put("orders", ALL);
        cluster.put(TRANSACTIONS, ALL, 1, 2);
        start(DEGRADE.replace("site: a", "site: a, minInsyncReplicas: 1"), false);
        run(30);
        assertEquals(List.of("DEGRADE " + TRANSACTIONS), changes);
    }

    @Test
    void harmlessStatesOfTheTransactionLogDegradeNothing() throws Exception {
        cluster.put("orders", ALL);
        start(DEGRADE, false);
        cluster.put(TRANSACTIONS, ALL, 1, 3); // A broker of each site restarts.
        run(30);
        cluster.put(TRANSACTIONS, List.of(1, 2)); // It never had a second rack.
        run(30);
        cluster.put(TRANSACTIONS, ALL, 1); // The policy does not lower min.insync.replicas.
        run(30);
        cluster.partitions.remove("orders"); // The policy selects nothing.
        cluster.put(TRANSACTIONS, ALL, 1, 2);
        run(30);
        assertEquals(List.of(), changes);
    }
}
