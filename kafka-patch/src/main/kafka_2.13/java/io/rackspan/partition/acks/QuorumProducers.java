// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.acks;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.utils.Time;

import io.rackspan.metadata.RackRules;
import io.rackspan.metadata.level.BrokerUsage;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The clients that write to this broker with acks=min.insync.replicas. Heartbeats name them, so that the controller
 * does not lower the level to 0 under them. A client counts until it disconnects or has been idle for 30 seconds.
 * Thread-safe.
 */
public final class QuorumProducers {

    static final long IDLE_MS = 30_000;
    static final int MAX_NAMED = 20;

    private static final int MAX_CLIENT_ID_LENGTH = 100;

    private static final class Producer {
        private final String name;
        private volatile long lastWriteMs;

        private Producer(String name, long nowMs) {
            this.name = name;
            this.lastWriteMs = nowMs;
        }
    }

    private final Supplier<RackRules> rules;
    private final Runnable heartbeatNow;
    private final Time time;
    private final Map<String, Producer> byConnection = new ConcurrentHashMap<>();

    /** The time of the last heartbeat that was sent early. Clients that keep reconnecting cause one a second. */
    private volatile long hurriedMs = Long.MIN_VALUE;

    /** @param heartbeatNow sends a heartbeat ahead of time, when the first client comes or the last one leaves */
    public QuorumProducers(Supplier<RackRules> rules, Runnable heartbeatNow, Time time) {
        this.rules = rules;
        this.heartbeatNow = heartbeatNow;
        this.time = time;
    }

    /** Takes note of an authorized request with acks=min.insync.replicas, unless level 0 is going to reject it. */
    public void writes(RequestContext context) {
        if (RackRules.isOff(rules.get())) {
            return;
        }
        long nowMs = time.hiResClockMs();
        Producer known = byConnection.get(context.connectionId());
        if (known != null) {
            known.lastWriteMs = nowMs;
        } else {
            byConnection.put(context.connectionId(), new Producer(name(context), nowMs));
            if (byConnection.size() == 1) {
                hurry(nowMs);
            }
        }
    }

    private static String name(RequestContext context) {
        String id = String.valueOf(context.clientId());
        return "client '" + id.substring(0, Math.min(id.length(), MAX_CLIENT_ID_LENGTH)) + "' at "
            + context.clientAddress().getHostAddress();
    }

    public void disconnected(String connectionId) {
        if (byConnection.remove(connectionId) != null && byConnection.isEmpty()) {
            hurry(time.hiResClockMs());
        }
    }

    private void hurry(long nowMs) {
        if (nowMs - 1000 >= hurriedMs) {
            hurriedMs = nowMs;
            heartbeatNow.run();
        }
    }

    /** Adds the {@link BrokerUsage} to a heartbeat. Other requests are left alone. */
    public void addTo(ApiMessage request) {
        if (request instanceof BrokerHeartbeatRequestData heartbeat) {
            long nowMs = time.hiResClockMs();
            byConnection.values().removeIf(producer -> nowMs - producer.lastWriteMs > IDLE_MS);
            List<String> names = byConnection.values().stream().map(producer -> producer.name).distinct().sorted()
                .toList();
            new BrokerUsage(rules.get().unversionedDefaults(), names.subList(0, Math.min(names.size(), MAX_NAMED)),
                names.size()).into(heartbeat);
        }
    }
}
