// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.raft.ReplicaKey;
import org.apache.kafka.raft.ValidOffsetAndEpoch.Kind;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.util.FileLock;

import io.rackspan.quorum.CommitFile;
import io.rackspan.quorum.RescueMarks;
import io.rackspan.quorum.Survey;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.ZipInputStream;

import static io.rackspan.quorum.rescue.StoredNode.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** kafka-metadata-rescue.sh on real files. The system tests in system_tests/operations start the results. */
final class RescueTest {

    @TempDir
    Path root;

    private final List<String> printed = new ArrayList<>();
    private final Survey survey = new Survey();
    private final Map<InetSocketAddress, Integer> running = survey.epochs();
    private Collection<InetSocketAddress> asked;
    private String interruptAt;
    private StoredNode node;
    private StoredNode other;

    @BeforeEach
    void createNodes() throws IOException {
        node = new StoredNode(root, 1);
        other = new StoredNode(root, 2);
    }

    private int run(Object... args) {
        printed.clear();
        return new RescueCommand(line -> {
            printed.add(line);
            if (interruptAt != null && line.startsWith(interruptAt)) {
                throw new CancellationException();
            }
        }, printed::add, config -> (cluster, addresses) -> {
            asked = addresses;
            return survey;
        }).run(Arrays.stream(args).map(String::valueOf).toArray(String[]::new));
    }

    private int rebuild(Object... options) {
        return run(Stream.concat(Stream.of("rebuild", "--config", node.config), Arrays.stream(options)).toArray());
    }

    private void assertPrinted(String text) {
        assertTrue(String.join("\n", printed).contains(text), printed.toString());
    }

    private void assertRejected(String reason, Object... options) throws IOException {
        var before = List.of(node.files(), other.files());
        assertEquals(1, rebuild(options), printed.toString());
        assertPrinted(reason);
        assertEquals(before, List.of(node.files(), other.files()));
    }

    /** Rebuilds, and checks that Kafka finds these topics and the node as the only voter. Returns the epoch. */
    private int assertRescued(List<String> topics, Object... options) throws IOException {
        var source = other.files();
        assertEquals(0, rebuild(options), printed.toString());
        assertEquals(source, other.files());
        assertEquals(List.of(), node.files().keySet().stream()
            .filter(name -> name.contains(".partial") || name.contains(".rescued")).toList());
        StoredNode.Loaded loaded = node.load();
        assertEquals(topics, loaded.topics());
        assertEquals(KRaftVersion.KRAFT_VERSION_1, loaded.version());
        assertEquals(Set.of(ReplicaKey.of(node.id, MetadataCopy.identity(node.data).orElseThrow().directoryId()
            .orElseThrow())), loaded.voters().voterKeys());
        assertEquals(InetSocketAddress.createUnresolved("new-" + node.id, 9093),
            loaded.voters().listeners(node.id).address(new ListenerName("CONTROLLER")).orElseThrow());
        assertTrue(loaded.epoch() > RescueMarks.EPOCH_JUMP);
        assertTrue(Files.exists(node.log.resolve(RescueMarks.voterFile(node.id, loaded.epoch()))));
        return loaded.epoch();
    }

