// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.common.utils.Time;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** When this broker last received fetch traffic from each other broker. Thread-safe. A fetch takes no lock. */
public final class PeerContacts {

    private static final long NEVER = Long.MIN_VALUE;

    /** One other broker. */
    public final class Peer {

        private final LinkProbe link = new LinkProbe();
        private volatile long heardMs = NEVER;
        private volatile long askedMs = NEVER;
        private volatile boolean hasFailed;

        /** @param handshake starts to find out whether the broker accepts a connection */
        public void probeWith(Supplier<CompletableFuture<Boolean>> handshake) {
            link.use(handshake);
        }

        /** A fetcher is about to wait for a response. Failed attempts add up until one is answered. */
        public void asked() {
            if (askedMs == NEVER) {
                askedMs = time.hiResClockMs();
            }
        }

        /** A fetch has ended without a response, usually because the connection was closed or refused. */
        public void failed() {
            hasFailed = true;
        }

        public void answered() {
            askedMs = NEVER;
            hasFailed = false;
            heardMs = time.hiResClockMs();
        }

        /** A part of a response has arrived. */
        public void heard() {
            heardMs = time.hiResClockMs();
        }

        /** A fetcher has ended and no longer expects a response. */
        public void abandoned() {
            askedMs = NEVER;
            hasFailed = false;
        }

        LinkProbe link() {
            return link;
        }

        long heardMs() {
            return heardMs;
        }

        boolean hasFailed() {
            return hasFailed;
        }

        /** @param expectedSinceMs the time since which the two brokers have had a reason to exchange fetches */
        long silentMs(long expectedSinceMs) {
            return time.hiResClockMs() - Math.max(heardMs, expectedSinceMs);
        }

        long unansweredMs() {
            long since = askedMs;
            return since == NEVER ? 0 : time.hiResClockMs() - since;
        }
    }

    private final Time time;
    private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();

    public PeerContacts(Time time) {
        this.time = time;
    }

    /** Call it only for brokers in the metadata, because peers are never removed. */
    public Peer peer(int broker) {
        return peers.computeIfAbsent(broker, id -> new Peer());
    }

    /** A fetch request has arrived. It need not be authorized, because a false one can only prevent early action. */
    public void fetchedBy(int follower) {
        Peer peer = peers.get(follower);
        if (peer != null) {
            peer.heardMs = time.hiResClockMs();
        }
    }
}
