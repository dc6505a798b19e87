// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.prediction.Loss;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Views;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The text of status and what-if for 200 topics on two sites: brokers 1 and 2 in rack a, 3 and 4 in rack b. */
final class OutageReportsTest {

    private static final List<Integer> ALL = List.of(1, 2, 3, 4);
    private static final Map<String, String> TWO_RACKS = Map.of(Views.MIN_RACKS, "2", Views.MIN_REPLICAS, "2");

    private static ClusterView cluster(String racks, IntFunction<Map<String, String>> settings,
                                       IntFunction<Partition> partition) {
        return Views.of(racks, IntStream.range(0, 200)
            .mapToObj(i -> Views.topic("t" + i, settings.apply(i), partition.apply(i))).toArray(Topic[]::new));
    }

    private static Map<String, String> degraded(String reason) {
        return Map.of(Views.MIN_RACKS, "1", Degrade.NAME,
            new Degrade(1, "2", Instant.EPOCH, Instant.EPOCH, "User:ops", reason).toString());
    }

    private static CapturedOutput brief(CapturedOutput.Command command) throws Exception {
        CapturedOutput output = CapturedOutput.of(false, command);
        assertTrue(output.text().lines().count() <= Report.MAX_LINES, output.text());
        return output;
    }

    private static CapturedOutput status(ClusterView view) throws Exception {
        return brief(output -> StatusVerb.run(view, view.topics().values(), output));
    }

    private static CapturedOutput whatIf(ClusterView view, List<Loss> losses) throws Exception {
        return brief(output -> WhatIfVerb.run(view, view.topics().values(), losses, output));
    }

    @Test
    void statusNamesTheRackThatIsDownAndTheDegrade() throws Exception {
        ClusterView view = cluster("aaBB", i -> TWO_RACKS, i -> Views.partition(ALL, 1 + i % 2, 2 - i % 2));
        CapturedOutput text = status(view);
        assertEquals(1, text.exitCode());
        assertEquals(List.of("200 of 200 topics reject writes with acks=all.", "Cause: Rack b is down (brokers 3, 4)."),
            text.text().lines().limit(2).toList());
        text.assertContains("200 topics: writes are rejected (1 rack in sync, but min.insync.racks=2)",
            "kafka:9092 degrade --affected --to 1 --for 2h --reason 'rack b is down'\n");
        CapturedOutput.verbose(output -> StatusVerb.run(view, view.topics().values(), output))
            .assertContains("RACKS-IN-SYNC", "\nt199 ");
    }

    @Test
    void statusOfSelectedTopicsSuggestsACommandForThoseOnly() throws Exception {
        ClusterView view = cluster("aaBB", i -> TWO_RACKS, i -> Views.partition(ALL, 1));
        view.brokers().replaceAll((id, broker) -> new Broker(id, id > 2 ? "it's $b" : "a", broker.fenced()));
        brief(output -> StatusVerb.run(view, List.of(view.topics().get("t7")), output)).assertContains(
            "degrade --to 1 --min-insync-replicas 1 --for 2h --reason 'rack '\\''it'\\''s $b'\\'' is down' t7\n");
    }

    @Test
    void statusTellsLaggingBrokersFromStoppedOnes() throws Exception {
        status(cluster("aabB", i -> TWO_RACKS, i -> Views.partition(ALL, 1, 2)))
            .assertContains("Cause: Broker 4 in rack b is down.", "Broker 3 in rack b is running, but not in sync.");
    }

    @Test
    void statusSaysWhenADegradeCanEnd() throws Exception {
        CapturedOutput during = status(cluster("aaBB", i -> degraded("x"), i -> Views.partition(ALL, 1, 2)));
        assertEquals("All 200 topics accept writes with acks=all; 200 are degraded.", during.firstLine());
        during.assertOmits("Enough replicas");
        status(cluster("aabb", i -> degraded("x"), i -> Views.partition(ALL)))
            .assertContains("Enough replicas are in sync again", "restore --all\n");
    }

    @Test
    void statusWithManyFindingsFitsAndShowsTheWorstFirst() throws Exception {
        CapturedOutput text = status(cluster("aaBB", i -> i < 100 ? degraded("reason " + i) : TWO_RACKS,
            i -> i == 199 ? new Partition(0, -1, List.of(3, 4), List.of(), List.of(3), List.of())
                : i == 198 ? Views.partition(List.of(1, 2)) : Views.partition(ALL, 1)));
        text.assertContains("\n\n1 topic: partitions have no leader\n");
        text.assertContains("more findings", " recover\n", " degrade --affected", " audit\n");
    }

    @Test
    void whatIfStartsWithItsVerdict() throws Exception {
        ClusterView view = cluster("aabb", i -> TWO_RACKS, i -> Views.partition(ALL));
        CapturedOutput rack = whatIf(view, List.of(Loss.ofRacks(view, List.of("b"), false)));
        assertEquals(1, rack.exitCode());
        assertEquals("Without rack b (brokers 3, 4), 200 of 200 topics would stop accepting writes with acks=all; "
            + "no acknowledged record would be lost.", rack.firstLine());
        CapturedOutput broker = whatIf(view, List.of(Loss.ofBrokers(List.of(1))));
        assertEquals(new CapturedOutput(0,
            "Without broker 1, every topic stays writable; no acknowledged record would be lost.\n"), broker);
        whatIf(view, Loss.ofEach(view, 1, false)).assertContains("affected in 2 of 2 cases",
            "200 topics: without rack a (brokers 1, 2), writes are rejected");
        whatIf(view, Loss.ofEach(view, 2, true)).assertContains("200 of 200 topics would lose acknowledged records");
    }

    @Test
    void whatIfNamesTheQuorum() throws Exception {
        Topic topic = Views.topic("t", Map.of(), Views.partition(ALL));
        ClusterView lost = Views.of(1, true, "aabb", List.of(new Voter(100, "b", true)), topic);
        whatIf(lost, List.of(Loss.ofRacks(lost, List.of("b"), false))).assertContains("would lose their quorum");
        ClusterView unknown = Views.of(1, true, "aabb", List.of(new Voter(100, null, true)), topic);
        CapturedOutput text = whatIf(unknown, List.of(Loss.ofRacks(unknown, List.of("b"), false)));
        assertEquals(3, text.exitCode());
        text.assertContains("may lose their quorum", "--controller-racks");
    }
}
