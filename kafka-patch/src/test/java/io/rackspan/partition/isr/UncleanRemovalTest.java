// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.isr;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A follower that could win an unclean election is not removed early. */
final class UncleanRemovalTest extends StalledFollowerTest {

    private static final String UNCLEAN = "unclean.leader.election.enable";

    @ParameterizedTest
    @ValueSource(strings = {"topic", "broker", "controller"})
    void followerStaysUntilTheTopicForbidsUncleanElections(String source) throws Exception {
        broker.close();
        broker = new LeaderFixture(Map.of(UNCLEAN, "" + source.equals("broker")));
        broker.brokers("a", "b", "c");
        lead(TWO_RACKS, 1, 2, 3);
        broker.replicas.controllerContact().setUncleanByDefault(source.equals("controller"));
        if (source.equals("topic")) {
            broker.topicConfig(UNCLEAN, "true");
        }
        broker.produce(-1);
        pass(8_000, 2);
        assertEquals(List.of(), proposed());
        broker.topicConfig(UNCLEAN, "false");
        pass(1_000 + ROUND_MS, 2);
        assertEquals(List.of(1, 2), proposed());
    }
}
