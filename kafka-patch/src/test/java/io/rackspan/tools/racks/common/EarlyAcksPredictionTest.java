// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.prediction.Prediction;
import io.rackspan.prediction.Verdict;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Whether writes that do not wait for replication succeed after a rack with a follower is lost. */
final class EarlyAcksPredictionTest {

    @ParameterizedTest
    @CsvSource({"3, b, UNKNOWN", "3, c, YES", "2, b, YES"})
    void theyMayWaitIfTheQuorumIsLostToo(int level, String controllerRack, Verdict expected) throws UsageException {
        ClusterView view = Views.of(level, true, "abc", List.of(new Voter(100, controllerRack, true)),
            Views.topic("t", Map.of(), Views.partition(List.of(1, 2, 3))));
        Prediction found = Views.without(view, "b", false);
        assertEquals(List.of(expected, expected), List.of(found.writableOne(), found.writableFew()));
    }
}
