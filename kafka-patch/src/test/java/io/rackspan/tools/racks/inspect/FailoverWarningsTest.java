// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;

import io.rackspan.failover.HeldFailover;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Views;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What status says about brokers that keep Kafka's timing. */
final class FailoverWarningsTest {

    private static final List<HeldFailover.Broker> HELD =
        List.of(new HeldFailover.Broker(1, List.of("clicks")), new HeldFailover.Broker(3, List.of()));

    private static List<String> warnings(HeldFailover held, Map<String, String> own) {
        ClusterView view = Views.of(3, true, "abc", List.of(),
            Views.topic("orders", own, new Partition(0, 1, List.of(1, 2), List.of(1, 2), List.of(), List.of())));
        Output output = new Output(System.out, false);
        FailoverWarnings.addTo(output, view, HeldFailover.in(held.into(new ListPartitionReassignmentsResponseData())));
        return output.warnings().stream().map(Output.Warning::text).toList();
    }

    @Test
    void eachReasonNamesItsBrokers() {
        List<String> texts = warnings(new HeldFailover(HELD, true, true), Map.of());
        assertEquals(3, texts.size());
        assertTrue(texts.get(0).matches(".* broker 1, .* clicks\\. .*acks=1.*"), texts.get(0));
        assertTrue(texts.get(1).matches(".* broker 3, .*Upgrade.*"), texts.get(1));
        assertTrue(texts.get(2).matches(".* brokers 1.*2, because unclean.* orders .*"), texts.get(2));
    }

    @Test
    void valueOfTheTopicPrecedesTheDefault() {
        String name = "unclean.leader.election.enable";
        assertEquals(List.of(), warnings(new HeldFailover(List.of(), true, true), Map.of(name, "false")));
        assertEquals(1, warnings(new HeldFailover(List.of(), true, false), Map.of(name, "true")).size());
    }

    @Test
    void nothingIsHeldBackWithoutEarlyFailover() {
        assertEquals(List.of(), warnings(new HeldFailover(HELD, false, false), Map.of()));
    }
}
