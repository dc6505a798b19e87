// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.common.requests.FetchRequest;

/** A fetcher's network client, which also carries the connections to its relays. */
public interface FetcherClient {

    /** The client. Responses of relays reach their callbacks in any of its polls. */
    KafkaClient client();

    /** Polls the client, and keeps the leader's responses for later. */
    void poll(long timeoutMs);

    /** How much of an incomplete response has arrived from this node. */
    int partialBytes(String node);

    /**
     * Tells the leader that the fetcher runs and waits for records.
     *
     * @param isSlow true if the link from the leader may be narrow
     */
    void sendReceipt(boolean isSlow);

    /** Notes bytes that cross the leader's link to a relay, and may fill it. */
    void copied(int bytes);

    /** A new fetch request of this follower without partitions. */
    FetchRequest emptyFetch();
}
