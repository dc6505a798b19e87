// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import io.rackspan.config.FailoverSettings;
import io.rackspan.failover.AckAnswer;
import io.rackspan.failover.AckReport;
import io.rackspan.failover.ContactReport;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;

import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A leader keeps its promise to acknowledge nothing that a failover could lose. Both minimums are 1. */
final class EarlyAcksTest extends StalledFollowerTest {

    private static final long SESSION_MS = 18_000;

    private EarlyAcks acks;
    private FailoverSettings settings = FailoverSettings.DEFAULT;
    private int hurried;

    @BeforeEach
    void watch() {
        acks = broker.replicas.watchEarlyAcks(() -> hurried++);
        lead(Map.of(), 1, 2, 3);
    }

    private AckReport report() {
        BrokerHeartbeatRequestData heartbeat = new BrokerHeartbeatRequestData();
        new ContactReport(settings, List.of()).into(heartbeat);
        acks.addTo(heartbeat);
        return AckReport.in(heartbeat);
    }

    /** The controller has written this many records that the broker has yet to apply. */
    private void answer(int ahead, boolean wantsPromise) {
        acks.answered(new AckAnswer(broker.cache.currentImage().offset() + ahead, wantsPromise, false, SESSION_MS)
            .into(new BrokerHeartbeatResponseData()));
        applied();
    }

    private void applied() {
        acks.onMetadataUpdate(null, broker.cache.currentImage(), null);
        broker.time.sleep(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -2})
    void firstWriteWaitsUntilTheControllerKnows(int mode) {
        assertTrue(report().allowsFailover());
        CompletableFuture<PartitionResponse> first = broker.produce(mode);
        assertEquals(1, hurried);
        answer(0, false);
        assertFalse(first.isDone(), "that was the answer to the promise");
        AckReport report = report();
        assertFalse(report.promises());
        assertEquals(List.of(LeaderFixture.TOPIC), report.topics());
        assertFalse(first.isDone());
        answer(0, false);
        assertEquals(Errors.NONE, error(first));
        assertEquals(Errors.NONE, error(broker.produce(mode)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -2})
    void replicationAlsoEndsTheWait(int mode) {
        report();
        CompletableFuture<PartitionResponse> first = broker.produce(mode);
        fetch(2);
        assertFalse(first.isDone());
        fetch(3);
        assertEquals(Errors.NONE, error(first));
    }

    @Test
    void timeoutThatKafkaIgnoresDoesNotFailTheWrite() throws InterruptedException {
        report();
        CompletableFuture<PartitionResponse> first = broker.produce(1, AppendOrigin.CLIENT, 0);
        Thread.sleep(300);
        fetch(2, 3);
        assertEquals(Errors.NONE, error(first));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -2})
    void writeDuringACutFailsIfTheLeaderHasMoved(int mode) {
        report();
        CompletableFuture<PartitionResponse> first = broker.produce(mode);
        report();
        answer(1, false);
        assertFalse(first.isDone(), "the heartbeat got through before the metadata");
        broker.publish(broker.electing(2));
        applied();
        assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, error(first));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void promiseReturnsSomeTimeAfterTheLastWrite(int mode) {
        broker.produce(mode);
        fetch(2, 3);
        broker.time.sleep((mode == 0 ? EarlyAcks.UNACKNOWLEDGED_MEMORY_MS : EarlyAcks.MEMORY_MS) - 1);
        assertFalse(report().promises());
        assertEquals(mode == 0 ? List.of(LeaderFixture.TOPIC) : List.of(), report().unanswered());
        broker.time.sleep(1);
        assertTrue(report().allowsFailover());
    }

    @Test
    void unreplicatedRecordPreventsThePromiseForGood() {
        broker.produce(1);
        broker.time.sleep(10 * EarlyAcks.MEMORY_MS);
        assertFalse(report().promises());
        fetch(2, 3);
        assertTrue(report().allowsFailover());
    }

    @Test
    void recordCountsWhileThePartitionHasNoLeader() {
        broker.produce(1);
        broker.publish(broker.electing(-1));
        broker.time.sleep(10 * EarlyAcks.MEMORY_MS);
        assertEquals(List.of(List.of(1, 2, 3)), lackingWhenAsked());
        broker.publish(broker.electing(2));
        assertTrue(report().allowsFailover(), "the high watermark of an idle follower can stay behind");
    }

    private List<List<Integer>> lackingWhenAsked() {
        report();
        answer(0, true);
        return List.copyOf(report().exposed().values());
    }

