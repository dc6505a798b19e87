// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.roll.FakeRollCluster.Script;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

import static io.rackspan.tools.racks.roll.RollOrderTest.TWO;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The leaders that roll returns between its steps, and those that it leaves alone. */
class LeaderReturnTest {

    private static final String[] EVEN = {"123", "132", "213", "231", "312", "321"};
    private static final String SKIP = "--skip=101";

    private final List<Integer> ledAtItsTurn = new ArrayList<>();
    private FakeRollCluster cluster;

    @BeforeEach
    void threeBrokers(@TempDir Path folder) {
        cluster = new FakeRollCluster(folder.resolve("roll.json"), "abc", 101).topic("orders", TWO, EVEN);
        cluster.script = target -> {
            ledAtItsTurn.add(led(target.ids().get(0)));
            return Script.NORMAL;
        };
    }

    private int led(int broker) {
        return Collections.frequency(cluster.leaders.values(), broker);
    }

    private void assertRolls(int notReturned, Integer... ledAtTheEnd) throws Exception {
        CapturedOutput done = cluster.roll(SKIP, "-ojson");
        assertEquals(0, done.exitCode(), done.text());
        assertEquals(notReturned, done.json().get("leadersNotReturned").asInt());
        assertEquals(List.of(ledAtTheEnd), List.of(led(1), led(2), led(3)));
    }

    @Test
    void eachBrokerLeadsItsShareAtItsTurnAndAtTheEnd() throws Exception {
        assertRolls(0, 2, 2, 2);
        assertEquals(List.of(2, 2, 2), ledAtItsTurn);
        assertEquals(6, cluster.elections.size());
        cluster.roll(SKIP).assertOmits("kafka-leader-election.sh");
    }

    @Test
    void aDrainedBrokerGetsNoLeaderOfANewerTopic() throws Exception {
        cluster.topic("orders", TWO, "123", "213").topic("newer", TWO, "312");
        cluster.drained.add(3);
        assertRolls(0, 2, 1, 0);
    }

    @Test
    void aDemotedBrokerGetsNoLeaderOfANewerTopic() throws Exception {
        cluster.topic("orders", TWO, "123 213 ".repeat(5).split(" ")).topic("newer", TWO, "312");
        assertRolls(0, 6, 5, 0);
    }

    @Test
    void aBrokerWithAFullDiskGetsNoLeader() throws Exception {
        cluster.script = target -> {
            cluster.fullDisks.addAll(target.ids().contains(3) ? List.of(3) : List.of());
            return Script.NORMAL;
        };
        assertRolls(0, 3, 3, 0);
    }

    @Test
    void aReplicaThatWasNeverInSyncIsNotElected() throws Exception {
        cluster.topic("lagging", Map.of(), "312").neverInSync.add("lagging@3");
        assertRolls(0, 3, 2, 2);
    }

    @Test
    void aDryRunAndASkippedBrokerCauseNoElection() throws Exception {
        cluster.leaders.put(new TopicPartition("orders", 4), 1);
        assertEquals(0, cluster.roll(SKIP, "--dry-run").exitCode());
        assertEquals(0, cluster.roll(SKIP, "--skip=1,3").exitCode());
        assertEquals(List.of(2, 3), cluster.elections.stream().map(TopicPartition::partition).sorted().toList());
    }

    @Test
    void aFailedElectionIsRepeated() throws Exception {
        cluster.electionFailure = () -> cluster.elections.size() < 5 ? new TimeoutException("slow") : null;
        assertRolls(0, 2, 2, 2);
    }

    @Test
    void electionsThatKeepFailingDoNotStopTheRoll() throws Exception {
        cluster.electionFailure = () -> new TimeoutException("slow");
        CapturedOutput done = cluster.roll(SKIP);
        assertEquals(0, done.exitCode());
        done.assertContains("Restarted 3 nodes", "could not return 6 leaders", "kafka-leader-election.sh");
    }

    @Test
    void aUserWhoMayNotElectTriesOnceAndIsToldWhy() throws Exception {
        cluster.electionFailure = () -> new ClusterAuthorizationException("denied");
        assertRolls(6, 4, 2, 0);
        assertEquals(2, cluster.elections.size());
        assertEquals(1, cluster.progress.toString().lines().filter(line -> line.contains("need ALTER")).count());
    }

    @Test
    void aResumedRollReturnsTheLeadersOfItsLastStep() throws Exception {
        cluster.electionFailure = () -> {
            cluster.interruptAtMs = cluster.now();
            return new TimeoutException("slow");
        };
        assertThrows(InterruptedException.class, () -> cluster.roll(SKIP));
        cluster.electionFailure = () -> null;
        assertEquals(0, cluster.roll(SKIP, "--resume").exitCode());
        assertEquals(List.of(2, 2, 2), ledAtItsTurn);
    }

    @Test
    void nothingIsElectedWhileALinkMayBeCut() throws Exception {
        cluster.leaders.put(new TopicPartition("orders", 0), 2);
        cluster.silent = List.of(2);
        Progress progress = new Progress(new PrintStream(cluster.progress, true, StandardCharsets.UTF_8), cluster.time);
        new LeaderReturn(cluster, progress, cluster.time).to(List.of(1), cluster.read());
        assertEquals(List.of(), cluster.elections);
        assertTrue(cluster.progress.toString().contains("1 leader. A broker does not respond."));
    }
}
