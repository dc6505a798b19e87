// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.degrade;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.RacksCommand;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Periods;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.degrade.DegradeVerb.Request;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

final class DegradeVerbTest {

    private static final Partition ONE_IN_SYNC = Views.partition(List.of(1, 2, 3), 1);

    private static Request request(String arguments) throws Exception {
        return Request.of(RacksCommand.parser().parseArgs(("degrade --reason outage " + arguments).split(" ")));
    }

    private static Topic topic(String name, int minRacks, int minReplicas, Partition partition) {
        return Views.topic(name, Map.of(Views.MIN_RACKS, "" + minRacks, Views.MIN_REPLICAS, "" + minReplicas),
            partition);
    }

    private static DegradeChange degraded(int minReplicas, int toRacks, int toReplicas, Partition partition) {
        Degrade degrade =
            new Degrade(toRacks, "3", Instant.EPOCH, Instant.EPOCH.plusSeconds(60), "User:ops", "outage", toReplicas);
        Topic topic = Views.topic("t", Map.of(Views.MIN_REPLICAS, "" + minReplicas, Views.MIN_RACKS, "" + toRacks,
            Degrade.NAME, degrade.toString()), partition);
        return new DegradeChange(Views.of("aBC", topic), List.of(topic), Map.of(), Verdict.YES);
    }

    private static CapturedOutput print(String arguments, boolean json, DegradeChange change) throws Exception {
        return CapturedOutput.of(json, output -> DegradeVerb.print(request(arguments + " --for 1m"), change, output));
    }

    @Test
    void degradeThatLetsWritesContinueSucceeds() throws Exception {
        CapturedOutput text = print("--affected --to 1 --min-insync-replicas 1", false, degraded(2, 1, 1, ONE_IN_SYNC));
        assertEquals(0, text.exitCode());
        assertEquals("Degraded 1 topic until 1970-01-01T00:01:00Z. Writes with acks=all are accepted.",
            text.firstLine());
        text.assertContains("min.insync.racks=1 instead of 3 and min.insync.replicas=1 instead of 2", "User:ops",
            "restore --all\n");
    }

    @Test
    void minInsyncReplicasThatStillBlocksIsReported() throws Exception {
        CapturedOutput text = print("t --to 1", false, degraded(2, 1, 0, ONE_IN_SYNC));
        assertEquals(1, text.exitCode());
        text.assertContains("still rejected for 1 of them", "1 replica in sync, but min.insync.replicas=2",
            "degrade --to 1 --min-insync-replicas 1 --for 1m --reason outage t\n");
        CapturedOutput json = print("t --to 1", true, degraded(2, 1, 0, ONE_IN_SYNC));
        assertEquals("no", json.json().get("answer").asText());
        assertEquals("NOT_ENOUGH_REPLICAS", json.json().at("/topics/0/stillRefusing/0/refusal").asText());
    }

    @Test
    void degradeThatIsNotLowEnoughIsReported() throws Exception {
        CapturedOutput text = print("--affected --to 2", false, degraded(1, 2, 0, ONE_IN_SYNC));
        assertEquals(1, text.exitCode());
        text.assertContains("1 rack in sync, but min.insync.racks=2", "degrade --affected --to 1 --for 1m");
    }

    @Test
    void leaderlessPartitionPointsToRecover() throws Exception {
        Partition leaderless = new Partition(0, -1, List.of(2, 3), List.of(), List.of(2), List.of());
        CapturedOutput text = print("t --to 1", false, degraded(1, 1, 0, leaderless));
        assertEquals(0, text.exitCode());
        text.assertContains("kafka:9092 recover\n");
    }

    @Test
    void restoreSucceedsAlthoughWritesAreRejected() throws Exception {
        Topic topic = topic("t", 2, 1, ONE_IN_SYNC);
        DegradeChange change = new DegradeChange(Views.of("aBC", topic), List.of(topic), Map.of(), Verdict.YES);
        CapturedOutput text = CapturedOutput.of(false, output -> RestoreVerb.print(Set.of("t"), change, output));
        assertEquals(0, text.exitCode());
        assertEquals("Restored 1 topic, but writes with acks=all are now rejected for 1 of them.", text.firstLine());
    }

    @Test
    void refusalsThatDifferOnlyInTheTopicAreGrouped() throws Exception {
        List<Topic> topics = List.of(topic("t1", 1, 1, ONE_IN_SYNC), topic("t2", 1, 1, ONE_IN_SYNC));
        DegradeChange change = new DegradeChange(Views.of("aBC"), topics,
            Map.of("t1", "Topic t1 requires 1", "t2", "Topic t2 requires 1"), Verdict.NO);
        CapturedOutput text = print("t1 t2 --to 1", false, change);
        assertEquals(1, text.exitCode());
        text.assertContains("Nothing was degraded.", "2 topics: not changed: the topic requires 1");
    }

    @Test
    void affectedTopicsIncludeInternalAndAlreadyDegradedOnes() {
        ClusterView view = Views.of("aBC", topic("__consumer_offsets", 2, 1, ONE_IN_SYNC),
            topic("fine", 1, 1, ONE_IN_SYNC), topic("misplaced", 2, 1, Views.partition(List.of(1))),
            topic("replicas", 1, 2, ONE_IN_SYNC), degraded(1, 1, 0, ONE_IN_SYNC).topics().get(0));
        DegradeNeed need = DegradeNeed.of(view, view.topics().values());
        assertEquals(List.of("__consumer_offsets", "replicas", "t"), need.topics().stream().map(Topic::name).toList());
        assertEquals(List.of(1, 1), List.of(need.racks(), need.replicas()));
    }

    @Test
    void eachTopicIsOnlyLowered() throws Exception {
        ClusterView view = Views.of("aBC");
        Request both = request("--affected --to 2 --min-insync-replicas 2 --for 1h30m");
        assertEquals("to=2,for=90m,reason=outage", both.valueFor(view, topic("t", 3, 2, ONE_IN_SYNC)));
        assertEquals("to=1,replicas=2,for=90m,reason=outage", both.valueFor(view, topic("t", 1, 3, ONE_IN_SYNC)));
        assertNull(both.valueFor(view, topic("t", 2, 2, ONE_IN_SYNC)));
        assertEquals("to=3,replicas=1,for=2h,reason=outage",
            request("t --min-insync-replicas 1 --for PT2H").valueFor(view, topic("t", 3, 2, ONE_IN_SYNC)));
    }

    @Test
    void periodsAreNormalized() throws Exception {
        for (Map.Entry<String, String> period : Map.of("20s", "20s", "1h 30m", "90m", "1.5h", "90m", "P1DT1S", "86401s",
                "pt90m", "90m", "2 hours", "2h", "30min", "30m", "6d24h", "7d").entrySet()) {
            assertEquals(period.getValue(), Periods.normalize(period.getKey()));
        }
        for (String wrong : List.of("", "2", "1h30", "-1h", "0s", "500ms", "1w", "P1M", "PT-2H", "1month", "h")) {
            assertThrows(UsageException.class, () -> Periods.normalize(wrong), wrong);
        }
    }

    @Test
    void incompleteOrContradictoryOptionsAreRejected() {
        for (String wrong : List.of("--to 1", "t --affected --to 1", "t", "t --to 0", "t --min-insync-replicas 0")) {
            assertThrows(UsageException.class, () -> request(wrong + " --for 1h"), wrong);
        }
    }
}