    private void restart() {
        acks = broker.replicas.watchEarlyAcks(() -> hurried++);
        acks.inherit(List.of(broker.partition()).iterator());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -2, 0, -1})
    void nextProcessCountsOnlyAcknowledgedRecords(int mode) {
        broker.produce(mode);
        fetch(2);
        restart();
        restart();
        assertEquals(mode == 1 || mode == -2 ? List.of(List.of(3)) : List.of(), lackingWhenAsked());
        fetch(3);
        assertTrue(report().allowsFailover());
    }

    @Test
    void startWithoutUnreplicatedRecordsForgetsTheAcknowledgements() {
        broker.produce(1);
        fetch(2, 3);
        restart();
        broker.produce(-1);
        restart();
        assertTrue(report().allowsFailover());
    }

    @Test
    void markFollowsALogToAnotherDirectory() {
        broker.produce(1);
        var log = broker.partition().localLogOrException();
        assertTrue(new File(log.dir(), EarlyAckMark.FILE_NAME).delete());
        broker.partition().setLog(Mockito.spy(log), false); // After a move there and back, the copy has the same path.
        report();
        broker.time.sleep(1);
        restart();
        assertEquals(List.of(List.of(2, 3)), lackingWhenAsked());
    }

    @Test
    void writesWaitForReplicationUntilTheMarkExists() {
        var log = Mockito.spy(broker.partition().localLogOrException());
        File missing = new File(log.dir(), "missing");
        broker.produce(-1);
        Mockito.doReturn(missing).when(log).dir();
        broker.partition().setLog(log, false);
        assertEquals(false, acks.check(broker.partition(), broker.logEnd())._1());
        assertTrue(missing.mkdir());
        assertEquals(true, acks.check(broker.partition(), broker.logEnd())._1());
        assertTrue(new File(missing, EarlyAckMark.FILE_NAME).exists());
    }

    @Test
    void safeWritesKeepThePromise() {
        report();
        broker.produce(-1);
        var single = broker.addTopic("single", List.of(1)).topicPartition();
        assertTrue(broker.produceTo(1, AppendOrigin.CLIENT, 0, single).isDone());
        broker.topicConfig("min.insync.replicas", "2");
        CompletableFuture<PartitionResponse> quorum = broker.produce(-2);
        broker.controllerNotes();
        List.copyOf(broker.partition().quorumGates().electable().committed().members()).stream()
            .filter(member -> member != 1).forEach(this::fetch);
        assertEquals(Errors.NONE, error(quorum));
        assertTrue(report().allowsFailover());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void firstAcknowledgementWaitsWithoutAPromiseToo(boolean hasAcks0) {
        settings = hasAcks0 ? FailoverSettings.DEFAULT : FailoverSettings.OFF;
        if (hasAcks0) {
            broker.produce(0);
        }
        assertFalse(report().promises());
        CompletableFuture<PartitionResponse> first = broker.produce(1);
        answer(0, false);
        assertFalse(first.isDone());
        assertTrue(report().hasAcks());
        answer(0, false);
        assertEquals(Errors.NONE, error(first));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAPromiseOutlastsTheSession(boolean promises) {
        settings = promises ? FailoverSettings.DEFAULT : FailoverSettings.OFF;
        report();
        answer(0, false);
        CompletableFuture<PartitionResponse> first = broker.produce(1);
        report();
        broker.time.sleep(SESSION_MS - 1);
        assertFalse(first.isDone());
        broker.time.sleep(2);
        assertEquals(!promises, first.isDone());
    }

    @Test
    void nothingWaitsBelowLevel3() {
        broker.publish(LeaderFixture.level(2));
        assertEquals(AckReport.NONE, report());
        assertEquals(Errors.NONE, error(broker.produce(1)));
        assertFalse(new File(broker.partition().localLogOrException().dir(), EarlyAckMark.FILE_NAME).exists());
    }

    @Test
    void controllerWithoutAnswersDoesNotBlockWrites() {
        report();
        CompletableFuture<PartitionResponse> first = broker.produce(1);
        report();
        acks.answered(new BrokerHeartbeatResponseData());
        applied();
        assertEquals(Errors.NONE, error(first));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, -2})
    void replicaLacksOnlyAcknowledgedRecords(int mode) {
        broker.produce(mode);
        report();
        answer(0, true);
        fetch(2);
        assertEquals(List.of(mode == 0 ? List.of() : List.of(3)), List.copyOf(report().exposed().values()));
        fetch(3);
        broker.produce(mode);
        assertTrue(report().exposed().values().stream().allMatch(List::isEmpty));
    }

    @Test
    void firstWriteIsReportedAtOnceWithoutEarlyFailover() {
        settings = FailoverSettings.OFF;
        report();
        for (int mode : List.of(0, 1)) {
            broker.produce(mode);
            broker.produce(mode);
            assertEquals(mode == 1, report().hasAcks());
            broker.produce(mode);
            assertEquals(mode + 1, hurried);
        }
    }

    @Test
    void requestedPromiseNamesUnreplicatedPartitionsAndStopsEarlyAcknowledgements() {
        broker.produce(1);
        report();
        answer(0, true);
        assertEquals(1, report().exposed().size());
        CompletableFuture<PartitionResponse> next = broker.produce(1);
        answer(0, true);
        broker.fetch(2, broker.logEnd() - 1);
        broker.fetch(3, broker.logEnd() - 1);
        AckReport report = report();
        assertTrue(report.promises());
        assertEquals(Map.of(), report.exposed());
        assertFalse(report.allowsFailover());
        answer(0, false);
        assertFalse(next.isDone());
        report();
        answer(0, false);
        assertEquals(Errors.NONE, error(next));
    }
}
