// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.utils.Crc32C;
import org.apache.kafka.server.log.remote.metadata.storage.generated.ProducerSnapshot;
import org.apache.kafka.server.util.MockTime;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import static org.apache.kafka.storage.internals.log.HistoryBudget.CAPACITY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** A follower with more producers than its budget holds. */
final class HistoryBudgetTest {

    private static final int MANY = CAPACITY + 100;

    private final MockTime time = new MockTime();
    private final ProducerStateManagerConfig config = new ProducerStateManagerConfig(Integer.MAX_VALUE, false);

    @TempDir
    private Path folder;

    @BeforeEach
    void keepBatches() {
        config.keepRecentBatches(topic -> true);
    }

    private File directory(String topic) throws IOException {
        return Files.createDirectories(folder.resolve(topic + "-0")).toFile();
    }

    private ProducerStateManager open(String topic) throws IOException {
        var log = new ProducerStateManager(new TopicPartition(topic, 0), directory(topic), 1000, config, time);
        log.truncateAndReload(0, Long.MAX_VALUE, time.milliseconds());
        log.onHighWatermarkUpdated(log.mapEndOffset());
        return log;
    }

    /** Appends two batches. Without read-ahead, the first is committed before the second arrives. */
    private void write(ProducerStateManager log, long producer, boolean readAhead) {
        time.sleep(1);
        for (int batch = 0; batch < 2; batch++) {
            long offset = log.mapEndOffset();
            int sequence = log.lastEntry(producer).map(state -> state.lastSeq() + 1).orElse(0);
            ProducerAppendInfo append = log.prepareUpdate(producer, AppendOrigin.REPLICATION);
            append.appendDataBatch((short) 0, sequence, sequence, time.milliseconds(), new LogOffsetMetadata(offset),
                offset, false);
            log.update(append);
            log.updateMapEndOffset(offset + 1);
            if (!readAhead) {
                log.onHighWatermarkUpdated(offset + 1);
            }
        }
    }

    private static boolean keepsFirstBatch(ProducerStateManager log, long producer) {
        return RecentBatches.find(log.lastEntry(producer).orElseThrow(), 0, 0).isPresent();
    }

    private static int snapshotEntries(ProducerStateManager log) throws IOException {
        log.updateMapEndOffset(log.mapEndOffset() + 1);
        return ProducerStateManager.readSnapshot(log.takeSnapshot(false).orElseThrow()).size();
    }

    /** Writes a snapshot as release 4.3.1-2 did, with six batches of every producer. */
    private File writeOldSnapshot(String topic, int producers) throws IOException {
        ProducerSnapshot snapshot = new ProducerSnapshot();
        for (int offset = 0; offset < 6 * producers; offset++) {
            snapshot.producerEntries().add(new ProducerSnapshot.ProducerEntry().setProducerId(offset / 6)
                .setLastSequence(offset % 6).setLastOffset(offset).setTimestamp(time.milliseconds())
                .setCurrentTxnFirstOffset(offset < 6 ? 0 : -1));
        }
        byte[] bytes = MessageUtil.toVersionPrefixedBytes((short) 1, snapshot);
        ByteBuffer.wrap(bytes).putInt(2, (int) Crc32C.compute(bytes, 6, bytes.length - 6));
        File file = LogFileUtils.producerSnapshotFile(directory(topic), 6L * producers);
        return Files.write(file.toPath(), bytes).toFile();
    }

    @Test
    void allLogsShareTheBudgetAndTheLongestIdleProducersLeave() throws IOException {
        List<ProducerStateManager> logs = List.of(open("a"), open("b"));
        for (int producer = 0; producer < MANY; producer++) {
            write(logs.get(producer % 2), producer, true);
            if (producer == CAPACITY / 2) {
                write(logs.get(0), 0, true);
            }
        }
        assertTrue(keepsFirstBatch(logs.get(0), 0));
        assertFalse(keepsFirstBatch(logs.get(1), 1));
        assertTrue(keepsFirstBatch(logs.get(1), MANY - 1));
        time.sleep(RecentBatches.RETRY_MS);
        assertEquals(MANY + CAPACITY + 2, snapshotEntries(logs.get(0)) + snapshotEntries(logs.get(1)));
        write(logs.get(1), 1, true);
        assertTrue(keepsFirstBatch(logs.get(1), 1), "a returning producer starts from Kafka's five batches");
    }

    @Test
    void aProducerThatWasReadAheadOutlastsLaterOnesThatWereNot() throws IOException {
        ProducerStateManager stalled = open("stalled");
        ProducerStateManager busy = open("busy");
        write(stalled, 0, true);
        for (int producer = 0; producer < MANY; producer++) {
            write(busy, producer, false);
        }
        assertTrue(keepsFirstBatch(stalled, 0));
        assertFalse(keepsFirstBatch(busy, 0));
    }

    @Test
    void oldSnapshotsKeepTheLatestProducersInAnyOrderOfLoading() throws IOException {
        writeOldSnapshot("stale", MANY);
        time.sleep(1000);
        writeOldSnapshot("fresh", 1);
        ProducerStateManager fresh = open("fresh");
        open("stale"); // Recovery loads a snapshot more than once.
        ProducerStateManager stale = open("stale");
        assertTrue(keepsFirstBatch(fresh, 0));
        assertTrue(keepsFirstBatch(stale, MANY - 1));
        assertEquals(MANY, stale.producerIdCount());
        assertEquals(MANY + 5 * (CAPACITY - 1), snapshotEntries(stale));
    }

    @Test
    void aLargeSnapshotIsReadAsKafkaReadsIt() throws IOException {
        File file = writeOldSnapshot("a", 1500);
        List<ProducerStateEntry> entries = new ArrayList<>();
        SnapshotEntries.read(file, entries::add);
        assertEquals(ProducerStateManager.readSnapshot(file).toString(), entries.toString());

        byte[] intact = Files.readAllBytes(file.toPath());
        List<byte[]> damaged = new ArrayList<>(List.of(Arrays.copyOf(intact, intact.length - 46), new byte[3]));
        for (int position : new int[] {1, 3, 9, intact.length - 1}) {
            damaged.add(0, intact.clone());
            damaged.get(0)[position]++;
        }
        for (byte[] bytes : damaged) {
            Files.write(file.toPath(), bytes);
            assertThrows(CorruptSnapshotException.class, () -> SnapshotEntries.read(file, entry -> fail()));
        }
    }
}
