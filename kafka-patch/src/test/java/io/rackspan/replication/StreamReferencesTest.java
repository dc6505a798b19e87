// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.message.FetchResponseData;

import io.rackspan.protocol.Flag;
import io.rackspan.relay.Range;
import io.rackspan.relay.Reference;

import org.junit.jupiter.api.Test;

import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A stream whose leader has counted referred records as sent. */
final class StreamReferencesTest {

    private final StreamPair pair = new StreamPair(1, 1 << 20, 1 << 20);

    @Test
    void undeliveredReferenceStartsPartitionAgainWithoutAnyFurtherResponse() {
        pair.append(0);
        pair.request();
        pair.receive(true);
        assertTrue(pair.respond(false));
        FetchResponseData.PartitionData data = pair.responses.getFirst().responses().get(0).partitions().get(0);
        Batches batches = Batches.of(data, 0);
        new Reference(3, new Range(0, batches.endOffset(), batches.bytes()), 0).into(data);
        pair.deliver(true);
        assertEquals(Set.of(), pair.copies.get(0).offsets);

        pair.request();
        assertTrue(Flag.STREAM_START.isIn(pair.requests.getFirst().data().topics().get(0).partitions().get(0)));
        pair.receive(true);
        assertTrue(pair.respond(false));
        pair.deliver(true);
        assertEquals(batches.endOffset(), pair.copies.get(0).end);
    }
}
