// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.Time;

import io.rackspan.contact.Receipt;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Sends a {@link Receipt} at intervals while a fetcher waits for a link that is busy with its records. A leader cannot
 * see that by itself, because the kernels of both brokers buffer megabytes, also for a paused process.
 *
 * <p>Everything happens in the polls of the fetcher thread, so receipts end when that thread hangs. They need a second
 * connection, because a leader reads no request behind a response that it is still writing. That connection is kept
 * open, because a handshake over a full link would take too long.
 */
public final class Receipts {

    /** The wait that causes the first receipt, and the time after which an incomplete response is slow. */
    static final long WAIT_MS = 50;
    static final long PERIOD_MS = 100;
    /** How long receipts continue without further bytes. TCP delivers nothing until it has repeated a lost packet. */
    static final long GAP_MS = 2_000;
    /** This many bytes within {@link #GAP_MS} can fill a link, whose losses then delay small responses too. */
    static final int BULK_BYTES = 512 << 10;
    /** The interval between the requests that keep the second connection open while it is idle. */
    static final long UPKEEP_MS = 30_000;
    private static final long RECONNECT_MS = 5_000;

    private final Node leader;
    private final Node secondConnection;
    private final Time time;

    /** Null while no receipts are wanted. */
    private Supplier<FetchRequest> emptyFetch;
    private Runnable slowBytesListener = () -> { };
    private BooleanSupplier isPaused = () -> false;
    private Selector polledSelector;

    /** The response of which only a part has arrived, or null. */
    private NetworkReceive partial;
    private long partialSinceMs;
    private int partialBytes;
    private long bulkSinceMs;
    private long bulkBytes;
    private long slowUntilMs;
    private long busyUntilMs;
    private long answeredMs;
    /** The response before the last one. The request that followed it has certainly reached the leader. */
    private long fetchedMs;
    private long nextReceiptMs;
    private long nextUpkeepMs;
    private long nextConnectMs;

    public Receipts(Node leader, Time time) {
        this.leader = leader;
        this.secondConnection = new Node(Integer.MAX_VALUE - leader.id(), leader.host(), leader.port());
        this.time = time;
        long nowMs = time.hiResClockMs();
        slowUntilMs = nowMs;
        busyUntilMs = nowMs;
        bulkSinceMs = nowMs;
        answeredMs = nowMs;
        fetchedMs = nowMs;
        nextReceiptMs = nowMs;
        nextUpkeepMs = nowMs;
        nextConnectMs = nowMs;
    }

    /** @param requests builds this follower's fetch requests without partitions; null turns receipts off */
    void sendWith(Supplier<FetchRequest> requests) {
        emptyFetch = requests;
    }

    /** Sends no receipt while the condition holds. A fetcher that waits for its own disk must not be excused. */
    void pauseWhile(BooleanSupplier condition) {
        isPaused = condition;
    }

    /** The listener runs whenever more of a slow response has arrived. */
    public void onSlowBytes(Runnable listener) {
        slowBytesListener = listener;
    }

    /** Shortens a poll of the fetcher's client, so that it does not outlast a receipt that is due. */
    public long limit(long timeoutMs) {
        if (emptyFetch == null) {
            return timeoutMs;
        }
        long nowMs = time.hiResClockMs();
        boolean mayTurnSlow = partial != null && nowMs - partialSinceMs < GAP_MS;
        return mayTurnSlow || nowMs < busyUntilMs ? Math.min(timeoutMs, WAIT_MS) : timeoutMs;
    }

