// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.common.utils.Time;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** What this broker knows about each other one and the controller. Thread-safe. A fetch takes no lock. */
public final class PeerContacts {
    private static final long NEVER = Long.MIN_VALUE;

    /** One other broker. */
    public final class Peer {
        public final FollowerPace pace = new FollowerPace(limits);
        private volatile Supplier<CompletableFuture<Boolean>> link = () -> CompletableFuture.completedFuture(false);
        private volatile long heardMs = NEVER;
        private volatile long askedMs = NEVER;
        private volatile boolean hasFailed;
        private long probedMs = NEVER;

        /** The start of the latest handshake that has ended, if that failed. */
        private long unreachableMs = NEVER;

        /** @param handshake starts to find out whether the broker accepts a connection */
        public void probeWith(Supplier<CompletableFuture<Boolean>> handshake) {
            link = handshake;
        }

        /** Starts a handshake unless one has begun within this time. It does not wait for the result. */
        public synchronized void probeUnlessWithin(long ms) {
            long startedMs = time.hiResClockMs();
            if (probedMs <= startedMs - ms) {
                probedMs = startedMs;
                link.get().thenAccept(isConnected -> probed(startedMs, isConnected));
            }
        }

        private synchronized void probed(long startedMs, boolean isConnected) {
            if (startedMs == probedMs) {
                unreachableMs = isConnected ? NEVER : startedMs;
            }
        }

        /** True if the last handshake began within this time, and failed. A hung broker still accepts connections. */
        public synchronized boolean wasUnreachableWithin(long ms) {
            return unreachableMs >= time.hiResClockMs() - ms;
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
            abandoned();
            heard();
        }

        /** A request or a part of a response has arrived. */
        public void heard() {
            heardMs = time.hiResClockMs();
        }

        /** A fetcher has ended and no longer expects a response. */
        public void abandoned() {
            askedMs = NEVER;
            hasFailed = false;
        }

        long heardMs() {
            return heardMs;
        }

        boolean hasFailed() {
            return hasFailed;
        }

        long unansweredMs() {
            long since = askedMs;
            return since == NEVER ? 0 : time.hiResClockMs() - since;
        }
    }

    private final Time time;
    private final Supplier<FollowerPace.Limits> limits;
    private final ControllerContact controller;
    private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();

    /** Contacts whose paces are not used. */
    public PeerContacts(Time time) {
        this(time, null);
    }

    public PeerContacts(Time time, Supplier<FollowerPace.Limits> limits) {
        this.time = time;
        this.limits = limits;
        this.controller = new ControllerContact(time);
    }

    public ControllerContact controller() {
        return controller;
    }

    /** Call it only for brokers in the metadata, because peers are never removed. */
    public Peer peer(int broker) {
        Peer known = peers.get(broker);
        return known != null ? known : peers.computeIfAbsent(broker, id -> new Peer());
    }

    /** The peer for an id from a request, which may name any broker. */
    public Optional<Peer> find(int broker) {
        return Optional.ofNullable(peers.get(broker));
    }

    public Collection<Peer> all() {
        return peers.values();
    }

    /** A fetch request has arrived. It need not be authorized, because a false one can only prevent early action. */
    public void fetchedBy(int follower) {
        find(follower).ifPresent(Peer::heard);
    }
}
