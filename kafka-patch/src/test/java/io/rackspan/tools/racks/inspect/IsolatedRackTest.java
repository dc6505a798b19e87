// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Loss;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Verdict;
import io.rackspan.protocol.Electable;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Views;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** The tools while only the leader's rack a is in sync, although the brokers of the other racks are running. */
final class IsolatedRackTest {

    private static final ClusterView.Partition IN_RACK_A = Views.partition(List.of(1, 2, 3, 4), 1, 2);
    private static final ClusterView.Partition WITH_ELR = IN_RACK_A.withElr(List.of(4));

    private static ClusterView view(String racks, ClusterView.Partition partition) {
        return Views.of(racks, Views.topic("t", Map.of(Views.MIN_RACKS, "2", Views.MIN_REPLICAS, "2"), partition));
    }

    private static Verdict okToStop(ClusterView view, Integer... brokers) {
        return StopCheck.verdict(StopCheck.obstacles(view, Loss.ofBrokers(List.of(brokers))));
    }

    private static CapturedOutput status(ClusterView view) throws Exception {
        return CapturedOutput.of(false, output -> StatusVerb.run(view, view.topics().values(), output));
    }

    @Test
    void theIsolatedRackMayStopIfACompleteReplicaTakesOver() {
        assertEquals(Verdict.YES, okToStop(view("aabc", WITH_ELR), 1, 2));
        assertEquals(Verdict.YES, okToStop(view("aabc", IN_RACK_A.withElectable(Electable.of(List.of(1, 3)))), 1, 2));
    }

    @Test
    void itMayNotStopIfThatCannotHelp() {
        assertEquals(Verdict.NO, okToStop(view("aabc", IN_RACK_A), 1, 2), "no other replica is complete");
        assertEquals(Verdict.NO, okToStop(view("aaBc", WITH_ELR), 1, 2), "only one other rack is running");
        assertEquals(Verdict.NO, okToStop(view("aabb", WITH_ELR), 1, 2), "there is only one other rack");
        assertEquals(Verdict.NO, okToStop(view("aabc", WITH_ELR), 1), "broker 2 would lead");
    }

    @Test
    void followersWithBlockedDisksAreNotCutOff() throws Exception {
        ClusterView view = view("aabc", WITH_ELR).withBlockedDisks(List.of(3));
        assertEquals(Verdict.NO, okToStop(view, 1, 2));
        status(view).assertOmits("ok-to-stop");
    }

    @Test
    void whatIfSaysThatWritesMayResume() throws Exception {
        Prediction then = Views.without(view("aabc", WITH_ELR), "a", false);
        assertEquals(List.of(4, Verdict.UNKNOWN, Verdict.YES), List.of(then.leader(), then.writable(), then.safe()));
        assertEquals("writes resume if the running replicas [3, 4] can reach each other", then.reason());
    }

    @Test
    void statusSuggestsStoppingTheRackOnlyWhereThatCanHelp() throws Exception {
        status(view("aabc", WITH_ELR)).assertContains("The leaders in rack a may be cut off", "ok-to-stop --rack a\n");
        assertFalse(status(view("aaBC", WITH_ELR)).text().contains("ok-to-stop"));
    }
}