    /** Call it after each poll of the fetcher's client. Returns only the leader's responses to the fetcher. */
    public List<ClientResponse> polled(KafkaClient client, Selector selector, List<ClientResponse> responses) {
        String second = secondConnection.idString();
        polledSelector = selector;
        responses.removeIf(response -> !response.destination().equals(leader.idString()));
        if (emptyFetch == null) {
            partial = null;
            if (selector.channel(second) != null) {
                client.close(second);
            }
            return responses;
        }
        long nowMs = time.hiResClockMs();
        KafkaChannel channel = selector.channel(leader.idString());
        observePartial(channel, nowMs);
        // Only a leader that accepts connections is asked, so an outage causes no further attempts and warnings.
        if (channel != null && channel.isConnected() && selector.channel(second) == null && nowMs >= nextConnectMs) {
            nextConnectMs = nowMs + RECONNECT_MS;
            client.ready(secondConnection, time.milliseconds());
        }
        if (!responses.isEmpty() && responses.get(0).hasResponse()) {
            observeComplete(selector, nowMs);
        } else if (client.active() && client.isReady(secondConnection, time.milliseconds())) {
            sendIfDue(client, nowMs);
        }
        return responses;
    }

    /** How much of an incomplete response from any node had arrived at the last poll. */
    int partialBytes(String node) {
        KafkaChannel channel = polledSelector.channel(node);
        return channel == null || channel.currentReceive() == null ? 0 : channel.currentReceive().bytesRead();
    }

    /** Sends a receipt for a fetcher that waits for a relay instead of the leader. */
    void sendNow(KafkaClient client, boolean isSlow) {
        if (emptyFetch != null && !isPaused.getAsBoolean() && client.isReady(secondConnection, time.milliseconds())) {
            FetchRequest request = emptyFetch.get();
            receipt(time.hiResClockMs(), isSlow).into(request.data());
            StreamConnection.send(client, secondConnection.idString(), request, time.milliseconds());
        }
    }

    private Receipt receipt(long nowMs, boolean isSlow) {
        return new Receipt((int) Math.min(Integer.MAX_VALUE, nowMs - fetchedMs), isSlow);
    }

    private void observePartial(KafkaChannel channel, long nowMs) {
        NetworkReceive current = channel == null ? null : channel.currentReceive();
        if (current == null || current.bytesRead() == 0) { // TLS has messages of its own, which yield no bytes.
            partial = null;
        } else if (current != partial) {
            partial = current;
            partialSinceMs = nowMs;
            partialBytes = 0;
        } else if (nowMs - partialSinceMs >= WAIT_MS && current.bytesRead() > partialBytes) {
            partialBytes = current.bytesRead();
            slowUntilMs = nowMs + GAP_MS;
            busyUntilMs = slowUntilMs;
            slowBytesListener.run();
        }
    }

    private void observeComplete(Selector selector, long nowMs) {
        fetchedMs = answeredMs;
        answeredMs = nowMs;
        long bytes = 0;
        for (NetworkReceive receive : selector.completedReceives()) {
            bytes += receive.source().equals(leader.idString()) ? receive.size() : 0;
        }
        observeBulk(bytes, nowMs);
    }

    /** Counts bytes that have crossed the leader's link, also to a relay. */
    void observeBulk(long bytes, long nowMs) {
        if (nowMs - bulkSinceMs >= GAP_MS) {
            bulkSinceMs = nowMs;
            bulkBytes = 0;
        }
        bulkBytes += bytes;
        if (bulkBytes >= BULK_BYTES) {
            busyUntilMs = nowMs + GAP_MS;
            bulkSinceMs = nowMs;
            bulkBytes = 0;
        }
    }

    private void sendIfDue(KafkaClient client, long nowMs) {
        boolean isDue = nowMs < busyUntilMs && nowMs - answeredMs >= WAIT_MS && nowMs >= nextReceiptMs
            && client.hasInFlightRequests(leader.idString()) && !isPaused.getAsBoolean();
        if (!isDue && nowMs < nextUpkeepMs) {
            return;
        }
        FetchRequest request = emptyFetch.get();
        if (isDue) {
            receipt(nowMs, nowMs < slowUntilMs).into(request.data());
            nextReceiptMs = nowMs + PERIOD_MS;
        }
        nextUpkeepMs = nowMs + UPKEEP_MS;
        StreamConnection.send(client, secondConnection.idString(), request, time.milliseconds());
    }
}
