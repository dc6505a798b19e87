// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Time;

import org.slf4j.Logger;

import io.rackspan.config.FailoverTimes;
import io.rackspan.config.PipeliningConfigs;

import java.util.Map;

/**
 * A fetcher's connection to one relay. It connects and probes beside the fetches, and is usable only while the relay
 * has answered its last request. A handshake therefore delays no record, and a hung relay holds only one request.
 */
final class RelayLink {

    /** A request that was given up ends its connection after this time. */
    private static final int REQUEST_TIMEOUT_MS = 30_000;

    private final Node node;
    private final FetcherClient fetcher;
    private final KafkaClient client;
    private final Time time;
    private final Logger log;
    private final Pause pause = new Pause();

    private boolean isConnecting;
    private boolean isServing;
    private boolean isAsking;
    private boolean hasWarned;
    /** True while the fetcher waits for the response. Any other response only shows that the relay answers. */
    private boolean isAwaited;
    private FetchResponseData response;
    private Fallback failure;
    private int receivedBytes;
    private long silentMs;

    RelayLink(Node node, FetcherClient fetcher, Time time, Logger log) {
        this.node = node;
        this.fetcher = fetcher;
        this.client = fetcher.client();
        this.time = time;
        this.log = log;
    }

    Node node() {
        return node;
    }

    Pause pause() {
        return pause;
    }

    /** Takes the next step towards a usable connection, without waiting. */
    void maintain() {
        if (isAsking || pause.holds(time.hiResClockMs())) {
            return;
        }
        if (isConnecting && client.connectionFailed(node)) {
            isConnecting = false;
            pause.begin(time.hiResClockMs());
        } else if (!isServing || client.connectionFailed(node)) {
            isServing = false;
            isConnecting = !client.ready(node, time.milliseconds());
            if (!isConnecting) {
                send(Map.of(), 0);
            }
        }
    }

    /** True while a connection or a probe is under way. */
    boolean isStarting() {
        return !isServing && (isConnecting || isAsking);
    }

    boolean isUsable() {
        return isServing && !isAsking && !pause.holds(time.hiResClockMs()) && !client.connectionFailed(node);
    }

    /** True if a usable link can take a request now. It cannot while it authenticates again. */
    boolean isReady() {
        return isUsable() && client.isReady(node, time.milliseconds());
    }

    /** Asks a link that is ready. The caller polls while {@link #isAwaited}, and then calls {@link #take}. */
    void ask(Map<PartitionId, Range> ranges, int waitMs) {
        isAwaited = true;
        response = null;
        receivedBytes = 0;
        silentMs = 0;
        send(ranges, waitMs);
    }

    boolean isAwaited() {
        return isAwaited;
    }

    /** Counts a poll without further bytes as silence, and gives up at the limit. */
    void polled(long elapsedMs, long limitMs) {
        if (isAwaited) {
            int before = receivedBytes;
            receivedBytes = fetcher.partialBytes(node.idString());
            silentMs = receivedBytes > before ? 0 : silentMs + elapsedMs;
            if (silentMs >= limitMs) {
                isAwaited = false;
                failure = Fallback.SILENT;
            }
        }
    }

    /** Ends the wait. Returns the response, or null after a {@link #failure}. */
    FetchResponseData take() {
        FetchResponseData taken = response;
        response = null;
        isAwaited = false;
        return taken;
    }

    Fallback failure() {
        return failure;
    }

    void close() {
        client.close(node.idString());
    }

    private void send(Map<PartitionId, Range> ranges, int waitMs) {
        FetchRequest request = fetcher.emptyFetch();
        Copies.into(request.data().setMaxWaitMs(waitMs).setMinBytes(0), ranges);
        var builder = new AbstractRequest.Builder<FetchRequest>(ApiKeys.FETCH, request.version()) {
            @Override
            public FetchRequest build(short version) {
                return request;
            }
        };
        long nowMs = time.milliseconds();
        client.send(
            client.newClientRequest(node.idString(), builder, nowMs, true, REQUEST_TIMEOUT_MS, this::completed), nowMs);
        isAsking = true;
    }

    private void completed(ClientResponse answer) {
        FetchResponseData data = answer.responseBody() instanceof FetchResponse body ? body.data() : null;
        isAsking = false;
        isServing = data != null && Copies.wereServed(data);
        if (isAwaited) {
            isAwaited = false;
            response = isServing ? data : null;
            failure = data == null ? Fallback.DISCONNECTED : Fallback.REFUSED;
        } else if (!isServing) {
            long pauseMs = pause.begin(time.hiResClockMs());
            // A cluster-wide change of the setting does not reach all brokers at the same moment.
            if (data != null && !hasWarned && pauseMs >= FailoverTimes.RELAY_CALM_MS) {
                hasWarned = true;
                log.warn("Broker {} does not relay. Records enter this rack once more until it runs a release with " +
                    "the relay, has {}=true and grants this broker ClusterAction.", node.id(),
                    PipeliningConfigs.RELAY_ENABLE);
            }
        }
        hasWarned &= !isServing;
    }
}
