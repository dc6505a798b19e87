// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.clients.RequestCompletionHandler;

import java.util.HashSet;
import java.util.Set;

/**
 * Collects the markers for a broker while a request to it is in flight. Kafka builds a request for each transaction
 * that ends meanwhile, and sends them one after another, so each waits for the replication of all earlier ones.
 *
 * <p>Only the thread that sends markers uses this class.
 */
public class MarkerBatches {

    private final TransactionPipelining pipelining;
    private final Set<Integer> inFlight = new HashSet<>();
    private final Set<Integer> disconnected = new HashSet<>();

    public MarkerBatches(TransactionPipelining pipelining) {
        this.pipelining = pipelining;
    }

    /** True if the markers for this broker stay in their queue. */
    public boolean isCollecting(int broker) {
        return inFlight.contains(broker);
    }

    /** Returns the handler for a request to this broker. A timeout reaches the handler as a disconnection. */
    public RequestCompletionHandler sending(int broker, RequestCompletionHandler handler) {
        if (!pipelining.isOn()) {
            return handler;
        }
        inFlight.add(broker);
        return response -> {
            inFlight.remove(broker);
            if (response.wasDisconnected()) {
                disconnected.add(broker);
            }
            handler.onComplete(response);
        };
    }

    /**
     * Returns true once after a disconnection. The leaders of the collected markers must then be looked up again, or
     * the markers would wait for another timeout of a broker that no longer leads.
     */
    public boolean takeDisconnection(int broker) {
        return disconnected.remove(broker);
    }
}
