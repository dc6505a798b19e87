// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AllocateProducerIdsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.server.common.ProducerIdsBlock;
import org.apache.kafka.test.TestUtils;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The blocks of producer ids that a controller allocates. */
final class FreshProducerIdsTest {

    private static final String RACKS = "min.insync.racks";
    private static final int BLOCK = ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE;
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t");

    private static ControllerFixture cluster(int level) throws Exception {
        ControllerFixture cluster = ControllerFixture.withBrokers(Map.of(), level, "a", "b");
        cluster.createTopic(List.of(1, 2), Map.of());
        return cluster;
    }

    private static long allocate(ControllerFixture cluster) throws Exception {
        var context = ControllerRequestContextUtil.anonymousContextFor(ApiKeys.ALLOCATE_PRODUCER_IDS);
        var request = new AllocateProducerIdsRequestData().setBrokerId(1).setBrokerEpoch(cluster.epoch(1));
        return cluster.controller.allocateProducerIds(context, request).get(1, TimeUnit.MINUTES).producerIdStart();
    }

    @ParameterizedTest
    @CsvSource({"1, TOPIC, t", "3, TOPIC, t", "3, BROKER, ''"})
    void forgottenBlockIsNotAllocatedAgain(int level, ConfigResource.Type type, String name) throws Exception {
        long unused = 0;
        for (int history = 0; history < 2; history++) {
            try (ControllerFixture cluster = cluster(level)) {
                cluster.alter(new ConfigResource(type, name), RACKS, "2");
                long first = allocate(cluster);
                assertTrue(first >= unused, first + " was allocated before");
                unused = first + BLOCK;
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void clusterThatRequiresNoRacksCountsFromZero(int level) throws Exception {
        try (ControllerFixture cluster = cluster(level)) {
            assertEquals(List.of(0L, (long) BLOCK), List.of(allocate(cluster), allocate(cluster)));
        }
    }

    @Test
    void kafkaContinuesAfterTheLastBlock() throws Exception {
        try (ControllerFixture cluster = cluster(3)) {
            cluster.alter(TOPIC, RACKS, "2");
            long last = allocate(cluster);
            cluster.alter(TOPIC, RACKS, "1");
            assertEquals(last + BLOCK, allocate(cluster));
        }
    }

    @Test
    void clockThatIsBehindChangesNothing() throws Exception {
        try (ControllerFixture cluster = cluster(3)) {
            cluster.alter(TOPIC, RACKS, "2");
            var next = ControllerResult.of(List.of(), new ProducerIdsBlock(1, 5L * BLOCK, BLOCK));
            QuorumController controller = cluster.controller;
            FeatureControlManager features = TestUtils.fieldValue(controller, QuorumController.class, "featureControl");
            assertSame(next, FreshProducerIds.advance(next, features, controller.configurationControl(), 4));
        }
    }
}
