// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.server.common.TransactionVersion;

import io.rackspan.common.Degrade;
import io.rackspan.partition.LeaderFixture;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Three racks, all of which the cluster default requires. The transaction log is degraded to one. */
final class StrictCommitsTest {

    private static final TopicPartition LOG = new TopicPartition(Topic.TRANSACTION_STATE_TOPIC_NAME, 0);
    private static final String MIN_RACKS = "min.insync.racks";
    private static final long DEGRADE_MS = 500;

    private LeaderFixture broker;
    private StrictCommits commits;

    @BeforeEach
    void degradeTransactionLog() throws Exception {
        broker = new LeaderFixture(Map.of());
        broker.brokers("a", "b", "c");
        broker.publish(LeaderFixture.config(ConfigResource.Type.BROKER, "", MIN_RACKS, "3"));
        for (String topic : List.of(LOG.topic(), "payments", "clicks")) {
            broker.addTopic(topic, List.of(1, 2, 3));
        }
        degrade(LOG.topic(), 1, 2 * DEGRADE_MS);
        commits = new StrictCommits(broker.replicas, broker.cache, broker.time);
    }

    @AfterEach
    void close() throws Exception {
        commits.close();
        broker.close();
    }

    @Test
    void degradeAloneRejectsNothing() {
        assertFalse(rejectsCommit("payments"));
    }

    @Test
    void strictestTopicDecides() {
        degrade("clicks", 1, DEGRADE_MS);
        degrade("payments", 2, DEGRADE_MS);
        setIsr(1, 2);
        assertFalse(rejectsCommit("clicks", "payments"));
        setIsr(1);
        assertTrue(rejectsCommit("clicks", "payments"));
        assertFalse(rejectsCommit("clicks"));
    }

    @Test
    void everyRecordWithAStrictTopicIsRejected() {
        setIsr(1);
        for (TransactionState state : TransactionState.values()) {
            assertTrue(commits.of(LOG, change(state, "payments")).rejectsAppend(), state.name());
            assertFalse(commits.of(LOG, change(state)).rejectsAppend(), state.name());
        }
    }

    @Test
    void logThatRequiresNoRacksStillNeedsThoseOfTheTopic() {
        onlyPaymentsRequireTwoRacks();
        setIsr(1, 2);
        assertFalse(rejectsCommit("payments"));
        setIsr(1);
        assertTrue(rejectsCommit("clicks", "payments"));
        assertFalse(rejectsCommit("clicks"));
    }

    @Test
    void logThatIsAssignedToOneRackRejectsStrictCommits() {
        onlyPaymentsRequireTwoRacks();
        broker.publish(new PartitionChangeRecord().setTopicId(broker.cache.getTopicId(LOG.topic())).setPartitionId(0)
            .setReplicas(List.of(1)).setIsr(List.of(1)).setDirectories(List.of(DirectoryId.UNASSIGNED)));
        assertTrue(rejectsCommit("payments"));
        assertFalse(rejectsCommit("clicks"));
    }

    @Test
    void topicNeedsNoMoreRacksThanItIsAssignedTo() {
        broker.addTopic("narrow", List.of(1));
        setIsr(1);
        assertFalse(rejectsCommit("narrow"));
    }

    @Test
    void offsetsOfACommitNeedTheRacksOfItsTopics() {
        onlyPaymentsRequireTwoRacks();
        broker.addTopic(Topic.GROUP_METADATA_TOPIC_NAME, List.of(1));
        assertTrue(rejectsCommit("payments", Topic.GROUP_METADATA_TOPIC_NAME));
        assertFalse(rejectsCommit("clicks", Topic.GROUP_METADATA_TOPIC_NAME));
        assertFalse(commits.of(LOG, change(TransactionState.PREPARE_ABORT, "payments", Topic.GROUP_METADATA_TOPIC_NAME))
            .rejectsAppend());
    }

    @Test
    void topicsWithOneRackAndDeletedTopicsNeedNone() {
        set("clicks", MIN_RACKS, "1");
        setIsr(1);
        assertFalse(rejectsCommit("clicks", "deleted"));
    }

    @Test
    void expiredDegradeIsStrictBeforeTheControllerEndsIt() {
        degrade("clicks", 1, DEGRADE_MS);
        setIsr(1);
        broker.time.sleep(DEGRADE_MS);
        assertTrue(rejectsCommit("clicks"));
    }

    @Test
    void ownMinimumOfTheLogLimitsTheRacks() {
        Degrade fromTwo = new Degrade(1, "2", now(), now().plusMillis(DEGRADE_MS), "me", "test");
        set(LOG.topic(), Degrade.NAME, fromTwo.toString());
        setIsr(1, 2);
        assertFalse(rejectsCommit("payments"));
        setIsr(1);
        assertTrue(rejectsCommit("payments"));

        set(LOG.topic(), Degrade.NAME, null);
        assertFalse(rejectsCommit("payments"), "the operator has set the log to one rack");
    }

    @Test
    void formerLeaderLeavesTheAppendToKafkaAndAcknowledgesNoStrictCommit() {
        StrictCommits.Change commit = commits.of(LOG, change(TransactionState.PREPARE_COMMIT, "payments"));
        broker.publish(new PartitionChangeRecord().setTopicId(broker.cache.getTopicId(LOG.topic())).setPartitionId(0)
            .setLeader(-1));
        assertFalse(commit.rejectsAppend());
        assertTrue(commit.rejectsAcknowledgement());
    }

    private void onlyPaymentsRequireTwoRacks() {
        broker.publish(LeaderFixture.config(ConfigResource.Type.BROKER, "", MIN_RACKS, null));
        set(LOG.topic(), Degrade.NAME, null);
        set(LOG.topic(), MIN_RACKS, null);
        set("payments", MIN_RACKS, "2");
    }

    private boolean rejectsCommit(String... topics) {
        StrictCommits.Change commit = commits.of(LOG, change(TransactionState.PREPARE_COMMIT, topics));
        assertEquals(commit.rejectsAppend(), commit.rejectsAcknowledgement());
        return commit.rejectsAppend();
    }

    private static TxnTransitMetadata change(TransactionState state, String... topics) {
        HashSet<TopicPartition> partitions = new HashSet<>();
        for (String topic : topics) {
            partitions.add(new TopicPartition(topic, 0));
        }
        return new TxnTransitMetadata(1, -1, -1, (short) 1, (short) 0, 60_000, state, partitions, 0, 0,
            TransactionVersion.TV_2);
    }

    private void degrade(String topic, int racks, long ms) {
        set(topic, MIN_RACKS, String.valueOf(racks));
        set(topic, Degrade.NAME, new Degrade(racks, "", now(), now().plusMillis(ms), "me", "test").toString());
    }

    private void set(String topic, String name, String value) {
        broker.publish(LeaderFixture.config(ConfigResource.Type.TOPIC, topic, name, value));
    }

    private void setIsr(Integer... isr) {
        broker.publish(new PartitionChangeRecord().setTopicId(broker.cache.getTopicId(LOG.topic())).setPartitionId(0)
            .setIsr(List.of(isr)));
    }

    private Instant now() {
        return Instant.ofEpochMilli(broker.time.milliseconds());
    }
}
