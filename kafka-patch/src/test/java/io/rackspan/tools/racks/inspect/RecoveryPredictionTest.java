// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Predictor;
import io.rackspan.prediction.RackFailures;
import io.rackspan.prediction.Verdict;
import io.rackspan.protocol.Electable;
import io.rackspan.protocol.RecoveryStatus.Disk;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.PlannedSettings;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.inspect.StopCheck.Obstacle;
import io.rackspan.tools.racks.recover.RecoveryStates;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;

import static io.rackspan.prediction.Verdict.NO;
import static io.rackspan.prediction.Verdict.UNKNOWN;
import static io.rackspan.prediction.Verdict.YES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Predictions for partitions that have lost complete replicas, or that recover by comparing logs. */
final class RecoveryPredictionTest {

    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final String UNCLEAN = "unclean.leader.election.enable";
    private static final Map<String, String> TWO_RACKS = Map.of(Views.MIN_REPLICAS, "2", Views.MIN_RACKS, "2");
    private static final Electable LOST_SET = Electable.of(List.of(1, 2)).withUnclean(1).withUnclean(2);

    private static ClusterView view(String racks, Map<String, String> settings, Partition partition) {
        return Views.of(2, true, racks, List.of(new Voter(100, "x", true)), Views.topic("t", settings, partition));
    }

    private static Partition leaderless(List<Integer> isr, List<Integer> elr) {
        return new Partition(0, -1, ALL, isr, elr, List.of());
    }

    private static Map<String, String> degradedFrom(String racks) {
        Degrade degrade = new Degrade(1, racks, Instant.EPOCH, Instant.EPOCH.plusSeconds(60), "User:ops", "outage");
        return Map.of(Views.MIN_RACKS, "1", Degrade.NAME, degrade.toString());
    }

    private static int dataRacks(String racks, Map<String, String> settings, Partition partition) {
        ClusterView view = view(racks, settings, partition);
        return RackFailures.of(new RackFailures.Losses(view), view.topics().get("t"), partition).data();
    }

    private static Prediction predict(ClusterView view, Loss loss, Verdict quorum) {
        Topic topic = view.topics().get("t");
        return Predictor.predict(view, topic, topic.partitions().get(0), loss, quorum);
    }

    @Test
    void partitionWithoutCompleteReplicaSurvivesNoRackLoss() {
        assertEquals(0, dataRacks("abc", TWO_RACKS, leaderless(List.of(3), List.of()).withElectable(LOST_SET)));
        assertEquals(0, dataRacks("abc", TWO_RACKS, leaderless(List.of(), List.of())));
    }

    @Test
    void replicasThatAreDownUnregisteredOrNotElectedDoNotCount() {
        assertEquals(0, dataRacks("ABC", TWO_RACKS, leaderless(List.of(), ALL)));
        assertEquals(0, dataRacks("ab", TWO_RACKS, leaderless(List.of(), List.of(3))));
        assertEquals(0, dataRacks("abc", TWO_RACKS, leaderless(List.of(), ALL)));
    }

    @Test
    void degradedPartitionCountsOnlyTheRacksThatGetNewRecords() {
        Partition elrNotClearedYet = Views.partition(ALL, 1).withElr(List.of(2, 3));
        assertEquals(0, dataRacks("abc", degradedFrom("2"), elrNotClearedYet));
        assertEquals(1, dataRacks("abc", degradedFrom("2"), Views.partition(ALL, 1, 2)));
        assertEquals(0, dataRacks("abc", degradedFrom("2"),
            Views.partition(ALL).withElectable(Electable.of(List.of(1)))));
    }

    @Test
    void noLossIsSafeOnceNoReplicaIsKnownToBeComplete() throws UsageException {
        ClusterView view = view("abc", TWO_RACKS, leaderless(List.of(3), List.of()).withElectable(LOST_SET));
        Prediction prediction = Views.without(view, "c", true);
        assertEquals(UNKNOWN, prediction.safe());
        assertTrue(prediction.reason().endsWith("no replica is known to have every acknowledged record"));
        assertEquals(NO, Views.without(view, "a,b,c", true).safe());
    }

