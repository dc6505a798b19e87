// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FenceBrokerRecord;
import org.apache.kafka.common.metadata.NoOpRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RegisterControllerRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.RawSnapshotWriter;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.mockito.InOrder;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.zip.CRC32C;

import static io.rackspan.quorum.GuardedLog.batch;
import static io.rackspan.quorum.GuardedLog.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.inOrder;

/** The guard of a broker. At first its log has changes of the epochs 1, 1, 3, 3, 3, and offset 3 is committed. */
final class MetadataGuardTest {

    private static final String BROKER = "broker";
    private static final String CONTROLLER = "controller";
    private static final String COMBINED = "broker,controller";

    @TempDir
    Path directory;

    private Path file;
    private GuardedLog node;

    @BeforeEach
    void commitAndRestart() throws IOException {
        file = directory.resolve(CommitFile.NAME);
        node = new GuardedLog(directory, BROKER);
        node.appendChanges(1, 1, 3, 3, 3);
        node.commit(4);
        restart(BROKER);
    }

    @AfterEach
    void close() {
        node.close();
    }

    private void restart(String roles) throws IOException {
        close();
        node = new GuardedLog(directory, roles);
    }

    private static String assertStops(Executable step) {
        String message = assertThrows(KafkaException.class, step).getMessage();
        assertTrue(message.startsWith("The controller quorum has lost committed metadata"), message);
        return message;
    }

    private void assertStored(long offset, int epoch) {
        assertEquals(Optional.of(new OffsetAndEpoch(offset, epoch)), node.stored());
    }

    /** The line that release 4.3.1-3 writes, and expects at the start of the file. */
    private static String lineOfBuild3(long offset, int epoch) {
        String fields = offset + " " + epoch + " " + GuardedLog.CLUSTER;
        CRC32C checksum = new CRC32C();
        checksum.update(fields.getBytes(StandardCharsets.UTF_8));
        return fields + " " + checksum.getValue() + "\n";
    }

    @Test
    void onlyUncommittedRecordsAreTruncated() {
        assertStops(() -> node.log.truncateToEndOffset(new OffsetAndEpoch(3, 3)));
        assertStops(() -> node.log.truncateToEndOffset(new OffsetAndEpoch(9, 2)));
        assertEquals(5, node.end());
        assertEquals(4, node.log.truncateToEndOffset(new OffsetAndEpoch(4, 3)));
    }

    @Test
    void lostNoOpsElectionsAndRegistrationsStopNoNode() throws IOException {
        node.append(3, new NoOpRecord());
        node.appendLeaderChange(4);
        node.append(4, new RegisterControllerRecord());
        node.append(4, new RegisterBrokerRecord(), new BrokerRegistrationChangeRecord(), new FenceBrokerRecord());
        node.commit(node.end());
        assertStored(4, 3);
        restart(BROKER);
        assertEquals(5, node.log.truncateToEndOffset(new OffsetAndEpoch(5, 3)));
    }

    @Test
    void lostChangeBetweenHarmlessRecordsStopsTheNode() throws IOException {
        for (ApiMessage change : List.of(new PartitionChangeRecord().setIsr(List.of(1)), new ConfigRecord(),
                new ProducerIdsRecord())) {
            long before = node.end();
            node.append(3, new FenceBrokerRecord(), change, new FenceBrokerRecord());
            node.appendLeaderChange(3);
            node.commit(node.end());
            restart(BROKER);
            assertStops(() -> node.log.truncateTo(before));
        }
    }

    @Test
    void changeBeforeALongIdlePeriodStaysGuarded() throws IOException {
        for (int i = 0; i < MetadataChanges.MAX_BATCHES + 10; i++) {
            node.append(3, new NoOpRecord());
        }
        node.commit(node.end());
        restart(BROKER);
        assertStops(() -> node.log.truncateTo(4));
        node.log.truncateTo(20);
    }

    @Test
    void lostTailIsFetchedAgainEvenAfterAStaleLeader() {
        node.raw.truncateTo(1);
        node.appendChanges(1, 2, 2, 2);
        node.commit(2);
        node.log.truncateToEndOffset(new OffsetAndEpoch(2, 1));
        node.appendChanges(3);
        node.commit(3);
        node.appendChanges(3, 4);
        node.commit(5);
        assertStored(4, 4);
    }

