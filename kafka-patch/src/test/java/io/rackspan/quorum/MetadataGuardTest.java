// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.raft.Isolation;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.util.MockTime;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The guard around a real metadata log. At first the log has the epochs 1, 1, 3, 3, 3, and offset 3 is committed. */
final class MetadataGuardTest {

    @TempDir
    Path directory;

    private RaftLog raw;
    private RaftLog log;
    private MetadataGuard guard;

    @BeforeEach
    void commitAndRestart() throws IOException {
        open("cluster");
        guard.setActive(true, 0);
        append(1, 1, 3, 3, 3);
        commit(4);
        restart("cluster");
    }

    @AfterEach
    void close() {
        guard.close();
        raw.close();
    }

    private void restart(String clusterId) throws IOException {
        close();
        open(clusterId);
    }

    private void open(String clusterId) throws IOException {
        MockTime time = new MockTime();
        raw = KafkaRaftLog.createLog(Topic.CLUSTER_METADATA_TOPIC_PARTITION, Uuid.METADATA_TOPIC_ID,
            Files.createDirectories(directory.resolve("__cluster_metadata-0")).toFile(), time, time.scheduler,
            new MetadataLogConfig(new AbstractConfig(MetadataLogConfig.CONFIG_DEF, Map.of(), false)), 1);
        guard = new MetadataGuard(directory.toString(), clusterId, new MetadataGuard.Log(raw::startOffset,
            raw::lastFetchedEpoch, raw::endOffsetForEpoch, offset -> raw.read(offset, Isolation.UNCOMMITTED, 1)));
        log = guard.guarded(RaftLog.class, raw);
    }

    private static MemoryRecords batch(long offset, int epoch, int value) {
        return MemoryRecords.withRecords(offset, Compression.NONE, epoch,
            new SimpleRecord(1, new byte[] {(byte) value}));
    }

    private void append(int... epochs) {
        for (int epoch : epochs) {
            log.appendAsFollower(batch(log.endOffset().offset(), epoch, 0), epoch);
        }
    }

    private void commit(long highWatermark) {
        log.updateHighWatermark(new LogOffsetMetadata(highWatermark));
    }

    private void assertStops(Executable step) {
        assertTrue(assertThrows(KafkaException.class, step).getMessage()
            .contains(directory.resolve(CommitFile.NAME).toString()));
    }

    @Test
    void onlyUncommittedRecordsAreTruncated() {
        assertStops(() -> log.truncateToEndOffset(new OffsetAndEpoch(3, 3)));
        assertStops(() -> log.truncateToEndOffset(new OffsetAndEpoch(9, 2)));
        assertEquals(5, log.endOffset().offset());
        assertEquals(4, log.truncateToEndOffset(new OffsetAndEpoch(4, 3)));
    }

    @Test
    void lostTailIsFetchedAgainEvenAfterAStaleLeader() {
        raw.truncateTo(1);
        append(1, 2, 2, 2);
        commit(2);
        log.truncateToEndOffset(new OffsetAndEpoch(2, 1));
        append(3);
        commit(3);
        append(3, 4);
        commit(5);
        assertEquals(Optional.of(new OffsetAndEpoch(4, 4)), new CommitFile(directory, "cluster").read());
    }

    @Test
    void lostTailIsNotReplacedByAnotherHistory() {
        raw.truncateTo(2);
        append(4);
        assertStops(() -> commit(3));
        raw.truncateTo(2);
        append(2, 2);
        assertStops(() -> commit(4));
    }

    @Test
    void anotherRecordWithTheSameOffsetAndEpochIsNoticed() {
        assertTrue(guard.compare(new PartitionData().setHighWatermark(9).setRecords(batch(3, 3, 0))));
        assertFalse(guard.compare(new PartitionData().setHighWatermark(-1).setRecords(batch(3, 3, 1))));
        assertStops(() -> guard.compare(new PartitionData().setHighWatermark(9).setRecords(batch(3, 3, 1))));
    }

    @Test
    void levelZeroIsNotGuarded() throws IOException {
        guard.setActive(false, 3);
        restart("cluster");
        assertEquals(2, log.truncateToEndOffset(new OffsetAndEpoch(2, 1)));
    }

    @Test
    void damagedFileAndFileOfAnotherClusterAreIgnored() throws IOException {
        assertEquals(Optional.empty(), new CommitFile(directory, "other").read());
        Path file = directory.resolve(CommitFile.NAME);
        for (String damaged : List.of("9" + Files.readString(file), "", "3", "\0\0\0")) {
            Files.writeString(file, damaged);
            assertEquals(Optional.empty(), new CommitFile(directory, "cluster").read());
        }
    }

    /** Elections replace uncommitted records, and power cuts take any tail, which then arrives again. */
    @Test
    void validHistoryNeverStopsTheNode() throws IOException {
        Random random = new Random(1);
        List<Integer> epochs = new ArrayList<>(List.of(1, 1, 3, 3, 3));
        int committed = 4;
        for (int epoch = 4; epoch < 60; epoch += 1 + random.nextInt(2)) {
            int kept = committed + random.nextInt(epochs.size() - committed + 1);
            log.truncateTo(kept);
            epochs.subList(kept, epochs.size()).clear();
            epochs.addAll(List.of(epoch, epoch, epoch));
            committed += random.nextInt(epochs.size() - committed + 1);
            if (random.nextInt(3) == 0) {
                restart("cluster");
                raw.truncateTo(random.nextInt(kept));
            }
            for (int offset = (int) log.endOffset().offset(); offset < epochs.size(); offset++) {
                append(epochs.get(offset));
                commit(Math.min(committed, offset + 1));
            }
            OffsetAndEpoch stored = new CommitFile(directory, "cluster").read().orElseThrow();
            assertTrue(stored.offset() < committed);
            assertEquals(epochs.get((int) stored.offset()), stored.epoch());
        }
    }
}
