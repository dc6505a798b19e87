// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.verify;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;

import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.verify.Finding;
import io.rackspan.tools.verify.Result;
import io.rackspan.tools.verify.Target;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class VerifyReportTest {

    private static final List<Integer> BROKERS = List.of(1, 2, 3);
    private static final Finding CORRUPT = corrupt(2);

    private static Finding corrupt(int broker) {
        return new Finding(broker, Finding.Kind.CORRUPT, 10, 20);
    }

    private static Result result(int partition, Map<Integer, String> unchecked, Finding... findings) {
        Target target = new Target(new TopicIdPartition(Uuid.ONE_UUID, partition, "orders"), 1, BROKERS,
            BROKERS, new Target.Cleanup(false, -1, -1, false), 1000);
        return new Result(target, List.of(findings), Set.of(), new TreeMap<>(unchecked), false, false);
    }

    private static CapturedOutput print(boolean json, Result... results) throws Exception {
        return CapturedOutput.of(json, new VerifyReport(List.of(results), 0, 0)::print);
    }

    @Test
    void onlyACompleteCheckSucceeds() throws Exception {
        assertEquals(0, print(false, result(0, Map.of())).exitCode());
        assertEquals(3, print(false, result(0, Map.of()), result(1, Map.of(1, "no response"))).exitCode());
        assertEquals(3, print(false).exitCode());
        Result sampled = new Result(result(0, Map.of()).target(), List.of(), Set.of(), new TreeMap<>(), true, false);
        assertEquals(3, print(false, sampled).exitCode());
    }

    @Test
    void lostElectionsNeedRestartsOnceNoReplicaIsDamaged() throws Exception {
        Result ahead = new Result(result(0, Map.of()).target(), List.of(), Set.of(), new TreeMap<>(), false, true);
        assertEquals(1, print(false, ahead).exitCode());
        print(false, ahead).assertContains("has lost elections", "Restart the leaders of orders-0", "ok-to-stop 1");
        assertEquals("orders-0", print(true, ahead).json().at("/lostElections/0").asText());
        print(false, ahead, result(1, Map.of(), CORRUPT)).assertOmits("Restart the leaders");
    }

    @Test
    void damageIsNamedWithItsOffsetsAndCure() throws Exception {
        CapturedOutput text = print(false, result(0, Map.of(), CORRUPT));
        assertEquals(1, text.exitCode());
        text.assertContains("broker 2", "orders-0", "10 to 19", "drain 2", "ok-to-stop 2", "can become the leader");
        text.assertOmits("already leads");
    }

    @Test
    void everyDamagedReplicaIsDrainedBeforeOneIsRebuilt() throws Exception {
        Result result = result(0, Map.of(), corrupt(1), corrupt(2));
        print(false, result).assertContains("already leads orders-0", "drain 1 2", "ok-to-stop 1");
        assertTrue(print(true, result).json().at("/findings/0/leads").asBoolean());
        assertEquals("damaged-leader", print(true, result).json().at("/warnings/0/kind").asText());
    }

    @Test
    void partitionIsNotRebuiltWhileAnotherDamagedReplicaCanLead() throws Exception {
        Result twice = result(1, Map.of(), corrupt(1), CORRUPT);
        print(false, result(0, Map.of(), CORRUPT), twice, result(2, Map.of(), CORRUPT))
            .assertContains("drain 2", "  orders-0 orders-2\n");
    }

    @Test
    void drainThatCanElectADamagedReplicaIsAvoidedOrAnnounced() throws Exception {
        Result led = result(0, Map.of(), corrupt(1));
        print(false, led, result(1, Map.of(), CORRUPT)).assertContains("drain 2");
        print(false, led, result(1, Map.of(), new Finding(2, Finding.Kind.EXTRA, 0, 1)))
            .assertContains("can give orders-1 a damaged leader");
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
