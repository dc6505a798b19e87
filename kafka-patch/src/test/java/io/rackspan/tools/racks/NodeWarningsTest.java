// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks;

import io.rackspan.failover.BadDirectory;
import io.rackspan.prediction.ClusterView;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** status names bad directories, and fails only for one that stalls writes. */
final class NodeWarningsTest {

    private static CapturedOutput status(int stalledMs, Integer... running) throws Exception {
        ClusterView view = Views.of("abc", Views.topic("t", Map.of(), Views.partition(List.of(1, 2, 3), 1, 2, 3)));
        return CapturedOutput.of(false, output -> {
            NodeWarnings.addDisks(List.of(new BadDirectory(1, "/disk", stalledMs)), List.of(running), output);
            return StatusVerb.run(view, view.topics().values(), output);
        });
    }

    @Test
    void hungDiskOfAnUnfencedBrokerIsAFailure() throws Exception {
        CapturedOutput output = status(BadDirectory.HUNG_MS, 1, 2, 3);
        assertEquals(1, output.exitCode());
        output.assertContains("/disk of broker 1");
        output.assertOmits("accepts writes");
    }

    @Test
    void handledFaultsAreWarningsAndShortStallsAreOmitted() throws Exception {
        for (CapturedOutput output : List.of(status(BadDirectory.HUNG_MS, 2, 3), status(BadDirectory.FAILED, 1))) {
            assertEquals(0, output.exitCode());
            output.assertContains("/disk of broker 1");
        }
        status(BadDirectory.HUNG_MS - 1, 1, 2, 3).assertOmits("/disk");
    }
}
