// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;

import io.rackspan.tools.verify.Finding;
import io.rackspan.tools.verify.Result;
import io.rackspan.tools.verify.Target;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class VerifyReportTest {

    private static final Finding CORRUPT = new Finding(2, Finding.Kind.CORRUPT, 10, 20);

    private static Result result(int partition, Map<Integer, String> unchecked, Finding... findings) {
        Target target = new Target(new TopicIdPartition(Uuid.ONE_UUID, partition, "orders"), 1, List.of(1, 2),
            List.of(1, 2), new Target.Cleanup(false, -1, -1, 0, false), 1000);
        return new Result(target, List.of(findings), new TreeMap<>(unchecked), false);
    }

    private static CapturedOutput print(boolean json, Result... results) throws Exception {
        return CapturedOutput.of(json, new VerifyReport(List.of(results), 0, 0)::print);
    }

    @Test
    void onlyACompleteCheckSucceeds() throws Exception {
        assertEquals(0, print(false, result(0, Map.of())).exitCode());
        assertEquals(3, print(false, result(0, Map.of()), result(1, Map.of(1, "no response"))).exitCode());
        assertEquals(3, print(false).exitCode());
    }

    @Test
    void damageIsNamedWithItsOffsetsAndCure() throws Exception {
        CapturedOutput text = print(false, result(0, Map.of(), CORRUPT));
        assertEquals(1, text.exitCode());
        text.assertContains("broker 2", "orders-0", "10 to 19", "ok-to-stop 2");
    }

    @Test
    void noRebuildIsSuggestedWithoutAnIntactReplica() throws Exception {
        Result result = result(0, Map.of(1, "no response"), CORRUPT);
        print(false, result).assertOmits("ok-to-stop");
        assertEquals("inspect", print(true, result).json().at("/findings/0/cure").asText());
    }

    @Test
    void manyFindingsFitOnAScreen() throws Exception {
        Result[] results = IntStream.range(0, 500)
            .mapToObj(id -> result(id, Map.of(id, "no response"), CORRUPT)).toArray(Result[]::new);
        assertTrue(print(false, results).text().lines().count() <= Report.MAX_LINES);
    }
}