    @Test
    void lostTailIsNotReplacedByAnotherHistory() throws IOException {
        for (String roles : List.of(BROKER, COMBINED)) {
            node.raw.truncateTo(2);
            restart(roles);
            node.appendChanges(4);
            assertStops(() -> node.commit(3));
            node.raw.truncateTo(2);
            node.appendChanges(2, 2);
            assertStops(() -> node.commit(4));
        }
    }

    @Test
    void controllerThatLacksTheChangeContinuesAndGuardsTheNewHistory() throws IOException {
        node.raw.truncateTo(2);
        restart(CONTROLLER);
        node.appendLeaderChange(4);
        node.commit(3);
        assertStored(1, 1);
    }

    @Test
    void onlyVoterThatLacksTheChangeContinues() throws IOException {
        node.raw.truncateTo(2);
        restart(COMBINED);
        node.log.appendAsLeader(batch(2, 4, new NoOpRecord()), 4);
        node.commit(3);
        assertStored(1, 1);
    }

    @Test
    void leaderOfSeveralVotersThatLacksTheChangeKeepsItsPartitions() throws IOException {
        node.raw.truncateTo(2);
        restart(COMBINED);
        node.log.appendAsLeader(batch(2, 4, new NoOpRecord()), 4);
        node.log.flush(false);
        assertStops(() -> node.commit(3));
    }

    @Test
    void onlyVoterFlushesBeforeItCommits() {
        node.log.appendAsLeader(batch(5, 4, topic("new")), 4);
        node.commit(6);
        InOrder order = inOrder(node.raw);
        order.verify(node.raw).flush(false);
        order.verify(node.raw).updateHighWatermark(any());
    }

    @Test
    void copiedFileThatIsNewerThanTheLogGuardsOnlyTheLog() throws IOException {
        node.raw.truncateTo(3);
        Files.move(Files.copy(file, directory.resolve("copy")), file, StandardCopyOption.REPLACE_EXISTING);
        restart(BROKER);
        assertStops(() -> node.log.truncateTo(2));
        node.appendLeaderChange(4);
        node.commit(4);
        assertStored(2, 3);
    }

    @Test
    void noOpThatBuild3StoredAfterARollbackIsReplacedByTheLastChange() throws IOException {
        assertTrue(Files.readString(file).startsWith(lineOfBuild3(3, 3)));
        node.append(3, new NoOpRecord());
        node.appendChanges(3);
        Files.writeString(file, lineOfBuild3(5, 3), StandardOpenOption.WRITE);
        restart(BROKER);
        assertStops(() -> node.log.truncateTo(4));
        node.log.truncateTo(5);
    }

    @Test
    void fileOfBuild3ThatIsAnEpochAheadOfTheLogStopsNoNode() throws IOException {
        Files.writeString(file, lineOfBuild3(9, 4));
        restart(BROKER);
        node.appendLeaderChange(5);
        node.commit(6);
        assertStored(4, 3);
    }

    @Test
    void snapshotOfAnotherHistoryIsNotFetched() {
        assertStops(() -> node.log.createNewSnapshotUnchecked(new OffsetAndEpoch(3, 4)));
        assertStops(() -> node.log.createNewSnapshotUnchecked(new OffsetAndEpoch(9, 2)));
        node.log.createNewSnapshotUnchecked(new OffsetAndEpoch(4, 3)).orElseThrow().close();
    }

    @Test
    void changeInsideASnapshotStaysGuarded() throws IOException {
        try (var snapshot = node.log.createNewSnapshotUnchecked(new OffsetAndEpoch(50, 5)).orElseThrow()) {
            snapshot.freeze();
        }
        assertTrue(node.log.truncateToLatestSnapshot());
        node.commit(50);
        node.append(5, new NoOpRecord());
        node.commit(51);
        restart(BROKER);
        assertStops(() -> node.log.truncateTo(3));
        node.log.truncateTo(50);
    }

