// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.cluster.Partition;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.test.TestUtils;

import io.rackspan.config.PipeliningConfigs;
import io.rackspan.durable.DurableLog;
import io.rackspan.flush.PausedFlushes;
import io.rackspan.partition.LeaderFixture;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

/** What the real fetchers of broker 1 report to leader 2 while a flush is outstanding. */
final class FlushingFollowerTest {

    /** Many times what a fetch that is not held needs to arrive. */
    private static final long QUIET_MS = 300;

    private AnsweringLeader leader;
    private LeaderFixture broker;
    private PausedFlushes flushes;

    private void start(int level, boolean streams) throws Exception {
        leader = new AnsweringLeader();
        broker = new LeaderFixture(Map.of(PipeliningConfigs.FETCH_STREAM_ENABLE, "" + streams,
            PipeliningConfigs.FETCH_STREAM_MIN_RTT_MS, "0"));
        flushes = new PausedFlushes(broker.replicas);
        RegisterBrokerRecord other = LeaderFixture.broker(2, "b", 1);
        other.endPoints().forEach(endPoint -> endPoint.setPort(leader.port()));
        broker.publish(LeaderFixture.level(level), LeaderFixture.broker(1, "a", 1), other);
    }

    @AfterEach
    void stop() throws Exception {
        flushes.resume();
        broker.close();
        leader.close();
        assertEquals(List.of(), broker.faults);
    }

    private Partition create(String topic, int racks, int leaderId) {
        Uuid id = Uuid.randomUuid();
        broker.publish(new TopicRecord().setName(topic).setTopicId(id),
            LeaderFixture.config(ConfigResource.Type.TOPIC, topic, "min.insync.racks", "" + racks),
            new PartitionRecord().setTopicId(id).setReplicas(List.of(1, 2)).setIsr(List.of(1, 2)).setLeader(leaderId)
                .setPartitionId(0).setLeaderEpoch(1).setPartitionEpoch(0)
                .setDirectories(List.of(DirectoryId.UNASSIGNED, DirectoryId.UNASSIGNED)));
        return broker.replicas.getPartitionOrException(new TopicPartition(topic, 0));
    }

    private Partition follow(String topic, int racks) throws InterruptedException {
        Partition partition = create(topic, racks, 2);
        awaitReport(partition, 0);
        return partition;
    }

    private AnsweringLeader.Report report(Partition partition) {
        return leader.report(partition.topicId().get());
    }

    private void append(Partition partition) {
        leader.append(partition.topicId().get());
    }

    private void awaitReport(Partition partition, long offset) throws InterruptedException {
        TestUtils.waitForCondition(() -> report(partition).offset() == offset, () -> "got " + report(partition));
    }

    /** Leaves the follower with two records, of which it has flushed and reported one. */
    private void holdSecondRecord(Partition partition) throws InterruptedException {
        flushes.pauseAfter(partition, () -> append(partition));
        awaitReport(partition, 1);
        append(partition);
        awaitLogEnd(partition, 2);
        assertStaysAt(partition, 1);
    }

    private static void awaitLogEnd(Partition partition, long end) throws InterruptedException {
        TestUtils.waitForCondition(() -> partition.localLogOrException().logEndOffset() == end, "nothing was appended");
    }

    private void assertStaysAt(Partition partition, long offset) throws InterruptedException {
        Thread.sleep(QUIET_MS);
        assertEquals(offset, report(partition).offset());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fetchLeavesAfterTheFlush(boolean streams) throws Exception {
        start(4, streams);
        Partition partition = follow("orders", 2);
        TestUtils.waitForCondition(() -> report(partition).isStreamed() == streams, "no stream has begun");
        holdSecondRecord(partition);
        flushes.resume();
        awaitReport(partition, 2);
        assertEquals(streams, report(partition).isStreamed());
    }

    @Test
    void streamKeepsAppendingWhileItsFetchesAreHeld() throws Exception {
        start(4, true);
        Partition partition = follow("orders", 2);
        TestUtils.waitForCondition(() -> report(partition).isStreamed(), "no stream has begun");
        flushes.pauseAfter(partition, () -> append(partition));
        awaitReport(partition, 1);
        append(partition);
        append(partition);
        awaitLogEnd(partition, 3);
        assertStaysAt(partition, 1);
        flushes.resume();
        awaitReport(partition, 3);
    }

    @Test
    void formerLeaderDoesNotReportItsUnflushedTail() throws Exception {
        start(4, false);
        Partition partition = create("orders", 2, 1);
        Runnable write = () -> broker.produceTo(1, AppendOrigin.CLIENT, 0, partition.topicPartition());
        flushes.pauseAfter(partition, write);
        write.run();
        Uuid id = partition.topicId().get();
        broker.publish(new PartitionChangeRecord().setTopicId(id).setPartitionId(0).setLeader(2));
        assertStaysAt(partition, -1);
        flushes.resume();
        awaitReport(partition, 2);
    }

    @Test
    void topicThatIsNotFlushedDoesNotWait() throws Exception {
        start(4, false);
        Partition plain = follow("plain", 1);
        holdSecondRecord(follow("orders", 2));
        append(plain);
        awaitReport(plain, 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loweringTheLevelReleasesTheFetch(boolean streams) throws Exception {
        start(4, streams);
        Partition partition = follow("orders", 2);
        holdSecondRecord(partition);
        broker.publish(LeaderFixture.level(3));
        awaitReport(partition, 2);
        assertEquals("broker-1-fetcher-0", report(partition).clientId());
        assertEquals(1, broker.replicas.replicaFetcherManager().fetcherThreadMap().size());
    }

    @Test
    void raisingTheLevelFlushesAnIdleFollowerAndMovesIt() throws Exception {
        start(3, false);
        Partition partition = follow("orders", 2);
        append(partition);
        awaitReport(partition, 1);
        flushes.pauseAfter(partition, () -> broker.publish(LeaderFixture.level(4)));
        assertEquals(1, DurableLog.of(partition.localLogOrException())
            .limit(partition.localLogOrException().logEndOffsetMetadata()).messageOffset);
        TestUtils.waitForCondition(() -> report(partition).clientId().endsWith("-1000"), "it has kept its fetcher");
        append(partition);
        awaitLogEnd(partition, 2);
        assertStaysAt(partition, 1);
    }

    @Test
    void fetchersOfFlushedTopicsSurviveAResize() throws Exception {
        start(4, false);
        Partition partition = follow("orders", 2);
        for (int size : List.of(2, 3, 1)) {
            broker.replicas.resizeFetcherThreadPool(size);
            append(partition);
            awaitReport(partition, report(partition).offset() + 1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void overdueDirectoryStopsHoldingTheOther(boolean streams) throws Exception {
        start(4, streams);
        Partition slow = follow("slow", 2);
        Partition other = follow("other", 2);
        assertNotEquals(slow.localLogOrException().parentDir(), other.localLogOrException().parentDir());
        holdSecondRecord(slow);
        append(other);
        broker.time.sleep(1000);
        awaitReport(other, 1);
        assertStaysAt(slow, 1);
        flushes.resume();
        awaitReport(slow, 2);
    }

    @Test
    void failedDirectoryNeverReportsItsTailAndDoesNotHoldTheOther() throws Exception {
        start(4, false);
        Partition failing = follow("failing", 2);
        Partition other = follow("other", 2);
        Uuid id = failing.topicId().get();
        holdSecondRecord(failing);
        broker.failLogDir(failing);
        flushes.resume();
        append(other);
        awaitReport(other, 1);
        assertEquals(1, leader.report(id).offset());
    }
}