    @Test
    void statusPointsToRecover() throws Exception {
        ClusterView view = view("abc", TWO_RACKS, leaderless(List.of(3), List.of()).withElectable(LOST_SET));
        CapturedOutput.Command status = output -> StatusVerb.run(view, view.topics().values(), output);
        CapturedOutput.of(false, status).assertContains("0 without losing data", "kafka:9092 recover");
        assertEquals(1, CapturedOutput.of(true, status).json().at("/topics/0/withoutLeader").asInt());
        ClusterView healthy = view("abc", TWO_RACKS, Views.partition(ALL));
        CapturedOutput.of(false, output -> StatusVerb.run(healthy, healthy.topics().values(), output))
            .assertOmits("recover");
    }

    @Test
    void logsAreComparedForSeveralReplicasDeclaredRacksASetOrAPin() throws UsageException {
        assertTrue(comparesLogs(view("abc", Map.of(), Views.partition(ALL))));
        Partition plain = Views.partition(List.of(1));
        assertFalse(comparesLogs(view("abc", Map.of(), plain)));
        assertTrue(comparesLogs(view("abc", TWO_RACKS, plain)));
        assertTrue(comparesLogs(view("abc", degradedFrom("2"), plain)));
        assertTrue(comparesLogs(view("abc", Map.of(), plain.withElectable(Electable.of(List.of(1))))));
        assertTrue(comparesLogs(view("abc", Map.of(), plain.withRecovery(true, null))));
        assertFalse(comparesLogs(PlannedSettings.atLevel(view("abc", TWO_RACKS, plain), (short) 0)));
        assertTrue(comparesLogs(
            PlannedSettings.apply(view("abc", TWO_RACKS, plain), Map.of(Views.MIN_RACKS, "1"), List.of("t"))));
        assertTrue(comparesLogs(
            PlannedSettings.apply(view("abc", degradedFrom(""), plain), Map.of(Views.MIN_RACKS, "2"), null)));
    }

    private static boolean comparesLogs(ClusterView view) {
        Topic topic = view.topics().get("t");
        return view.comparesLogs(topic, topic.partitions().get(0));
    }

    @Test
    void uncleanElectionOfAReplicaThatMayHaveANewDiskIsUnknown() throws UsageException {
        Partition partition = Views.partition(ALL, 1);
        Prediction compared = Views.without(view("abc", Map.of(UNCLEAN, "true", Views.MIN_RACKS, "2"), partition),
            "a", false);
        assertEquals(List.of(UNKNOWN, NO, NO), List.of(compared.readable(), compared.electable(), compared.safe()));
        assertEquals(-1, compared.leader());
        assertEquals(-1, Views.without(view("abc", Map.of(UNCLEAN, "true"), partition), "a", false).leader());
    }

    @Test
    void leaderWithoutQuorumCannotClearItsElr() {
        Partition partition = Views.partition(ALL, 1).withElr(List.of(2));
        ClusterView view = view("aBC", degradedFrom("2"), partition);
        assertEquals(YES, predict(view, Loss.NONE, YES).writable());
        Prediction frozen = predict(view, Loss.NONE, NO);
        assertEquals(List.of(NO, NO, YES), List.of(frozen.writable(), frozen.visible(), frozen.readable()));
    }

    @Test
    void brokerThatARecoveryNeedsIsNotOkToStop() {
        Partition waiting = leaderless(List.of(), List.of(2)).withRecovery(false, RecoveryStates.status(3, List.of(2),
            RecoveryStates.newDisk(1), RecoveryStates.absent(2), RecoveryStates.running(3, Disk.INTACT, 4, 9)));
        ClusterView view = view("aBcd", TWO_RACKS, waiting);
        List<Obstacle> obstacles = StopCheck.obstacles(view, Loss.ofBrokers(List.of(3)));
        assertEquals(NO, StopCheck.verdict(obstacles));
        assertEquals(List.of(2), obstacles.get(0).waitFor());
        assertEquals(List.of(), StopCheck.obstacles(view, Loss.ofBrokers(List.of(2, 4))));
    }

    @Test
    void stopThatCausesAnUncleanElectionIsNotOk() {
        ClusterView view = view("abc", Map.of(UNCLEAN, "true"), Views.partition(ALL, 1));
        assertEquals(NO, StopCheck.verdict(StopCheck.obstacles(view, Loss.ofBrokers(List.of(1)))));
    }
}
