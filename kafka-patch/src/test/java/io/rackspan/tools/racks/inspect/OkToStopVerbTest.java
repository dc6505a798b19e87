// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.junit.jupiter.api.Test;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.inspect.OkToStopVerb.Request;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class OkToStopVerbTest {

    private static Topic topic(String name, Integer... replicas) {
        return Views.topic(name, Map.of(Views.MIN_REPLICAS, "2"), Views.partition(List.of(replicas)));
    }

    private static CapturedOutput run(ClusterView view, Request request, boolean json) throws Exception {
        return CapturedOutput.of(json,
            output -> OkToStopVerb.print(request, OkToStopVerb.check(view, request), output));
    }

    private static CapturedOutput stop(ClusterView view, int node, String... accepted) throws Exception {
        return run(view, new Request(List.of(node), null, List.of(accepted)), false);
    }

    @Test
    void onlyTheAcceptedTopicsAreNoObstacle() throws Exception {
        ClusterView view = Views.of("abc", topic("one", 1), topic("orders", 1, 2, 3), topic("two", 1, 2));
        CapturedOutput partly = stop(view, 1, "one");
        assertEquals("Not OK to stop broker 1: 1 topic would be affected.", partly.firstLine());
        assertEquals(1, partly.exitCode());
        partly.assertContains("ok-to-stop 1 --accept-topic=one,two");
        CapturedOutput all = run(view, new Request(List.of(1), null, List.of("one", "two")), true);
        assertEquals(List.of(0, 0, 2),
            List.of(all.exitCode(), all.json().get("obstacles").size(), all.json().get("accepted").size()));
        assertThrows(UsageException.class, () -> stop(view, 1, "misspelled"));
    }

    @Test
    void aLossOfRecordsIsNotOfferedAsUnavailability() throws Exception {
        ClusterView view = Views.of("abc", Views.topic("risky",
            Map.of(Views.MIN_REPLICAS, "2", "unclean.leader.election.enable", "true"),
            Views.partition(List.of(1, 2), 1)));
        CapturedOutput refused = stop(view, 1);
        refused.assertContains("could lose acknowledged records of risky. Set unclean.leader.election.enable=false");
        assertFalse(refused.text().contains("--accept-topic"), refused.text());
        stop(view, 1, "risky").assertContains("Warning: An unclean election could lose");
    }

    @Test
    void dedicatedControllersAreChecked() throws Exception {
        List<Voter> voters = List.of(new Voter(7, null, true), new Voter(8, null, true), new Voter(9, null, false));
        ClusterView view = Views.of(2, true, "abc", voters, topic("t", 1, 2, 3));
        assertEquals("OK to stop controller 9.", stop(view, 9).firstLine());
        stop(view, 7, "t").assertContains("Not OK to stop controller 7.", "wait for controllers [9]", "--wait 300");
        assertThrows(UsageException.class, () -> stop(view, 6));
    }

    @Test
    void aRackNameIsTakenLiterally() throws Exception {
        ClusterView view = Views.of("abc", topic("t", 1, 2, 3));
        view.brokers().put(3, new Broker(3, "a,b", false));
        assertEquals("[3]", run(view, new Request(List.of(), "a,b", List.of()), true).json().get("brokers").toString());
    }

    @Test
    void manyTopicsFitOnOneScreen() throws Exception {
        Topic[] topics = IntStream.range(0, 200).mapToObj(i -> topic("t" + i, 1, 2 + i % 20)).toArray(Topic[]::new);
        CapturedOutput result = stop(Views.of("abc".repeat(7), topics), 1);
        assertEquals("Not OK to stop broker 1: 200 topics would be affected.", result.firstLine());
        assertTrue(result.text().lines().count() <= Report.MAX_LINES, result.text());
    }

    private static ClusterView leaderless(String racks, List<Integer> isr, List<Integer> elr) {
        return Views.of(racks, Views.topic("t", Map.of(), new Partition(0, -1, List.of(1, 2, 3), isr, elr, List.of())));
    }

    @Test
    void stoppedBrokersWithTheLastCopiesAreNotOk() throws Exception {
        ClusterView view = leaderless("ABcD", List.of(), List.of(1, 2));
        for (int holder : List.of(1, 2)) {
            CapturedOutput refused = stop(view, holder);
            assertEquals(1, refused.exitCode());
            refused.assertContains("the last copy", "kafka:9092 recover", "ok-to-stop " + holder + " --restart");
            refused.assertOmits("--accept-topic");
        }
        assertEquals(1, run(view, new Request(List.of(), "a", List.of()), true).exitCode());
        assertEquals(1, stop(view, 1, "t").exitCode(), "accepting an outage does not accept a loss");
        assertEquals(1, stop(leaderless("ABC", List.of(1), List.of()), 1).exitCode(), "the last member of an ISR");
        assertEquals(List.of(0, 0), List.of(stop(view, 3).exitCode(), stop(view, 4).exitCode()));
    }

    @Test
    void everyReplicaMayBeTheLastCopyIfNoneIsKnownToBeComplete() throws Exception {
        ClusterView view = leaderless("aBC", List.of(), List.of());
        assertEquals(List.of(1, 1), List.of(stop(view, 1).exitCode(), stop(view, 2).exitCode()));
    }

    @Test
    void aStoppedBrokerIsOkWhileAnotherReplicaLeads() throws Exception {
        Partition led = Views.partition(List.of(1, 2, 3), 3).withElr(List.of(1));
        assertEquals(0, stop(Views.of("ABc", Views.topic("t", Map.of(Views.MIN_REPLICAS, "2"), led)), 1).exitCode());
    }

    @Test
    void aRestartMayBringTheLastCopyBack() throws Exception {
        Request restart = new Request(List.of(1, 2), null, List.of(), true);
        assertEquals(0, run(leaderless("ABc", List.of(), List.of(1, 2)), restart, false).exitCode());
    }
}
