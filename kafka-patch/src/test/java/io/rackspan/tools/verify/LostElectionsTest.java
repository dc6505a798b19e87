// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** Logs whose leader epochs the metadata does not know. */
final class LostElectionsTest extends ThreeReplicas {

    private void appendInEpoch(DiskReplica replica, int epoch) throws IOException {
        MemoryRecords records = MemoryRecords.withRecords(replica.end(), Compression.NONE, epoch, record("k", "v"));
        replica.log.appendAsFollower(records, epoch);
        replica.log.updateHighWatermark(replica.end());
    }

    @ParameterizedTest
    @CsvSource({"3, true", "6, true", "7, false", "8, false"})
    void highestEpochOfTheLogsIsComparedWithTheMetadata(int metadataEpoch, boolean isLost) throws IOException {
        for (DiskReplica replica : replicas) {
            appendInEpoch(replica, 7);
            appendInEpoch(replica, 3);
            replica.metadataEpoch = metadataEpoch;
        }
        assertEquals(isLost, verify().hasLostElections());
        assertFindings();
    }

    @Test
    void epochOfOneReplicaIsDamage() throws IOException {
        for (int broker : assigned) {
            appendInEpoch(replicas.get(broker), broker == leader ? 7 : 0);
        }
        assertFalse(verify().hasLostElections());
        assertFalse(verify().findings().isEmpty());
    }

    @Test
    void onlyReadableReplicaMayBeDamaged() throws IOException {
        appendInEpoch(replicas.get(leader), 7);
        Result result = verify(List.of(leader));
        assertFalse(result.hasLostElections());
        assertFalse(result.isComplete());
    }

    @Test
    void unreadPartitionHasLostNothing() {
        assertFalse(verify(List.of()).hasLostElections());
    }
}
