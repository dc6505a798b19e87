// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.config.FailoverTimes;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** The waits and limits of a relay with a real log. */
final class RelayServerTest {

    private static final PartitionId PARTITION = new PartitionId(Logs.TOPIC, 0);
    private static final Range FUTURE = new Range(3, 4, 1000);

    private final MockTime time = new MockTime();
    private final Deque<Runnable> timers = new ArrayDeque<>();
    private final List<FetchResponse> responses = new ArrayList<>();
    private Logs logs;
    private UnifiedLog log;
    private RelayServer server;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        logs = new Logs(folder);
        log = logs.open();
        Logs.append(log, 100, 1);
        ScheduledExecutorService timer = mock(ScheduledExecutorService.class);
        when(timer.schedule(any(Runnable.class), anyLong(), any())).thenAnswer(call -> {
            timers.add(call.getArgument(0));
            return null;
        });
        server = new RelayServer(id -> id.equals(PARTITION) ? log : null, timer, time);
    }

    @AfterEach
    void stop() {
        logs.close();
    }

    private void ask(Range range, int waitMs) {
        server.handle(Mates.copying(Map.of(PARTITION, range), waitMs).data(), responses::add);
    }

    private List<FetchResponseData.PartitionData> parts() {
        assertEquals(1, responses.size());
        return responses.remove(0).data().responses().get(0).partitions();
    }

    private void assertRejected(FetchRequest request) {
        server.handle(request.data(), responses::add);
        FetchResponse response = responses.remove(0);
        assertEquals(Errors.INVALID_REQUEST, response.error());
        assertFalse(Copies.wereServed(response.data()));
        assertTrue(response.data().responses().isEmpty());
    }

    @Test
    void earlyRequestHoldsNoThreadAndIsAnsweredOnceByTheAppend() throws IOException {
        ask(FUTURE, 100);
        server.appended();
        assertEquals(List.of(), responses);
        Logs.append(log, 50, 2);
        server.appended();
        assertEquals(Logs.bytes(Logs.read(log, 2, 1000)), Logs.bytes(parts().get(0)));
        time.sleep(100);
        timers.remove().run();
        assertEquals(List.of(), responses);
        assertTrue(timers.isEmpty(), "an idle relay has no timer");
    }

    @Test
    void waitIsBounded() {
        ask(FUTURE, Integer.MAX_VALUE);
        long startMs = time.hiResClockMs();
        while (responses.isEmpty()) {
            time.sleep(RelayServer.SWEEP_MS);
            timers.remove().run();
        }
        assertEquals(FailoverTimes.relayWaitMs(Integer.MAX_VALUE), time.hiResClockMs() - startMs);
        assertEquals(Errors.OFFSET_NOT_AVAILABLE.code(), parts().get(0).errorCode());
        ask(FUTURE, Integer.MIN_VALUE);
        assertEquals(Errors.OFFSET_NOT_AVAILABLE.code(), parts().get(0).errorCode());
    }

    @Test
    void waitingRequestsAreBoundedAndShareOneTimer() {
        for (int request = 0; request <= RelayServer.MAX_WAITING; request++) {
            ask(FUTURE, 100);
        }
        assertEquals(1, responses.size());
        assertEquals(1, timers.size());
    }

    @Test
    void responseExceedsNeitherTheAskedSizeNorTheSegmentLimit() throws IOException {
        ask(new Range(1, 2, 10), 0);
        assertEquals(10, parts().stream().mapToInt(FetchResponse::recordsSize).sum());
        for (int segment = 0; segment < LogRanges.MAX_SEGMENTS; segment++) {
            log.roll();
            Logs.append(log, 10, 1);
        }
        ask(new Range(1, log.logEndOffset(), Range.MAX_BYTES), 0);
        assertEquals(LogRanges.MAX_SEGMENTS, parts().size());
    }

    @Test
    void closedLogIsAnError() {
        log.closeHandlers();
        ask(new Range(1, 2, 100), 0);
        assertEquals(Errors.OFFSET_OUT_OF_RANGE.code(), parts().get(0).errorCode());
        logs = new Logs(null);
    }

    @Test
    void invalidRangesAreRejected() {
        for (Range range : List.of(new Range(-1, 2, 10), new Range(2, 2, 10), new Range(0, 2, 0), new Range(0, 2, -1),
            new Range(0, 2, Range.MAX_BYTES + 1))) {
            assertRejected(Mates.copying(Map.of(PARTITION, range), 0));
        }
    }

    @Test
    void oversizedRequestsAreRejected() {
        Map<PartitionId, Range> ranges = new HashMap<>();
        for (int index = 0; index < Range.MAX_COUNT; index++) {
            ranges.put(new PartitionId(Logs.TOPIC, index), new Range(0, 1, 1));
        }
        server.handle(Mates.copying(ranges, 0).data(), responses::add);
        assertEquals(Range.MAX_COUNT, responses.remove(0).data().responses().size());
        ranges.put(new PartitionId(Logs.TOPIC, -1), new Range(0, 1, 1));
        assertRejected(Mates.copying(ranges, 0));
        assertRejected(Mates.copying(Map.of(PARTITION, new Range(0, 1, Range.MAX_BYTES),
            new PartitionId(Logs.TOPIC, 1), new Range(0, 1, 1)), 0));
    }

    @Test
    void truncatedFieldAndRepeatedPartitionAreRejected() {
        FetchRequest request = Mates.copying(Logs.TOPIC, FUTURE);
        List<RawTaggedField> fields = request.data().unknownTaggedFields();
        RawTaggedField whole = fields.get(0);
        for (int length = 0; length < whole.size(); length++) {
            fields.set(0, new RawTaggedField(whole.tag(), Arrays.copyOf(whole.data(), length)));
            assertRejected(request);
        }
        int start = 3; // after the version and the count
        byte[] twice = Arrays.copyOf(whole.data(), 2 * whole.size() - start);
        System.arraycopy(whole.data(), start, twice, whole.size(), whole.size() - start);
        twice[start - 1] = 2;
        fields.set(0, new RawTaggedField(whole.tag(), twice));
        assertRejected(request);
    }
}
