// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.message.AllocateProducerIdsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.server.common.ProducerIdsBlock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The blocks of producer ids that a controller allocates. */
final class FreshProducerIdsTest {

    private static final int BLOCK = ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE;

    private static long allocate(ControllerFixture cluster) throws Exception {
        var context = ControllerRequestContextUtil.anonymousContextFor(ApiKeys.ALLOCATE_PRODUCER_IDS);
        var request = new AllocateProducerIdsRequestData().setBrokerId(1).setBrokerEpoch(cluster.epoch(1));
        return cluster.controller.allocateProducerIds(context, request).get(1, TimeUnit.MINUTES).producerIdStart();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void forgottenBlockIsNotAllocatedAgain(int level) throws Exception {
        long unused = 0;
        for (int history = 0; history < 2; history++) {
            try (ControllerFixture cluster = ControllerFixture.withBrokers(Map.of(), level, "a")) {
                long first = allocate(cluster);
                assertTrue(first >= unused, first + " was allocated before");
                unused = first + BLOCK;
            }
        }
    }

    @Test
    void clockThatIsBehindChangesNothing() {
        var next = ControllerResult.of(List.of(), new ProducerIdsBlock(1, 5L * BLOCK, BLOCK));
        assertSame(next, FreshProducerIds.advance(next, 4));
    }
}
