// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.MockTime;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;

/** When a leader responds to the requests of a stream of two partitions. The test moves the clock. */
final class WaitingFetchesTest {

    private static final int GAP_MS = 5;
    private static final int MAX_WAIT_MS = 500;

    private record Task(long dueNanos, Runnable run) { }

    private final MockTime time = new MockTime();
    private final Queue<Task> tasks = new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos));
    private final StreamPair pair = new StreamPair(2, 1 << 20, 1 << 20);
    private final List<Errors> responses = new ArrayList<>();
    private final List<WaitingFetches> closed = new ArrayList<>();
    private WaitingFetches fetches;
    private long sequence;

    @BeforeEach
    void start() {
        ScheduledExecutorService executor = mock(ScheduledExecutorService.class, call -> {
            long delay = call.<TimeUnit>getArgument(2).toNanos(call.<Long>getArgument(1));
            tasks.add(new Task(time.nanoseconds() + delay, call.getArgument(0)));
            return null;
        });
        fetches = new WaitingFetches("test", same -> pair.leader, executor, time, closed::add);
        request(1);
        assertEquals(1, responsesAfter(0), "the first request does not wait");
        responsesAfter(GAP_MS);
    }

    private void request(int count) {
        for (int sent = 0; sent < count; sent++) {
            pair.request();
            fetches.receive(pair.requests.removeFirst(), new StreamFields.Request(sequence++, GAP_MS * 1000),
                Map.of(StreamPair.TOPIC, "t"), () -> { }, response -> {
                    responses.add(response.error());
                    pair.responses.add(response.data());
                    pair.deliver(true);
                });
        }
    }

    private int responsesAfter(long ms) {
        time.sleep(ms);
        while (!tasks.isEmpty() && tasks.peek().dueNanos <= time.nanoseconds()) {
            tasks.remove().run.run();
        }
        int count = responses.size();
        responses.clear();
        return count;
    }

    private void append(int partition) {
        pair.logs.partitions.get(partition).append();
        fetches.appended(new PartitionKey(StreamPair.TOPIC, partition));
        fetches.respondOrSchedule();
    }

    /** Sends a record of partition 0, which uses one of that many requests, and then moves its high watermark. */
    private void commitRecord(int requests, boolean isUrgent) {
        request(requests);
        append(0);
        assertEquals(1, responsesAfter(0));
        responsesAfter(GAP_MS);
        pair.logs.partitions.get(0).acknowledged = 1;
        fetches.offsetsMoved(new PartitionKey(StreamPair.TOPIC, 0), isUrgent);
    }

    @Test
    void recordsLeaveAtOnceButOneGapApart() {
        request(3);
        append(0);
        assertEquals(1, responsesAfter(0));
        append(0);
        append(0);
        assertEquals(0, responsesAfter(GAP_MS - 1));
        assertEquals(1, responsesAfter(1));
        assertEquals(3, pair.copies.get(0).end);
    }

    @Test
    void appendingThreadRespondsUnlessFollowerIsBehind() {
        request(1);
        append(0);
        assertEquals(1, pair.copies.get(0).end, "no task has run");
        responsesAfter(GAP_MS);
        append(0);
        int before = tasks.size();
        append(0);
        assertEquals(before + 1, tasks.size());
    }

    @Test
    void recordsWaitForRequest() {
        append(0);
        assertEquals(0, responsesAfter(GAP_MS));
        request(1);
        assertEquals(1, pair.copies.get(0).end);
    }

    @Test
    void idleRequestExpiresAndAbandonedStreamCloses() {
        request(1);
        assertEquals(0, responsesAfter(MAX_WAIT_MS - 1));
        assertEquals(1, responsesAfter(1));
        assertEquals(List.of(), closed);
        responsesAfter(10_000);
        assertEquals(List.of(fetches), closed);
        assertTrue(pair.watched.isEmpty() && tasks.isEmpty());
    }

    @Test
    void requestOutOfSequenceFailsWaitingOnes() {
        request(1);
        sequence++;
        request(1);
        assertEquals(List.of(Errors.INVALID_FETCH_SESSION_EPOCH, Errors.INVALID_FETCH_SESSION_EPOCH), responses);
        assertEquals(List.of(fetches), closed);
    }

    @Test
    void highWatermarkTravelsWithRecordsOfAnotherPartition() {
        commitRecord(4, false);
        assertEquals(0, responsesAfter(GAP_MS));
        append(1);
        assertEquals(1, responsesAfter(0));
        assertEquals(1, pair.copies.get(0).highWatermark);
    }

    @Test
    void urgentHighWatermarkLeavesAtOnceAndDelaysNoRecord() {
        commitRecord(4, true);
        assertEquals(1, responsesAfter(0));
        assertEquals(1, pair.copies.get(0).highWatermark);
        append(0);
        assertEquals(1, responsesAfter(0));
    }

    @Test
    void urgentHighWatermarkLeavesRequestsForRecords() {
        commitRecord(3, true);
        assertEquals(0, responsesAfter(GAP_MS));
        request(1);
        assertEquals(1, responsesAfter(0));
        assertEquals(1, pair.copies.get(0).highWatermark);
    }

    @Test
    void unchangedOffsetsUseNoRequest() {
        request(4);
        fetches.offsetsMoved(new PartitionKey(StreamPair.TOPIC, 0), true);
        assertEquals(0, responsesAfter(GAP_MS));
    }
}
