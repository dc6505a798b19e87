// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Time;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.rackspan.relay.Offer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/** The requests of one stream that wait at the leader, and when they are answered. It shares the stream's monitor. */
final class WaitingFetches {

    private static final Logger LOG = LoggerFactory.getLogger(WaitingFetches.class);

    /** A stream without requests for this long is dropped. A follower that is still there then starts a new one. */
    private static final long ABANDONED_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long MIN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    /** While records flow, a response without any must leave this many requests for them. */
    private static final int RESERVED_REQUESTS = 2;
    private static final StreamFields.Request MALFORMED = new StreamFields.Request(-1, 0);

    private record Waiting(long arrivedNanos, Consumer<FetchResponse> respond) {
    }

    private final String name;
    private final LeaderStream stream;
    private final ScheduledExecutorService executor;
    private final Time time;
    private final Consumer<WaitingFetches> onClose;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private final Packing packing = new Packing();
    private long nextSequence;
    private long maxWaitNanos;
    private long gapNanos;
    private long lastRequestNanos;
    private long idleFromNanos;
    private boolean closed;

    // Appends and moves of offsets use these without the monitor.
    private final Queue<PartitionKey> appended = new ConcurrentLinkedQueue<>();
    private final Queue<PartitionKey> moved = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean offsetsScheduled = new AtomicBoolean();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile long nextResponseNanos;
    private volatile long nextOffsetsNanos;
    private volatile boolean hasUrgentOffsets;
    private volatile boolean hasBacklog;
    private volatile Offer offer;

    WaitingFetches(String name, Function<WaitingFetches, LeaderStream> stream, ScheduledExecutorService executor,
                   Time time, Consumer<WaitingFetches> onClose) {
        this.name = name;
        this.executor = executor;
        this.time = time;
        this.lastRequestNanos = time.nanoseconds();
        this.idleFromNanos = lastRequestNanos;
        this.nextResponseNanos = lastRequestNanos;
        this.nextOffsetsNanos = lastRequestNanos;
        this.onClose = onClose;
        this.stream = stream.apply(this);
    }

    static FetchResponse error(Errors error) {
        return FetchResponse.of(error, 0, FetchMetadata.INVALID_SESSION_ID, new LinkedHashMap<>(), List.of());
    }

    Packing packing() {
        return packing;
    }

    /** Restores a request of this stream, and returns its fields. A malformed one closes the stream. */
    StreamFields.Request unpack(FetchRequest request) {
        guarded(() -> packing.unpack(request.data()));
        return Objects.requireNonNullElse(StreamFields.Request.of(request.data()), MALFORMED);
    }

    /**
     * Applies a request and lets it wait.
     *
     * @param readAhead called before the response, once the next request of the connection may be handled
     */
    void receive(FetchRequest request, StreamFields.Request fields, Map<Uuid, String> topicNames, Runnable readAhead,
                 Consumer<FetchResponse> respond) {
        long now = time.nanoseconds();
        double share;
        synchronized (stream) {
            if (closed || fields.sequence() != nextSequence++) {
                close();
                respond.accept(error(Errors.INVALID_FETCH_SESSION_EPOCH));
                return;
            }
            maxWaitNanos = Math.max(MIN_WAIT_NANOS, TimeUnit.MILLISECONDS.toNanos(request.maxWait()));
            gapNanos = Math.min(maxWaitNanos, TimeUnit.MICROSECONDS.toNanos(fields.gapMicros()));
            // Each partition is confirmed once per maximum wait.
            share = Math.min(1, (double) (now - lastRequestNanos) / maxWaitNanos);
            lastRequestNanos = now;
        }
        guarded(() -> stream.receive(request, fields.sequence(), topicNames, share));
        synchronized (stream) {
            if (closed) {
                stream.close();
                respond.accept(error(Errors.INVALID_FETCH_SESSION_EPOCH));
                return;
            }
            readAhead.run();
            waiting.add(new Waiting(now, respond));
            hasBacklog = stream.hasWork();
            if (fields.sequence() == 0) {
                // The follower sends no more until it knows that this leader streams.
                guarded(() -> respond(true));
                executor.schedule(this::expire, maxWaitNanos, TimeUnit.NANOSECONDS);
            } else if (stream.hasWork() && time.nanoseconds() - nextResponseNanos >= 0) {
                guarded(() -> respond(false));
            } else if (stream.hasWork()) {
                scheduleResponse();
            }
            scheduleOffsets();
        }
    }

    /** The follower's latest offer, or null. It also holds for requests that have waited since a relay failed. */
    Offer offer() {
        return offer;
    }

    void offered(Offer latest) {
        offer = latest;
    }

