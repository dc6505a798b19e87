// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.config.FailoverTimes;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/** The relay's side. It serves bytes of local logs and checks no epoch, because the mate has the leader's checksum. */
final class RelayServer {

    /** Further requests get what is there at once. A fetcher has only one request at a time. */
    static final int MAX_WAITING = 4096;
    /** One timer serves all requests. Nearly all are answered before it is due. */
    static final long SWEEP_MS = 20;

    private record Awaited(PartitionId partition, UnifiedLog log, Range range) {

        boolean hasArrived() {
            return log.logEndOffset() >= range.endOffset();
        }
    }

    /** Only the thread that removes it from the waiting requests may add to its response. */
    private static final class Request {
        private final FetchResponse response = response(Errors.NONE);
        private final List<Awaited> awaited = new ArrayList<>();
        private final long deadlineMs;
        private final Consumer<FetchResponse> respond;

        private Request(long deadlineMs, Consumer<FetchResponse> respond) {
            this.deadlineMs = deadlineMs;
            this.respond = respond;
        }

        private boolean isComplete() {
            for (Awaited each : awaited) {
                if (!each.hasArrived()) {
                    return false;
                }
            }
            return true;
        }
    }

    private final Function<PartitionId, UnifiedLog> logs;
    private final ScheduledExecutorService timer;
    private final Time time;
    private final Set<Request> waiting = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isSweeping = new AtomicBoolean();

    /** @param logs returns null for a partition without a log */
    RelayServer(Function<PartitionId, UnifiedLog> logs, ScheduledExecutorService timer, Time time) {
        this.logs = logs;
        this.timer = timer;
        this.time = time;
    }

    /** Handles an authorized request. Older ranges are looked up here, so that a fetcher reads only what it wrote. */
    void handle(FetchRequestData data, Consumer<FetchResponse> respond) {
        Map<PartitionId, Range> ranges = Copies.in(data);
        if (ranges == null) {
            respond.accept(response(Errors.INVALID_REQUEST));
            return;
        }
        long waitMs = Math.min(data.maxWaitMs(), FailoverTimes.relayWaitMs(Long.MAX_VALUE));
        Request request = new Request(time.hiResClockMs() + waitMs, respond);
        ranges.forEach((partition, range) -> {
            Awaited wanted = new Awaited(partition, logs.apply(partition), range);
            if (wanted.log == null) {
                add(request, partition, List.of(error(Errors.UNKNOWN_TOPIC_OR_PARTITION)));
            } else if (wanted.hasArrived()) {
                add(request, partition, read(wanted));
            } else {
                request.awaited.add(wanted);
            }
        });
        if (request.awaited.isEmpty() || waitMs <= 0 || waiting.size() >= MAX_WAITING) {
            finish(request);
            return;
        }
        waiting.add(request);
        if (request.isComplete() && waiting.remove(request)) {
            finish(request);
        } else {
            scheduleSweep();
        }
    }

    /** A fetcher of this broker has appended a response. */
    void appended() {
        if (waiting.isEmpty()) {
            return;
        }
        for (Request request : waiting) {
            if (request.isComplete() && waiting.remove(request)) {
                finish(request);
            }
        }
    }

    private void scheduleSweep() {
        if (!isSweeping.get() && isSweeping.compareAndSet(false, true)) {
            timer.schedule(this::sweep, SWEEP_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void sweep() {
        isSweeping.set(false);
        if (!waiting.isEmpty()) {
            scheduleSweep();
        }
        long nowMs = time.hiResClockMs();
        for (Request request : waiting) {
            if ((nowMs >= request.deadlineMs || request.isComplete()) && waiting.remove(request)) {
                finish(request);
            }
        }
    }

    private static void finish(Request request) {
        for (Awaited each : request.awaited) {
            add(request, each.partition, each.hasArrived() ? read(each) : List.of(error(Errors.OFFSET_NOT_AVAILABLE)));
        }
        Copies.markServed(request.response.data());
        request.respond.accept(request.response);
    }

    private static List<FetchResponseData.PartitionData> read(Awaited wanted) {
        try {
            return LogRanges.read(wanted.log, wanted.range);
        } catch (IOException | RuntimeException e) {
            // The log starts later, has been truncated or closed, or is damaged. No fetcher may fail for that.
            return List.of(error(Errors.OFFSET_OUT_OF_RANGE));
        }
    }

    private static void add(Request request, PartitionId partition, List<FetchResponseData.PartitionData> parts) {
        parts.forEach(part -> part.setPartitionIndex(partition.index()));
        request.response.data().responses().add(
            new FetchResponseData.FetchableTopicResponse().setTopicId(partition.topicId()).setPartitions(parts));
    }

    private static FetchResponseData.PartitionData error(Errors error) {
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData().setErrorCode(error.code());
        RecordBytes.clear(data);
        return data;
    }

    private static FetchResponse response(Errors error) {
        return FetchResponse.of(error, 0, FetchMetadata.INVALID_SESSION_ID, new LinkedHashMap<>(), List.of());
    }
}
