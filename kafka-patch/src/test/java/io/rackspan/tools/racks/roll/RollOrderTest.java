// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.Access;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.roll.FakeRollCluster.Script;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static io.rackspan.tools.racks.roll.FakeRollCluster.NEVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The steps that roll chooses, and the clusters in which it does not start. */
class RollOrderTest {

    static final Map<String, String> TWO = Map.of(Views.MIN_REPLICAS, "2", Views.MIN_RACKS, "2");

    @TempDir
    Path folder;

    private FakeRollCluster cluster(String racks, Integer... voters) {
        return new FakeRollCluster(folder.resolve("roll.json"), racks, voters);
    }

    private FakeRollCluster sixBrokers() {
        return cluster("aabbcc", 101, 103, 105).topic("orders", TWO, "135", "246", "145");
    }

    private void assertSteps(String expected, FakeRollCluster cluster, String... options) throws Exception {
        CapturedOutput done = cluster.roll((String.join(" ", options) + " -ojson").trim().split(" "));
        assertEquals(0, done.exitCode(), done.text());
        assertEquals(expected, done.json().get("steps").toString());
        assertEquals(List.of(), List.of(folder.toFile().list()));
    }

    @Test
    void racksRestartAtOnceAndTheActiveControllerLast() throws Exception {
        String steps = "[[1,2],[3,4],[5,6],[103],[105],[101]]";
        FakeRollCluster cluster = sixBrokers();
        assertSteps(steps, cluster, "--dry-run");
        cluster.roll("--dry-run").assertContains("9 nodes would restart in 6 steps", "2     broker 4", "host4");
        assertEquals(List.of(), cluster.commands);
        assertSteps(steps, cluster);
        assertTrue(cluster.progress.toString().contains("Restarting rack b (broker 3, broker 4)."));
        assertTrue(cluster.progress.toString().contains("Waiting: Broker 1 is not in sync in 2 partitions"));
    }

    @Test
    void aRackThatATopicNeedsRestartsNodeByNode() throws Exception {
        assertSteps("[[1],[2],[3],[4,5],[102],[103],[101]]",
            cluster("aaabb", 101, 102, 103).topic("t", Map.of(Views.MIN_REPLICAS, "2"), "124", "135"));
    }

    @Test
    void brokersRestartSinglyOnRequestWithoutRacksAndInASingleRack() throws Exception {
        assertSteps("[[1],[2],[3],[4],[5],[6]]", sixBrokers(), "--one-at-a-time --skip=101,103,105");
        assertSteps("[[1],[2],[3]]", cluster("  a", 101), "--skip=101");
        assertSteps("[[1],[2]]", cluster("aa", 101), "--skip=101");
    }

    @Test
    void theControllerThatBecomesActiveMeanwhileIsLast() throws Exception {
        FakeRollCluster cluster = sixBrokers();
        cluster.script = target -> {
            cluster.active = target.ids().contains(5) ? 103 : cluster.active;
            return Script.NORMAL;
        };
        assertSteps("[[1,2],[3,4],[5,6],[101],[105],[103]]", cluster);
    }

    @Test
    void dedicatedControllersCanPrecedeTheBrokers() throws Exception {
        assertSteps("[[103],[105],[101],[1,2],[3,4],[5,6]]", sixBrokers(), "--controllers-first");
        assertRefused("--controllers-first has no effect", sixBrokers(), "--controllers-first", "--per-host");
    }

    @Test
    void aCombinedActiveControllerFollowsTheRestOfItsRack() throws Exception {
        assertSteps("[[3,4],[5,6],[2],[1]]", cluster("aabbcc", 1, 3, 5).topic("orders", TWO, "135", "246"));
    }

    @Test
    void aRackWithTwoOfThreeVotersRestartsNodeByNode() throws Exception {
        assertSteps("[[1],[2],[4],[3]]", cluster("aabb", 3, 1, 2));
    }

    @Test
    void theNodesOfAHostShareOneCommand() throws Exception {
        assertSteps("[[3,103,4],[5,105,6],[2],[1,101]]", sixBrokers(), "--per-host");
    }

    @Test
    void aSkippedControllerCountsForTheQuorumIfItsHostRestarts() throws Exception {
        FakeRollCluster cluster = cluster("abc", 101);
        CapturedOutput refused = cluster.roll("--per-host", "--skip=101");
        refused.assertContains("No node was restarted.", "not OK to stop broker 1,", "would lose their quorum");
        assertEquals(List.of(), cluster.commands);
    }

