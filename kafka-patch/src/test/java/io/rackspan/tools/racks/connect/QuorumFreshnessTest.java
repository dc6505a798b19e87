// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.common.KafkaException;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalLong;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** After a disk replacement the quorum lists the broker once for each of its directory ids. */
final class QuorumFreshnessTest {

    private static final OptionalLong NOW = OptionalLong.of(100_000);
    private static final OptionalLong LONG_AGO = OptionalLong.of(50_000);

    private static ReplicaState node(int id, OptionalLong caughtUp) {
        ReplicaState state = mock(ReplicaState.class);
        when(state.replicaId()).thenReturn(id);
        when(state.lastCaughtUpTimestamp()).thenReturn(caughtUp);
        return state;
    }

    private static void requireFresh(OptionalLong firstEntry, OptionalLong secondEntry) {
        List<ReplicaState> voters = List.of(node(100, NOW));
        List<ReplicaState> observers = List.of(node(1, firstEntry), node(1, secondEntry));
        QuorumInfo quorum = mock(QuorumInfo.class);
        when(quorum.leaderId()).thenReturn(100);
        when(quorum.voters()).thenReturn(voters);
        when(quorum.observers()).thenReturn(observers);
        ClusterReader.requireFresh(quorum, List.of(1));
    }

    @Test
    void latestEntryOfABrokerCounts() {
        assertDoesNotThrow(() -> requireFresh(LONG_AGO, NOW));
        assertDoesNotThrow(() -> requireFresh(NOW, LONG_AGO));
        assertDoesNotThrow(() -> requireFresh(OptionalLong.empty(), NOW));
    }

    @Test
    void brokerIsBehindIfAllItsEntriesAre() {
        assertThrows(KafkaException.class, () -> requireFresh(LONG_AGO, OptionalLong.empty()));
    }
}