    /** Notes that offsets have moved. Unless that is urgent, they wait for the next response. It never blocks. */
    void offsetsMoved(PartitionKey key, boolean isUrgent) {
        moved.add(key);
        if (isUrgent) {
            hasUrgentOffsets = true;
            scheduleOffsets();
        }
    }

    /** Notes an append for the next response. It never blocks. */
    void appended(PartitionKey key) {
        appended.add(key);
    }

    /** Responds on this thread if a response is due, unless the follower is behind and its reads may need the disk. */
    void respondOrSchedule() {
        if (hasBacklog || time.nanoseconds() - nextResponseNanos < 0) {
            scheduleResponse();
        } else if (scheduled.compareAndSet(false, true)) {
            respondIfDue();
        }
    }

    /** Ends the stream and fails its waiting requests. */
    void close() {
        synchronized (stream) {
            closed = true;
            stream.close();
            while (!waiting.isEmpty()) {
                waiting.removeFirst().respond().accept(error(Errors.INVALID_FETCH_SESSION_EPOCH));
            }
        }
        onClose.accept(this);
    }

    /** Lets the thread pool respond when a response is due. It never blocks. */
    void scheduleResponse() {
        if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
            executor.schedule(this::respondIfDue, nextResponseNanos - time.nanoseconds(), TimeUnit.NANOSECONDS);
        }
    }

    private void respondIfDue() {
        synchronized (stream) {
            scheduled.set(false);
            if (time.nanoseconds() - nextResponseNanos < 0) {
                scheduleResponse();
            } else {
                guarded(() -> respond(false));
            }
        }
    }

    private void scheduleOffsets() {
        if (hasUrgentOffsets && offsetsScheduled.compareAndSet(false, true)) {
            executor.schedule(this::sendOffsetsIfDue, nextOffsetsNanos - time.nanoseconds(), TimeUnit.NANOSECONDS);
        }
    }

    /** If no request can be spared, the arrival of the next one schedules this again. */
    private void sendOffsetsIfDue() {
        synchronized (stream) {
            offsetsScheduled.set(false);
            long now = time.nanoseconds();
            if (now - nextOffsetsNanos < 0) {
                scheduleOffsets();
            } else if (hasUrgentOffsets && waiting.size() > (now - idleFromNanos < 0 ? RESERVED_REQUESTS : 0)) {
                hasUrgentOffsets = false;
                takeChanges();
                guarded(() -> stream.nextResponse(true).filter(found -> !found.isEmpty()).ifPresent(this::send));
            }
        }
    }

    private void expire() {
        synchronized (stream) {
            long now = time.nanoseconds();
            while (!waiting.isEmpty() && now - waiting.getFirst().arrivedNanos() >= maxWaitNanos) {
                guarded(() -> respond(true));
            }
            if (waiting.isEmpty() && now - lastRequestNanos >= ABANDONED_NANOS + maxWaitNanos) {
                close();
            } else if (!closed) {
                long from = waiting.isEmpty() ? now : waiting.getFirst().arrivedNanos();
                executor.schedule(this::expire, from + maxWaitNanos - now, TimeUnit.NANOSECONDS);
            }
        }
    }

    private void takeChanges() {
        for (PartitionKey key = appended.poll(); key != null; key = appended.poll()) {
            stream.appended(key);
        }
        for (PartitionKey key = moved.poll(); key != null; key = moved.poll()) {
            stream.offsetsMoved(key);
        }
    }

    private void respond(boolean always) {
        takeChanges();
        if (!waiting.isEmpty()) {
            stream.nextResponse(always).ifPresent(this::send);
        }
        hasBacklog = stream.hasWork();
    }

    private void send(LinkedHashMap<TopicIdPartition, FetchResponseData.PartitionData> partitions) {
        FetchResponse response =
            FetchResponse.of(Errors.NONE, 0, FetchMetadata.INVALID_SESSION_ID, partitions, List.of());
        long now = time.nanoseconds();
        new StreamFields.Response(now - waiting.getFirst().arrivedNanos()).into(response.data());
        // Responding can replace the records by references.
        boolean hasRecords = false;
        for (FetchResponseData.PartitionData data : partitions.values()) {
            hasRecords |= FetchResponse.recordsSize(data) > 0;
        }
        waiting.getFirst().respond().accept(response);
        waiting.removeFirst();
        if (!partitions.isEmpty()) {
            nextOffsetsNanos = now + gapNanos;
            // Offsets alone do not delay the records that follow.
            if (hasRecords) {
                nextResponseNanos = now + gapNanos;
                idleFromNanos = now + maxWaitNanos;
            }
            if (stream.hasWork()) {
                scheduleResponse();
            }
        }
    }

    private void guarded(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            LOG.warn("Closing the fetch stream of {}. The follower will start a new one.", name, e);
            close();
        }
    }
}