    @Test
    void anotherRecordWithTheSameOffsetAndEpochIsNoticed() {
        PartitionData other = new PartitionData().setRecords(batch(3, 3, topic("other")));
        assertTrue(node.guard.compare(new PartitionData().setHighWatermark(9)
            .setRecords(batch(3, 3, topic("orders")))));
        assertFalse(node.guard.compare(other.setHighWatermark(-1)));
        assertStops(() -> node.guard.compare(other.setHighWatermark(9)));
    }

    @Test
    void snapshotOfLostNoOpsStopsTheNode() throws IOException {
        node.append(3, new NoOpRecord());
        node.append(3, new NoOpRecord());
        node.append(3, new NoOpRecord());
        node.commit(node.end());
        try (RawSnapshotWriter snapshot = node.log.createNewSnapshot(new OffsetAndEpoch(7, 3)).orElseThrow()) {
            snapshot.freeze();
        }
        restart(BROKER);
        assertStops(() -> node.log.truncateTo(6));
        node.log.truncateTo(7);
    }

    @Test
    void changesInPlaceOfNoOpsOfAReusedEpochAreNoticed() throws IOException {
        for (int offset = 5; offset < 9; offset++) {
            node.append(3, new NoOpRecord());
        }
        node.guard.compareLastCommonRecord(at -> leaderWithEnd(7, at, new NoOpRecord()));
        assertStops(() -> node.guard.compareLastCommonRecord(at -> leaderWithEnd(7, at, topic("other"))));
        assertStops(() -> node.guard.compareLastCommonRecord(at -> leaderWithEnd(20, at, topic("other"))));
    }

    /** The response of a leader whose epoch 3 ends at this offset, and consists of such records. */
    private static PartitionData leaderWithEnd(long end, OffsetAndEpoch at, ApiMessage record) {
        PartitionData response = new PartitionData().setHighWatermark(30);
        return at.offset() > end ? response.setDivergingEpoch(new EpochEndOffset().setEpoch(3).setEndOffset(end))
            : response.setRecords(batch(at.offset(), at.offset() == end ? 4 : 3, record));
    }

    @Test
    void onlyABrokerIsToldHowToGiveUpItsMetadataLog() throws IOException {
        String metadataLog = directory.resolve("__cluster_metadata-0").toString();
        assertTrue(assertStops(() -> node.log.truncateTo(1)).contains("move " + file + " and " + metadataLog));
        for (String roles : List.of(CONTROLLER, COMBINED)) {
            restart(roles);
            String message = assertStops(() -> node.log.truncateTo(1));
            assertTrue(message.endsWith("keep " + metadataLog + "."), message);
            assertFalse(message.matches(".*(delete|move).*"), message);
        }
    }

    @Test
    void onlyALogThatHasLostACommittedChangeLacksOne() throws IOException {
        node.raw.truncateTo(4);
        restart(CONTROLLER);
        assertFalse(node.guard.lacksCommittedChange());
        node.raw.truncateTo(3);
        restart(CONTROLLER);
        assertTrue(node.guard.lacksCommittedChange());
    }

    @Test
    void damagedFileAndFileOfAnotherClusterAreIgnored() throws IOException {
        assertEquals(Optional.empty(), new CommitFile(directory, "other").read());
        for (String damaged : List.of("9" + Files.readString(file), "", "3", "\0\0\0")) {
            Files.writeString(file, damaged);
            assertEquals(Optional.empty(), node.stored());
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
            node.log.truncateTo(kept);
            epochs.subList(kept, epochs.size()).clear();
            epochs.addAll(List.of(epoch, epoch, epoch));
            committed += random.nextInt(epochs.size() - committed + 1);
            if (random.nextInt(3) == 0) {
                restart(BROKER);
                node.raw.truncateTo(random.nextInt(kept));
            }
            for (int offset = (int) node.end(); offset < epochs.size(); offset++) {
                node.append(epochs.get(offset), offset % 3 == 0 ? topic("orders") : new NoOpRecord());
                node.commit(Math.min(committed, offset + 1));
            }
            OffsetAndEpoch stored = node.stored().orElseThrow();
            assertTrue(stored.offset() < committed);
            assertEquals(epochs.get((int) stored.offset()), stored.epoch());
        }
    }
}
