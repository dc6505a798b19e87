// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.stale;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.VerificationGuard;

import org.junit.jupiter.api.Test;

import io.rackspan.partition.StalledFollowerTest;

import java.util.Map;

import static org.apache.kafka.common.protocol.Errors.NOT_LEADER_OR_FOLLOWER;
import static org.apache.kafka.common.protocol.Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The log has sequence 0 of a producer, which then sends sequence 9. */
final class SequenceGapsTest extends StalledFollowerTest {

    private static final long SILENCE_MS = 3500;

    private void append(int sequence) {
        MemoryRecords records = MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, sequence,
            new SimpleRecord(new byte[1]));
        broker.partition().appendRecordsToLeader(records, AppendOrigin.CLIENT, -1, RequestLocal.noCaching(),
            VerificationGuard.SENTINEL, (short) -1);
    }

    private Errors gap() {
        return Errors.forException(assertThrows(ApiException.class, () -> append(9)));
    }

    private void start(Map<String, String> config) {
        lead(config, 1, 2, 3);
        append(0);
        fetch(2, 3);
        assertEquals(OUT_OF_ORDER_SEQUENCE_NUMBER, gap());
    }

    @Test
    void aLeaderThatOneFollowerHasLeftAsksForARetry() {
        start(TWO_RACKS);
        pass(SILENCE_MS, 2);
        assertEquals(NOT_LEADER_OR_FOLLOWER, gap());
        fetch(3);
        assertEquals(OUT_OF_ORDER_SEQUENCE_NUMBER, gap());
    }

    @Test
    void fetchesThatWaitedOutAPauseDoNotConfirmTheLeader() {
        start(TWO_RACKS);
        broker.time.sleep(SILENCE_MS);
        fetch(2, 3);
        assertEquals(NOT_LEADER_OR_FOLLOWER, gap());
        pass(2 * SILENCE_MS, 2, 3);
        assertEquals(OUT_OF_ORDER_SEQUENCE_NUMBER, gap());
    }

    @Test
    void aTopicThatRequiresOneRackIsProtectedToo() {
        start(Map.of());
        pass(SILENCE_MS, 2);
        assertEquals(NOT_LEADER_OR_FOLLOWER, gap());
        fetch(3);
        assertEquals(OUT_OF_ORDER_SEQUENCE_NUMBER, gap());
    }
}
