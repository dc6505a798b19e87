// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.raft.ElectionState;
import org.apache.kafka.raft.FileQuorumStateStore;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.raft.ReplicaKey;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

import static io.rackspan.quorum.SimulatedQuorum.NOBODY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Static quorums whose voters are new or have lost their disks. */
final class SafeElectionsTest {

    @TempDir
    Path directory;

    private SimulatedQuorum quorum;
    private int complete;
    private int emptied;
    private int stale;

    @AfterEach
    void close() {
        quorum.close();
    }

    /** Starts a new cluster and returns its leader. */
    private int form(int size) throws IOException {
        quorum = new SimulatedQuorum(directory, size);
        quorum.start(IntStream.rangeClosed(1, size).toArray());
        int leader = quorum.elect();
        assertNotEquals(NOBODY, leader);
        return leader;
    }

    /** One voter misses a change, the other two crash, and one of those loses its disk. */
    private OffsetAndEpoch loseADisk(boolean ofLeader) throws IOException {
        int leader = form(3);
        int follower = leader % 3 + 1;
        stale = follower % 3 + 1;
        emptied = ofLeader ? leader : follower;
        complete = ofLeader ? follower : leader;
        IntStream.range(0, 5).forEach(i -> quorum.commit());
        quorum.kill(stale);
        OffsetAndEpoch change = quorum.commit();
        quorum.kill(complete, emptied);
        quorum.loseDisk(emptied);
        return change;
    }

    private Path fileOf(int id) {
        return quorum.logOf(id).resolve(NewVoter.FILE);
    }

