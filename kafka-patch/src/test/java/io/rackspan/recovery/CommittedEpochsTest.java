// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;

import io.rackspan.common.RackspanVersion;
import io.rackspan.durable.DurableLog;
import io.rackspan.durable.Flushers;
import io.rackspan.metadata.recovery.LogReport;
import io.rackspan.metadata.recovery.LogReports;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** What broker 1 reports, and its committed epoch. It has offsets 0 to 4 of epoch 0, and 5 to 9 of epoch 2. */
final class CommittedEpochsTest extends LogOnDisk {

    private final Map<String, Uuid> directories = new HashMap<>();
    private LogReporter broker;

    @BeforeEach
    void write() throws IOException {
        directories.put(directory.toString(), Uuid.randomUuid());
        start();
        restart(0);
        append(0, 0, 5);
        append(2, 5, 10);
    }

    private void restart(long storedHighWatermark) throws IOException {
        log.closeHandlers();
        time.scheduler.clear();
        Files.writeString(directory.resolve(Checkpoints.HIGH_WATERMARKS), "0\n1\norders 0 " + storedHighWatermark);
        broker = new LogReporter(1, () -> directories, name -> log, false, () -> { }, directory);
        start();
        log.updateHighWatermark(storedHighWatermark);
        broker.committedEpochs().track(() -> List.of(log), time.scheduler);
        broker.start(10);
    }

    private void commit(long offset) throws IOException {
        log.updateHighWatermark(offset);
        broker.committedEpochs().store();
    }

    private int reported() {
        return reports().get(0).report().committedEpoch();
    }

    private List<LogReports.Entry> reports() {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(image()).build();
        RegisterBrokerRecord own = new RegisterBrokerRecord().setBrokerId(1).setBrokerEpoch(10).setFenced(false);
        own.features().add(new RegisterBrokerRecord.BrokerFeature().setName(RackspanVersion.RECOVERY_FEATURE)
            .setMaxSupportedVersion(RackspanVersion.RECOVERY_OF_ALL));
        delta.replay(own);
        delta.replay(new PartitionChangeRecord().setTopicId(TOPIC_ID).setPartitionId(0).setLeader(-1));
        broker.onMetadataUpdate(delta, delta.apply(MetadataProvenance.EMPTY), null);
        BrokerHeartbeatRequestData heartbeat = new BrokerHeartbeatRequestData();
        broker.addTo(heartbeat);
        return LogReports.in(heartbeat);
    }

    /** A winner could otherwise replace the flushed copies in a reassignment, and then lose records in a power cut. */
    @Test
    void aFlushedLogIsReportedOnlyWhenAllOfItIsOnDisk() throws Exception {
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        try (Flushers flushers = new Flushers(new LogDirFailureChannel(1))) {
            flushers.turnOn(log, resumed::join);
            DurableLog.of(log).pending().get();
            append(2, 10, 11);
            List<LogReports.Entry> early = reports();
            resumed.complete(null);
            assertEquals(List.of(), early);
            DurableLog.of(log).pending().get();
            assertEquals(11, reports().get(0).report().endOffset());
        }
    }

    @Test
    void aCommitIsKnownAtOnceAndAfterRestarts() throws IOException {
        log.updateHighWatermark(6);
        assertEquals(2, reported());
        broker.afterShutdown();
        restart(6);
        time.sleep(10_000);
        restart(0);
        assertEquals(2, reported());
    }

    @ParameterizedTest
    @ValueSource(longs = {8, 20})
    void aBackupWithLaterCheckpointsDoesNotCommitATruncatedEnd(long highWatermark) throws IOException {
        commit(5);
        byte[] records = Files.readAllBytes(file(0, ".log"));
        log.truncateTo(5);
        append(3, 5, 20);
        commit(highWatermark);
        log.closeHandlers();
        Files.write(file(0, ".log"), records);
        for (int starts = 0; starts < 2; starts++) {
            restart(starts == 0 ? highWatermark : log.highWatermark());
            assertEquals(LogReport.UNKNOWN_EPOCH, reported());
            time.sleep(10_000);
        }
    }
}
