// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.controller.SimulatedController;
import org.apache.kafka.image.MetadataImage;

import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.protocol.RecoveryStatus;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Brokers tell the recover command whether the running replicas must have a flushed copy of each record. */
@ExtendWith(Quiet.class)
final class FlushedCopyTest {

    private static final String CUT = "POWER_CUT 1 0, POWER_CUT 2 0, POWER_CUT 3 0, ";

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "true  | 4 | 2 | " + CUT + "START 2 0, START 3 0",
        "true  | 4 | 3 | " + CUT + "START 3 0",
        "false | 4 | 2 | " + CUT + "START 3 0",
        "false | 4 | 1 | " + CUT + "START 2 0, START 3 0",
        "false | 3 | 2 | " + CUT + "START 2 0, START 3 0",
        "false | 4 | 2 | FENCE 2 0, FENCE 3 0, DEGRADE 1 0, DELIVER_PROMPT 1 0, PRODUCE 1 0, "
            + CUT + "START 2 0, START 3 0"})
    void onlyWhileFewerRacksAreAbsentThanFlushedEachRecord(boolean expected, int level, int minRacks, String steps) {
        Setup setup = new Setup(List.of("a", "b", "c"), List.of(1, 2, 3), 1, minRacks, level, 1, Set.of());
        World world = new World(setup, Set.of(), null);
        History.steps(steps + ", SETTLE 1 0").forEach(new Actions(world)::act);
        MetadataImage image = world.metadata.update(MetadataImage.EMPTY, 0, world.metadata.end()).image();
        assertEquals(expected, RecoveryStatus.in(RecoveryRules.described(image, SimulatedController.TOPIC,
            world.sets.get(0).registration(), new DescribeTopicPartitionsResponsePartition())).hasFlushedCopy());
    }
}