    private void assertAllGet(OffsetAndEpoch change) {
        assertEquals(complete, quorum.elect());
        List.of(1, 2, 3).forEach(id -> assertTrue(quorum.has(id, change), "voter " + id));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void emptyAndStaleVoterWaitForTheCompleteOne(boolean hadLed) throws IOException {
        OffsetAndEpoch change = loseADisk(hadLed);
        quorum.stock.addAll(List.of(stale, complete));
        quorum.start(emptied, stale);
        assertEquals(NOBODY, quorum.elect());
        quorum.start(complete);
        assertAllGet(change);
    }

    @Test
    void stockVotersLoseTheChange() throws IOException {
        OffsetAndEpoch change = loseADisk(false);
        quorum.stock.addAll(List.of(1, 2, 3));
        quorum.start(emptied, stale);
        assertFalse(quorum.has(quorum.elect(), change));
    }

    @Test
    void voterThatRestartsWhileItCatchesUpStillWaits() throws IOException {
        OffsetAndEpoch change = loseADisk(false);
        quorum.start(emptied, complete, stale);
        quorum.slow.addAll(List.of(emptied, stale));
        assertTrue(quorum.runUntil(() -> quorum.end(emptied) > 0));
        quorum.kill(1, 2, 3);
        quorum.start(emptied, stale);
        assertFalse(quorum.has(emptied, change));
        assertEquals(NOBODY, quorum.elect());
    }

    @Test
    void voterThatHasCaughtUpVotesAfterARestart() throws IOException {
        OffsetAndEpoch change = loseADisk(false);
        quorum.start(1, 2, 3);
        assertAllGet(change);
        quorum.kill(1, 2, 3);
        quorum.start(emptied, stale);
        assertNotEquals(NOBODY, quorum.elect());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void twoNewDisksWaitForTheThirdVoterAndElectIt(boolean hadLed) throws IOException {
        OffsetAndEpoch change = loseADisk(hadLed);
        quorum.loseDisk(stale);
        quorum.start(emptied, stale);
        assertEquals(NOBODY, quorum.elect());
        quorum.start(complete);
        assertAllGet(change);
    }

    @Test
    void newVoterDoesNotLeadWithTheVoteOfAnEmptyStockVoter() throws IOException {
        loseADisk(false);
        quorum.loseDisk(stale);
        quorum.stock.add(stale);
        quorum.start(emptied, stale);
        assertEquals(NOBODY, quorum.elect());
    }

    @Test
    void probeOfAnAddressSaysNothingAboutTheSendersLog() throws IOException {
        loseADisk(false);
        quorum.start(emptied, stale);
        quorum.ask(emptied, RaftUtil.singletonVoteRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION, "cluster", 0,
            ReplicaKey.of(complete, ReplicaKey.NO_DIRECTORY_ID), ReplicaKey.of(emptied, ReplicaKey.NO_DIRECTORY_ID),
            0, 0, true));
        assertEquals(NOBODY, quorum.elect());
    }

    @Test
    void operatorContinuesWithoutTheCompleteVoter() throws IOException {
        loseADisk(true);
        quorum.start(emptied, stale);
        Files.delete(fileOf(emptied));
        assertEquals(stale, quorum.elect());
    }

    @Test
    void quorumOfTwoSurvivesANewDisk() throws IOException {
        int leader = form(2);
        OffsetAndEpoch change = quorum.commit();
        quorum.kill(leader);
        quorum.loseDisk(leader);
        quorum.start(leader);
        assertEquals(3 - leader, quorum.elect());
        assertTrue(quorum.has(leader, change));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 5})
    void newClusterLeavesNoFile(int size) throws IOException {
        form(size);
        IntStream.rangeClosed(1, size).forEach(id -> assertFalse(Files.exists(fileOf(id))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void newClusterFormsWhenItsLastVoterStarts(boolean isLastStock) throws IOException {
        quorum = new SimulatedQuorum(directory, 3);
        quorum.stock.addAll(isLastStock ? List.of(3) : List.of());
        for (int id = 1; id <= 3; id++) {
            assertEquals(NOBODY, quorum.elect());
            quorum.start(id);
        }
        assertNotEquals(NOBODY, quorum.elect());
    }

    @Test
    void operatorFormsANewClusterWithoutAVoter() throws IOException {
        quorum = new SimulatedQuorum(directory, 3);
        quorum.start(1, 2);
        Files.delete(fileOf(1));
        Files.delete(fileOf(2));
        assertNotEquals(NOBODY, quorum.elect());
        OffsetAndEpoch change = quorum.commit();
        quorum.start(3);
        assertTrue(quorum.runUntil(() -> quorum.has(3, change) && Files.notExists(fileOf(3))));
    }

    private void storeLostElection(int loser, int epoch, int winner) {
        new FileQuorumStateStore(quorum.logOf(loser).resolve("quorum-state").toFile()).writeElectionState(
            ElectionState.withElectedLeader(epoch, winner,
                Optional.of(ReplicaKey.of(loser, ReplicaKey.NO_DIRECTORY_ID)), Set.of(1, 2, 3)),
            KRaftVersion.KRAFT_VERSION_0);
    }

    @Test
    void newClusterFormsAfterAnElectionThatLeftNoRecord() throws IOException {
        quorum = new SimulatedQuorum(directory, 3);
        quorum.start(1);
        quorum.kill(1);
        storeLostElection(1, 1, 2);
        quorum.start(1, 2, 3);
        assertNotEquals(NOBODY, quorum.elect());
    }

    /** The new voter learns the epoch, but no leader, from a pre-vote. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loserOfTheLastElectionRestartsBesideANewDisk(boolean isStock) throws IOException {
        OffsetAndEpoch change = loseADisk(false);
        storeLostElection(stale, change.epoch(), complete);
        quorum.stock.addAll(isStock ? List.of(stale) : List.of());
        quorum.start(emptied);
        quorum.ask(emptied, RaftUtil.singletonVoteRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION, "cluster",
            change.epoch(), ReplicaKey.of(complete, ReplicaKey.NO_DIRECTORY_ID),
            ReplicaKey.of(emptied, ReplicaKey.NO_DIRECTORY_ID), 0, 0, true));
        quorum.start(stale);
        if (isStock) {
            assertThrows(IllegalStateException.class, quorum::elect);
        } else {
            assertEquals(NOBODY, quorum.elect());
            quorum.start(complete);
            assertAllGet(change);
        }
    }
}
