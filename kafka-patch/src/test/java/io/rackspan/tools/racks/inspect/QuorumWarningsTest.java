// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;

import io.rackspan.controllers.ControllerReport;
import io.rackspan.controllers.QuorumHealth;
import io.rackspan.controllers.RivalLeaders;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Views;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** From the active controller's response to the warnings and the exit code of status. */
final class QuorumWarningsTest {

    private static final long NOW = 1_000_000;
    private static final String WRONG = "Controller 102 advertises localhost:9093.";

    private final PartitionData quorum = new PartitionData().setLeaderId(101).setHighWatermark(50);
    private final List<ControllerReport> reports = new ArrayList<>();
    private final List<String> rivals = new ArrayList<>();
    private boolean isStatic;

    private static ReplicaState fetching(int id) {
        return new ReplicaState().setReplicaId(id).setLogEndOffset(50).setLastFetchTimestamp(NOW)
            .setLastCaughtUpTimestamp(NOW);
    }

    /** Voters 101, 102 and so on, in these racks. */
    private void voters(String racks) {
        quorum.currentVoters().clear();
        reports.clear();
        for (int index = 0; index < racks.length(); index++) {
            quorum.currentVoters().add(fetching(101 + index));
            reports.add(new ControllerReport(101 + index, racks.substring(index, index + 1), ""));
        }
    }

    private QuorumHealth health() {
        return QuorumHealth.of(RivalLeaders.into(ControllerReport.into(
            new DescribeQuorumResponseData().setTopics(List.of(new TopicData().setPartitions(List.of(quorum)))),
            reports), rivals));
    }

    private CapturedOutput assertStatus(int exitCode, String... kinds) throws Exception {
        QuorumHealth health = health();
        ClusterView view = Views.of(3, true, "abc", health.voters().stream()
            .map(id -> new Voter(id, health.racks().get(id), !health.down().contains(id))).toList(),
            Views.topic("t", Map.of(), Views.partition(List.of(1, 2, 3))));
        CapturedOutput.Command status = output -> {
            new QuorumWarnings(health, isStatic).addTo(output, view, output.isJson());
            return StatusVerb.run(view, view.topics().values(), output);
        };
        assertEquals(List.of(kinds), CapturedOutput.of(true, status).json().get("warnings").findValuesAsText("kind"));
        CapturedOutput text = CapturedOutput.of(false, status);
        assertEquals(exitCode, text.exitCode(), text.text());
        return text;
    }

    @Test
    void voterIsDownOrLags() throws Exception {
        voters("abc");
        ReplicaState voter = quorum.currentVoters().get(2).setLogEndOffset(40);
        assertStatus(0);
        voter.setLastCaughtUpTimestamp(NOW - QuorumHealth.BEHIND_MS);
        assertStatus(0, "lagging-controller").assertContains("Controller 103 has not caught up");
        voter.setLastFetchTimestamp(-1);
        assertStatus(0, "controller-down").assertContains("Controller 103 is down");
    }

    @Test
    void observerIsFailureIfTheQuorumNeedsIt() throws Exception {
        quorum.observers().addAll(List.of(fetching(1), fetching(104), fetching(105).setLastFetchTimestamp(0)));
        voters("a");
        assertStatus(0);
        List<ControllerReport> observers =
            List.of(new ControllerReport(104, "", ""), new ControllerReport(105, "", ""));
        reports.addAll(observers);
        assertStatus(1, "too-few-voters").assertContains("needs a repair", "Controller 104 runs without a vote");
        voters("abc");
        reports.addAll(observers);
        assertStatus(0, "observer-controller");
    }

    @Test
    void newDiskIsObserverOnlyUntilItReplacesTheLostVoter() throws Exception {
        voters("abc");
        quorum.observers().add(fetching(103));
        assertStatus(0);
        quorum.currentVoters().get(2).setLastFetchTimestamp(0);
        assertStatus(1, "too-few-voters", "controller-down");
    }

    @Test
    void wrongAddressIsFailureOrWithholdsTheConversion() throws Exception {
        voters("abc");
        isStatic = true;
        assertStatus(0, "static-quorum").assertContains("kraft.version=1");
        reports.set(1, new ControllerReport(102, "b", WRONG));
        assertStatus(0, "static-quorum").assertContains(WRONG);
        assertStatus(0, "static-quorum").assertOmits("kraft.version=1");
        isStatic = false;
        assertStatus(1, "wrong-controller-address").assertContains(WRONG);
    }

    @Test
    void wrongAddressOfTheOnlyStaticVoterIsNamed() throws Exception {
        voters("a");
        isStatic = true;
        assertStatus(0);
        reports.set(0, new ControllerReport(101, "a", WRONG));
        assertStatus(0, "static-quorum").assertContains(WRONG);
    }

    @Test
    void votersMayShareRackIfTheOthersAreMajority() throws Exception {
        for (String racks : List.of("a", "ab", "aabbc", "a  ")) {
            voters(racks);
            assertStatus(0);
        }
        voters("aab");
        assertStatus(0, "controllers-share-rack").assertContains("Controllers 101, 102 are in rack a");
        assertEquals(Map.of(), health().crowdedRacks(health().racks(), 1), "the metric in a cluster with one rack");
    }

    @Test
    void secondQuorumIsFailure() throws Exception {
        voters("a");
        rivals.add("Controller 102 leads another quorum.");
        assertStatus(1, "second-quorum").assertContains("needs a repair", rivals.get(0));
    }
}
