// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogReadInfo;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import io.rackspan.recovery.StaleFollower;
import io.rackspan.storage.Purges;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Broker 1 leads and compacts at level 0, and broker 3 copies its log one batch at a time. */
class PurgesTest {

    /** What the follower has, what is written and compacted without it, what follows, and its wrong record in Kafka. */
    enum Race {
        DELETED_KEY_RETURNS("a=1", "a=", "b=1", "a=1"),
        ABORTED_TURNS_COMMITTED("T:a=1", "ABORT", "T:b=1 COMMIT", "a=1"),
        COMMITTED_TURNS_ABORTED("T:a=1", "COMMIT a=2", "T:b=1 ABORT", "aborted:a=1"),
        READERS_STOP("T:a=1", "COMMIT a=2", "b=1", "unreadable:b=1");

        final String before;
        final String missed;
        final String after;
        final String wrong;

        Race(String before, String missed, String after, String wrong) {
            this.before = before;
            this.missed = missed;
            this.after = after;
            this.wrong = wrong;
        }
    }

    @TempDir
    Path directory;

    private LeaderFixture broker;
    private CompactedLog leader;
    private CompactedLog follower;
    private int restarts;

    @BeforeEach
    void start() throws Exception {
        broker = new LeaderFixture(Map.of());
        broker.publish(LeaderFixture.level(0));
        broker.brokers("a", "b", "c");
        leader = new CompactedLog(broker.lead(List.of(1, 2, 3), Map.of("cleanup.policy", "compact"))
            .localLogOrException());
        follower = new CompactedLog(UnifiedLog.create(directory.resolve("orders-0").toFile(), leader.log.config(), 0, 0,
            broker.time.scheduler, new BrokerTopicStats(), broker.time, 60_000,
            new ProducerStateManagerConfig(600_000, false), 600_000, new LogDirFailureChannel(1), true,
            Optional.of(Uuid.randomUuid())));
        Purges.track(follower.log, List::of, replica -> true);
    }

    @AfterEach
    void stop() throws Exception {
        follower.log.close();
        broker.close();
    }

    @ParameterizedTest
    @EnumSource
    void kafkaAloneCorruptsTheFollower(Race race) throws Exception {
        leader.log.setPurges(null);
        play(race, List.of(1, 2));
        assertTrue(follower.contents().contains(race.wrong), follower.contents()::toString);
    }

    @ParameterizedTest
    @EnumSource
    void anAbsentFollowerKeepsItsLogAndGetsWhatItMissed(Race race) throws Exception {
        play(race, List.of(1, 2));
        assertEquals(0, restarts);
        assertTrue(follower.contents().contains(race.missed.split(" ")[0]), follower.contents()::toString);
        leader.compact();
        assertEquals(List.of(3), Purges.of(leader.log).keptFor());
        catchUp();

        broker.controllerChangesIsr(List.of(1, 2, 3));
        assertEquals(List.of(), Purges.of(leader.log).keptFor());
        leader.compact();
        // The follower's clock has to pass the delete horizons that it has copied.
        follower.compact();
        follower.compact();
        assertEquals(leader.contents(), follower.contents());
        assertFalse(leader.contents().contains("a=") || leader.contents().contains("ABORT"));
    }

    @ParameterizedTest
    @EnumSource
    void aFollowerThatWentBackInTimeStartsOver(Race race) throws Exception {
        play(race, List.of(1, 2, 3));
        assertEquals(1, restarts);
        assertEquals(leader.contents(), follower.contents());
    }

    @ParameterizedTest
    @EnumSource
    void aFollowerStartsOverAlsoIfItsLeaderHasLostTheHighWatermark(Race race) throws Exception {
        leader.write(race.before);
        catchUp();
        leader.write(race.missed);
        leader.compact();
        leader.write(race.after);
        broker.controllerChangesIsr(List.of(1, 2));
        broker.publish(broker.electing(1));
        leader.log.updateHighWatermark(0);
        assertFalse(Purges.of(leader.log).mayBeMissedBy(2, 1, 9), "the partition counts on broker 2");
        catchUp();
        assertEquals(1, restarts);
    }

    @Test
    void aHealthyPartitionIsPurgedAndNobodyStartsOver() throws Exception {
        leader.write("a=1 a= T:b=1 ABORT");
        catchUp();
        leader.compact();
        assertEquals(List.of("filler=1"), leader.contents());
        restartLeader();
        catchUp();
        assertEquals(0, restarts);
    }

