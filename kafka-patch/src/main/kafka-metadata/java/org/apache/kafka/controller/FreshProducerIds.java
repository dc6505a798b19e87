// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.ProducerIdsBlock;

import java.util.List;

/**
 * Keeps a quorum that has lost metadata from allocating a producer id twice. A leader that remembers the id's former
 * owner would acknowledge the new owner's batches as duplicates, without appending them. The quorum cannot know what it
 * has lost, so the ids follow the clock, at one block per millisecond. They stay below 2^53 until the year 2255.
 */
final class FreshProducerIds {

    private FreshProducerIds() { }

    /** Moves Kafka's next block up to the clock. A clock that is behind changes nothing. */
    static ControllerResult<ProducerIdsBlock> advance(ControllerResult<ProducerIdsBlock> next, long nowMs) {
        ProducerIdsBlock block = next.response();
        long firstId = nowMs * block.size();
        if (firstId <= block.firstProducerId()) {
            return next;
        }
        ProducerIdsBlock fresh = new ProducerIdsBlock(block.assignedBrokerId(), firstId, block.size());
        ApiMessageAndVersion original = next.records().get(0);
        ProducerIdsRecord record = ((ProducerIdsRecord) original.message()).duplicate();
        record.setNextProducerId(fresh.nextBlockFirstId());
        return ControllerResult.of(List.of(new ApiMessageAndVersion(record, original.version())), fresh);
    }
}
