// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.ReplicaQuota;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.server.storage.log.FetchIsolation;

import io.rackspan.partition.LeadingBroker;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

/** The reads of follower 2 from a real replica manager and log. */
final class ReplicaManagerLogsTest {

    private static final int LARGE = 1 << 20;

    private final ReplicaQuota quota = mock(ReplicaQuota.class);
    private final LogTail tail = new LogTail();
    private LeadingBroker broker;
    private ReplicaManagerLogs logs;

    @BeforeEach
    void start() throws Exception {
        broker = new LeadingBroker();
        logs = new ReplicaManagerLogs(broker.replicas, quota, 2);
        broker.append(1);
        read(0, LARGE);
    }

    @AfterEach
    void stop() throws Exception {
        broker.close();
    }

    private LeaderLogs.Fetch at(long offset, int maxBytes) {
        return new LeaderLogs.Fetch(broker.id,
            new FetchRequest.PartitionData(broker.id.topicId(), offset, 0, maxBytes, Optional.of(1)), tail);
    }

    private LeaderLogs.Result read(long offset, int maxBytes) {
        return logs.read(List.of(at(offset, maxBytes)), LARGE).get(0);
    }

    @Test
    void onlyReportsAcknowledge() {
        broker.setIsr(1, 2);
        broker.append(2);
        assertEquals(3, Batches.of(read(1, LARGE).data(), 1).endOffset());
        read(2, LARGE);
        assertEquals(0, read(3, LARGE).data().highWatermark());
        logs.report(List.of(at(2, LARGE)), 1);
        assertEquals(2, read(3, LARGE).data().highWatermark());
    }

    private LeaderLogs.Result reportKnown(long offset, int lastEpoch) {
        var position = new FetchRequest.PartitionData(broker.id.topicId(), offset, 0, LARGE, Optional.of(1),
            Optional.of(lastEpoch));
        KnownPosition known = Objects.requireNonNull(tail.reported(offset));
        return logs.report(List.of(new LeaderLogs.Fetch(broker.id, position, null, known)), 1).get(0);
    }

    @Test
    void reportOfAKnownPositionReadsNothing() throws IOException {
        broker.setIsr(1, 2);
        broker.append(1);
        read(1, LARGE);
        broker.append(1);
        var log = broker.partition.localLogOrException();
        var expected = log.read(2, 0, FetchIsolation.LOG_END, true).fetchOffsetMetadata;
        log.activeSegment().log().channel().truncate(0);
        assertEquals(3, reportKnown(2, 1).logEndOffset());
        assertEquals(expected, log.fetchOffsetSnapshot().highWatermark());
    }

    @Test
    void knownPositionDoesNotCountAfterDivergenceOrInAnotherEpoch() {
        broker.setIsr(1, 2);
        assertTrue(FetchResponse.isDivergingEpoch(reportKnown(1, 0).data()));
        broker.beginEpoch();
        assertEquals(Errors.FENCED_LEADER_EPOCH.code(), reportKnown(1, 1).data().errorCode());
        assertEquals(0, broker.partition.localLogOrException().highWatermark());
    }

    @Test
    void tailIsNotServedInAnotherEpoch() {
        broker.beginEpoch();
        broker.append(1);
        assertEquals(Errors.FENCED_LEADER_EPOCH.code(), read(1, LARGE).data().errorCode());
    }

    @Test
    void resultsKeepTheirOrderAroundUnknownTopic() {
        var unknown = new LeaderLogs.Fetch(new TopicIdPartition(Uuid.ONE_UUID, 0, null), at(0, LARGE).data());
        assertEquals(List.of(Errors.UNKNOWN_TOPIC_ID, Errors.NONE), logs.report(List.of(unknown, at(0, LARGE)), 1)
            .stream().map(result -> Errors.forCode(result.data().errorCode())).toList());
    }

    @Test
    void quotaCountsEveryFollowerAndHoldsBackThoseOutsideIsr() {
        when(quota.isThrottled(any())).thenReturn(true);
        when(quota.isQuotaExceeded()).thenReturn(true);
        broker.append(1);
        assertEquals(2, Batches.of(read(1, LARGE).data(), 1).endOffset());
        logs.sent(broker.id, 70);
        verify(quota).record(70);
        broker.setIsr(1, 3);
        assertEquals(0, FetchResponse.recordsSize(read(1, LARGE).data()));
    }

    @Test
    void catchingUpWalksOnlyThroughLastBatchesOfEachRead() throws IOException {
        broker.append(1_500);
        broker.partition.localLogOrException().roll();
        broker.append(1_500);
        for (int maxBytes = 30_000; maxBytes < 34_500; maxBytes += 53) {
            long offset = 0;
            while (offset < 3_001) {
                LeaderLogs.Result result = read(offset, maxBytes);
                Batches batches = Batches.of(result.data(), offset, result.lateBatch());
                assertEquals(Batches.of(result.data(), offset), batches);
                assertTrue(batches.bytes() - result.lateBatch() <= 8_192, batches + " from " + result.lateBatch());
                offset = batches.endOffset();
            }
        }
    }
}