    private static void damage(Path file, int fromEnd) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - fromEnd] ^= 1;
        replace(file, bytes);
    }

    private static void cut(Path file, int count) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        replace(file, Arrays.copyOf(bytes, bytes.length - count));
    }

    /** Snapshots are read-only, so only root can overwrite them. */
    private static void replace(Path file, byte[] bytes) throws IOException {
        Files.delete(file);
        Files.write(file, bytes);
    }

    private static void sawCommitted(StoredNode stored, long offset, int epoch) throws IOException {
        String fields = offset + " " + epoch + " " + CLUSTER;
        CRC32C checksum = new CRC32C();
        checksum.update(fields.getBytes(StandardCharsets.UTF_8));
        Files.writeString(stored.data.resolve(CommitFile.NAME), fields + " " + checksum.getValue() + "\n");
    }

    @Test
    void survivorBecomesOnlyVoterAtItsNewAddressAndKeepsItsDirectoryId() throws IOException {
        node.started(true).topics(1, "a").roll();
        node.topics(3, "b", "c");
        assertRescued(List.of("a", "b", "c"));
        assertPrinted("Voters:     1@old-a:9093, 2@old-b:9093");
        assertEquals(node.directoryId, MetadataCopy.identity(node.data).orElseThrow().directoryId().orElseThrow());
    }

    @Test
    void otherLogsContinueOrDivergeAtTheEndOfTheCopy() throws IOException {
        node.started(true).topics(2, "a");
        assertRescued(List.of("a"));
        try (var log = node.open()) {
            assertEquals(Kind.VALID, log.validateOffsetAndEpoch(3, 1).kind());
            assertEquals(Kind.VALID, log.validateOffsetAndEpoch(4, 2).kind());
            for (int epoch : new int[] {2, 7}) {
                assertEquals(Kind.DIVERGING, log.validateOffsetAndEpoch(5, epoch).kind());
                assertEquals(4, log.validateOffsetAndEpoch(5, epoch).offsetAndEpoch().offset());
            }
        }
    }

    @Test
    void staticQuorumBecomesDynamic() throws IOException {
        node.set("controller.quorum.bootstrap.servers=", "controller.quorum.voters=1@old-a:9093").started(false);
        node.topics(1, "a");
        assertRescued(List.of("a"));
        assertPrinted("Replace controller.quorum.voters");
        assertPrinted("advertises new-1:9093, which is not in its list");
    }

    @Test
    void emptyDirectoriesAreFormattedForTheClusterOfTheCopy() throws IOException {
        other.started(true).topics(1, "a");
        Path records = root.resolve("records");
        node.set("log.dirs=" + records, "metadata.log.dir=" + node.data);
        assertRescued(List.of("a"), "--from", other.log);
        assertEquals(CLUSTER, MetadataCopy.identity(records).orElseThrow().clusterId().orElseThrow());
    }

    @Test
    void snapshotIsEnoughWithoutLogOrWithObsoleteLog() throws IOException {
        other.started(true).topics(1, "a");
        byte[] obsolete = Files.readAllBytes(other.segment());
        other.topics(2, "b").snapshot();
        Files.write(other.segment(), obsolete);
        assertRescued(List.of("a", "b"), "--from", other.data);
        Files.delete(other.segment());
        assertRescued(List.of("a", "b"), "--from", other.data);
        other.roll();
        assertRescued(List.of("a", "b"), "--from", other.data);
        assertRescued(List.of("a", "b"));
    }

    @Test
    void logMayStartBeforeOrAtItsSnapshot() throws IOException {
        Files.delete(other.started(true).topics(1, "a").roll());
        other.topics(1, "b").snapshot();
        assertRescued(List.of("a", "b"), "--from", other.data);
        other.topics(2, "c");
        assertRescued(List.of("a", "b", "c"), "--from", other.data);
    }

    @Test
    void logReplacesDamagedSnapshot() throws IOException {
        Path older = other.started(true).topics(1, "a").snapshot();
        Path first = other.roll();
        cut(other.topics(1, "b").snapshot(), 5);
        other.topics(1, "c");
        Files.delete(first);
        assertRescued(List.of("a", "b", "c"), "--from", other.data);
        damage(older, 100);
        assertRejected("has no usable metadata", "--from", other.data, "--force");
    }

    @Test
    void tailOfPowerCutIsDropped() throws IOException {
        Files.write(other.started(true).topics(1, "a").segment(), new byte[5000], StandardOpenOption.APPEND);
        assertRescued(List.of("a"), "--from", other.data);
        cut(other.segment(), 5000);
        cut(other.topics(1, "b", "c").segment(), 3);
        assertRescued(List.of("a", "b"), "--from", other.data);
        sawCommitted(other, 5, 1);
        assertRejected("lacks the change at offset 5", "--from", other.data);
    }

    @Test
    void damageAndGapsNeedForce() throws IOException {
        Path first = other.started(true).topics(1, "a", "b").roll();
        Path second = other.topics(1, "c").roll();
        other.topics(1, "d");
        Files.delete(second);
        assertRejected("offsets 5 to 5 are missing", "--from", other.data);
        damage(first, 4);
        assertRejected("is unreadable from offset 4", "--from", other.data);
        assertRescued(List.of("a"), "--from", other.data, "--force");
    }

    @Test
    void staleCopyNeedsForceAndBackupUndoesIt() throws IOException {
        sawCommitted(node.started(true).topics(1, "a", "b"), 4, 1);
        other.started(true).topics(1, "a");
        assertRejected("own log is newer, and ends at offset 5 of epoch 1", "--from", other.data);
        var before = node.files();
        assertRescued(List.of("a"), "--from", other.data, "--force");
        assertFalse(Files.exists(node.data.resolve(CommitFile.NAME)));

        Path backup = Files.move(node.data.resolve("rackspan-metadata-backup-1.zip"), root.resolve("backup.zip"));
        Utils.delete(node.log.toFile());
        Files.createDirectory(node.log);
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(backup))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Files.write(node.data.resolve(entry.getName()), zip.readAllBytes());
            }
        }
        assertEquals(before, node.files());
        Utils.delete(node.log.toFile());
        assertRejected("saw a later change committed", "--from", other.data);
        assertRescued(List.of("a", "b"), "--from", backup);
    }

    @Test
    void epochExceedsEveryKnownEpoch() throws IOException {
        other.started(true).topics(1, "a");
        int first = assertRescued(List.of("a"), "--from", other.data);
        assertEquals(first + RescueMarks.EPOCH_JUMP, assertRescued(List.of("a"), "--from", other.data));
        Files.writeString(other.log.resolve("quorum-state"), "{\"leaderId\":-1,\"leaderEpoch\":1700000000}");
        assertEquals(1_720_000_000, assertRescued(List.of("a"), "--from", other.data));
        assertEquals(1_820_000_000, assertRescued(List.of("a"), "--above-epoch", 1_800_000_000));
        assertRejected("the limit is", "--above-epoch", Integer.MAX_VALUE);
    }

    @Test
    void commandCanBeRepeatedAfterInterruptionAtEachStep() throws IOException {
        other.started(true).topics(1, "a", "b");
        int id = 10;
        for (String step : List.of("Copying", "Formatting", "Writing", "Replacing")) {
            for (boolean isOwn : step.equals("Formatting") ? List.of(false) : List.of(false, true)) {
                node = new StoredNode(root, id++);
                Object[] options = {"--from", isOwn ? node.started(true).topics(1, "a", "b").data : other.data};
                interruptAt = step;
                assertThrows(CancellationException.class, () -> rebuild(options), step);
                assertTrue(Stream.of(RescueMarks.PARTIAL, RescueMarks.RESCUED).map(node.data::resolve)
                    .anyMatch(Files::exists), step);
                if (step.equals("Replacing") && isOwn) {
                    Files.delete(node.segment());
                }
                interruptAt = null;
                assertRescued(List.of("a", "b"), options);
            }
        }
    }

    @Test
    void dryRunAndInspectChangeNothing() throws IOException {
        node.started(true).topics(1, "a", "b", "c");
        cut(other.started(true).topics(2, "a", "b").segment(), 1);
        var before = List.of(node.files(), other.files());
        assertEquals(0, rebuild("--from", other.data, "--dry-run"), printed.toString());
        assertPrinted("only voter 1@new-1:9093");
        assertEquals(0, run("inspect", "--config", node.config, other.data));
        assertPrinted("End offset: 6");
        assertPrinted("Topics:     3");
        assertPrinted("Newest: " + other.data);
        assertEquals(before, List.of(node.files(), other.files()));
    }

    @Test
    void runningNodesAreRejected() throws IOException {
        node.started(true).topics(1, "a");
        FileLock lock = new FileLock(node.data.resolve(".lock").toFile());
        assertTrue(lock.tryLock());
        assertRejected("A running node uses " + node.data, "--force");
        lock.unlockAndClose();
        running.put(InetSocketAddress.createUnresolved("new-2", 9093), 4);
        assertRejected("is running at new-2:9093", "--force");
        running.replaceAll((address, epoch) -> 0);
        assertRescued(List.of("a"));
        assertTrue(asked.contains(InetSocketAddress.createUnresolved("old-b", 9093)), "it may still have its old name");
        running.put(InetSocketAddress.createUnresolved("new-1", 9093), 0);
        assertRejected("is running at new-1:9093");
    }

    @Test
    void openPortThatCannotBeAskedMayBeRunningController() throws IOException {
        String address;
        try (ServerSocket open = new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"))) {
            address = "127.0.0.1:" + open.getLocalPort();
            node.set("controller.quorum.bootstrap.servers=" + address).started(true).topics(1, "a");
            survey.failures().put(InetSocketAddress.createUnresolved("127.0.0.1", open.getLocalPort()), "no login");
            assertRejected("may be running at " + address, "--force");
            assertPrinted("no login");
            assertRejected("Name one of these", "--assume-stopped", "typo:9093");
            assertRescued(List.of("a"), "--assume-stopped", address);
        }
        assertRescued(List.of("a"));
    }

    @Test
    void brokerThatHasLostItsDataNeedsForce() throws IOException {
        other.started(true).topics(1, "a").broker(node);
        node.set("process.roles=broker,controller", "listeners=PLAINTEXT://new-1:9092,CONTROLLER://new-1:9093");
        assertEquals(0, rebuild("--from", other.data, "--dry-run"), "no other broker has records to lose");
        other.broker(other);
        assertRejected("has lost a log directory", "--from", other.data);
        node.format(CLUSTER).set("metadata.log.dir=" + Files.createDirectory(root.resolve("new")));
        assertEquals(0, rebuild("--from", other.data, "--dry-run"), "only the metadata directory is new");
        node.set("metadata.log.dir=" + node.data);
        new StoredNode(root, 1).format(CLUSTER);
        node.set("process.roles=broker,controller", "listeners=PLAINTEXT://new-1:9092,CONTROLLER://new-1:9093");
        assertRejected("has lost a log directory", "--from", other.data);
        assertRescued(List.of("a"), "--from", other.data, "--force");
    }

    @Test
    void logOfNewEmptyQuorumIsNotTheNewest() throws IOException {
        node.started(true).broker(node).broker(node).broker(node);
        other.started(true).topics(1, "a");
        assertEquals(0, run("inspect", node.data, other.data));
        assertPrinted("log of a new, empty quorum");
        assertPrinted("Newest: " + other.data);
        assertRejected("This node's log has no topics", "--from", other.data);
    }

    @Test
    void directoryThatCannotBeFormattedIsFoundBeforeAnyChange() throws IOException {
        other.started(true).topics(1, "a");
        Path link = Files.createSymbolicLink(root.resolve("records"), root.resolve("unmounted"));
        node.set("metadata.log.dir=" + node.data, "log.dirs=" + link);
        assertRejected("cannot be formatted", "--from", other.data);
    }

    @Test
    void badInputChangesNothing() throws IOException {
        assertRejected("has no usable metadata");
        assertRejected("has no metadata log", "--from", root.resolve("missing"));
        assertRejected("is not a readable zip file", "--from", other.config);
        other.started(true).topics(1, "a");
        assertRejected("belongs to cluster " + CLUSTER + ", not to x", "--from", other.data, "--cluster-id", "x");
        node.format("another");
        assertRejected("of cluster another", "--from", other.data, "--force");
        assertEquals(1, run("inspect", node.data, other.data));
        node.format(CLUSTER).set("node.id=5");
        assertRejected("belongs to node 1", "--from", other.data);
        node.set("node.id=1", "log.dirs=" + root.resolve("unmounted"));
        assertRejected("is not a writable directory", "--from", other.data);
        node.set("log.dirs=" + node.data, "process.roles=broker", "listeners=PLAINTEXT://new-1:9092");
        assertRejected("is only a broker", "--from", other.data);
        node.set("process.roles=none");
        assertRejected("Cannot use " + node.config);
        node.set("process.roles=controller", "listeners=CONTROLLER://new-1:9093");
        Files.writeString(other.data.resolve("meta.properties"), "version=7");
        assertRejected("meta.properties is invalid", "--from", other.data);
        Files.delete(other.data.resolve("meta.properties"));
        assertRejected("or use --cluster-id", "--from", other.data);
        assertRescued(List.of("a"), "--from", other.data, "--cluster-id", CLUSTER);
    }
}