    @Test
    void aSingleReplicaIsRefusedBeforeAnyRestartUnlessItIsAccepted() throws Exception {
        FakeRollCluster cluster = sixBrokers().topic("single", Map.of(), "6");
        CapturedOutput refused = cluster.roll();
        assertEquals(1, refused.exitCode());
        refused.assertContains("No node was restarted.", "broker 6", "--accept-topic=single");
        refused.assertOmits("--resume");
        assertEquals(1, cluster.roll("--dry-run").exitCode());
        assertEquals(List.of(), cluster.commands);
        assertSteps("[[1,2],[3,4],[5,6],[103],[105],[101]]", cluster, "--accept-topic=single");
    }

    @Test
    void anAcceptedTopicStaysAvailableWhereSingleRestartsAllowIt() throws Exception {
        assertSteps("[[1],[2],[3,4],[5,6]]", sixBrokers().topic("pair", Map.of(Views.MIN_REPLICAS, "1"), "12"),
            "--accept-topic=pair --skip=101,103,105");
    }

    @Test
    void anAcceptedTopicMayNotLoseRecords() throws Exception {
        FakeRollCluster cluster = sixBrokers().topic("risky", Map.of("unclean.leader.election.enable", "true"), "13");
        cluster.neverInSync.add("risky@3");
        CapturedOutput stopped = cluster.roll("--accept-topic=risky", "--wait=60");
        assertEquals(1, stopped.exitCode());
        stopped.assertContains("not OK to stop broker 1 before the nodes [3] have caught up");
        assertEquals(List.of(2, 3, 4, 5, 6), cluster.commands);
    }

    @Test
    void aNodeThatIsDownIsRefusedUnlessItIsSkippedAndNotNeeded() throws Exception {
        FakeRollCluster cluster = cluster("abcd", 101, 102, 103).topic("wide", TWO, "1234");
        cluster.schedule(4, 0, NEVER, NEVER);
        cluster.roll().assertContains("No node was restarted.", "Broker 4 is fenced.", "--skip 4");
        assertSteps("[[1],[2],[3],[102],[103],[101]]", cluster, "--skip=4");
        cluster.commands.clear();
        cluster.topic("narrow", TWO, "124").roll("--skip=4").assertContains("waiting does not help", "narrow-0");
        assertEquals(List.of(), cluster.commands);
    }

    @Test
    void aLaggingBrokerIsAwaitedOrRestartedFirst() throws Exception {
        FakeRollCluster cluster = cluster("abc", 101).topic("orders", TWO, "123");
        cluster.schedule(2, 0, 0, 100_000);
        cluster.roll("--dry-run", "--skip=101").assertContains("would wait until it is OK to stop broker 1");
        assertSteps("[[2],[1],[3]]", cluster, "--skip=101");
    }

    @Test
    void aUserWhoCannotSeeAllTopicsRestartsNothing() throws Exception {
        for (Access access : List.of(new Access(Set.of("secret"), false), new Access(Set.of(), true))) {
            FakeRollCluster cluster = sixBrokers();
            cluster.access = access;
            CapturedOutput refused = cluster.roll("-ojson");
            assertEquals(3, refused.exitCode());
            assertEquals("hidden-topics", refused.json().at("/failure/kind").asText());
            assertEquals(List.of(), cluster.commands);
        }
    }

    @Test
    void badOptionsAndRiskyClustersAreUsageErrors() throws Exception {
        FakeRollCluster cluster = sixBrokers();
        assertRefused("node 7 is neither", cluster, "--skip=7");
        assertRefused("'x' is not the id", cluster, "--skip=1,x");
        assertRefused("leaves no node", cluster, "--skip=1,2,3,4,5,6,101,103,105");
        assertRefused("Topic 'order' does not exist", cluster, "--accept-topic=order");
        assertRefused("--stop-timeout must be 1 or more", cluster, "--stop-timeout=0");
        cluster.level = 1;
        assertRefused("--force", cluster);
        assertEquals(0, cluster.roll("--force", "--dry-run").exitCode());
        cluster.members.put(6, new Member(6, "-v", 9092, "c", true, false));
        assertRefused("The host of broker 6 is '-v'", cluster, "--force");
        assertEquals(List.of(), cluster.commands);
    }

    static void assertRefused(String expected, FakeRollCluster cluster, String... options) {
        String message = assertThrows(UsageException.class, () -> cluster.roll(options)).getMessage();
        assertTrue(message.contains(expected), message);
    }
}