    @Test
    void aSlowNewReplicaStartsOverOnlyAfterAPurgeOrAnElection() throws Exception {
        leader.write("a=1 b=1 c=1 d=1 x=1 x=");
        leader.compact();
        broker.controllerChangesIsr(List.of(1, 2));
        fetch();
        leader.write("a=");
        leader.compact();
        fetch();
        assertEquals(0, restarts);

        broker.publish(broker.electing(1));
        fetch();
        assertEquals(1, restarts);
        fetch();
        // The leader's metadata is late.
        broker.controllerChangesIsr(List.of(1, 2, 3));
        leader.compact();
        catchUp();
        assertEquals(2, restarts);
        assertEquals(leader.contents(), follower.contents());
    }

    @Test
    void aCopyInheritsThePurgesOfItsLeader() throws Exception {
        leader.write("a=1 b=1 a=");
        leader.compact();
        catchUp();
        Purges.track(follower.log, List::of, replica -> true);
        assertTrue(Purges.of(follower.log).mayBeMissedBy(2, 2, 5));
        assertFalse(Purges.of(follower.log).mayBeMissedBy(2, follower.log.logEndOffset(), 5));
    }

    @Test
    void aMoveInheritsThePurgesAndNoticesThoseThatItMissed() throws Exception {
        Purges source = Purges.of(leader.log);
        Purges moved = Purges.of(follower.log);
        leader.write("a=1");
        catchUp();
        assertFalse(moved.hasMissed(source));
        leader.write("a=");
        leader.compact();
        assertTrue(moved.hasMissed(source));
        moved.beforeMove(source);
        Purges.track(follower.log, List::of, replica -> true);
        assertFalse(Purges.of(follower.log).hasMissed(source));
    }

    @Test
    void whatAnotherBuildHasCleanedCountsAsPurged() throws Exception {
        leader.write("a=1");
        catchUp();
        leader.write("a=2");
        leader.compact();
        restartLeader();
        Purges.of(leader.log).cleanerIsAt(leader.log.logEndOffset());
        assertFalse(Purges.of(leader.log).mayBeMissedBy(3, 1, 1));

        leader.log.setPurges(null);
        leader.write("a=");
        leader.compact();
        restartLeader();
        Purges.of(leader.log).cleanerIsAt(leader.log.logEndOffset());
        catchUp();
        assertEquals(leader.contents(), follower.contents());
    }

    @Test
    void anUnreadableFileMakesOnlyFollowersBelowTheHighWatermarkStartOver() throws Exception {
        leader.write("a=1 b=1 c=1");
        leader.log.updateHighWatermark(2);
        Files.writeString(leader.log.dir().toPath().resolve(Purges.FILE_NAME), "damaged");
        restartLeader();
        assertTrue(Purges.of(leader.log).mayBeMissedBy(3, 1, 1));
        assertFalse(Purges.of(leader.log).mayBeMissedBy(3, 2, 1));
    }

    private void play(Race race, List<Integer> isr) throws Exception {
        leader.write(race.before);
        catchUp();
        broker.controllerChangesIsr(isr);
        leader.write(race.missed);
        leader.compact();
        if (leader.log.purges() != null) {
            restartLeader();
        }
        leader.write(race.after);
        catchUp();
    }

    private void restartLeader() {
        StaleFollower.protect(leader.log, broker.cache);
    }

    private void catchUp() throws Exception {
        for (int fetches = 0; follower.log.logEndOffset() < leader.log.logEndOffset(); fetches++) {
            assertTrue(fetches < 100, "the follower does not catch up");
            fetch();
        }
        fetch();
    }

    private void fetch() throws Exception {
        UnifiedLog log = follower.log;
        int epoch = broker.partition().getLeaderEpoch();
        LogReadInfo read = broker.partition().fetchRecords(
            new FetchParams(3, 1, 0, 0, 1, FetchIsolation.LOG_END, Optional.empty()),
            new FetchRequest.PartitionData(Uuid.ZERO_UUID, log.logEndOffset(), log.logStartOffset(), 1,
                Optional.of(epoch), log.latestEpoch()), broker.time.milliseconds(), 1, true, true);
        if (read.divergingEpoch().isPresent()) {
            restarts++;
            log.truncateTo(read.divergingEpoch().get().endOffset());
        } else if (read.fetchedData().records instanceof FileRecords records && records.sizeInBytes() > 0) {
            ByteBuffer bytes = ByteBuffer.allocate(records.sizeInBytes());
            records.readInto(bytes, 0);
            Purges.of(log).beforeCopy(read.highWatermark());
            log.appendAsFollower(MemoryRecords.readableRecords(bytes), epoch);
        }
        log.updateHighWatermark(read.highWatermark());
    }
}
