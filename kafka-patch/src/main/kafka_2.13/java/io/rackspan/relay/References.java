// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchResponse;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The leader's side. It replaces the records of a finished response by references, so sessions, streams and throttles
 * count them as sent. It keeps no state.
 */
final class References {

    /** A larger response may need the disk, so its checksums must not occupy a request handler. */
    static final int INLINE_BYTES = 256 << 10;

    /** What the leader knows about its followers. */
    interface Followers {
        long NONE = -1;

        /** The broker's rack, or null if it has none. */
        String rackOf(int broker);

        /** The log end that the follower has reported. */
        long logEnd(PartitionId partition, int follower);

        /** The same, or {@link #NONE} unless the follower may relay this partition now. */
        long relayLogEnd(PartitionId partition, int follower);
    }

    /** @param precedes true if the follower may wait for this relay to receive the records */
    private record Candidate(int relay, long logEnd, boolean precedes) {
    }

    private record Referable(FetchResponseData.PartitionData data, List<Candidate> candidates) {
    }

    private final int leader;
    private final Followers followers;
    private final Executor readers;

    References(int leader, Followers followers, Executor readers) {
        this.leader = leader;
        this.followers = followers;
        this.readers = readers;
    }

    /** Replaces what the offer allows, and then runs {@code send}, possibly on another thread. */
    void refer(Offer offer, int follower, FetchResponseData response, Runnable send) {
        List<Integer> relays = rackMates(offer, follower);
        List<Referable> found = new ArrayList<>();
        int bytes = 0;
        for (FetchResponseData.FetchableTopicResponse topic : response.responses()) {
            for (FetchResponseData.PartitionData data : topic.partitions()) {
                int size = FetchResponse.recordsSize(data);
                PartitionId partition = new PartitionId(topic.topicId(), data.partitionIndex());
                boolean fits = size > 0 && size <= Range.MAX_BYTES - bytes && found.size() < Range.MAX_COUNT;
                List<Candidate> candidates =
                    fits && !offer.declines(partition) ? candidates(partition, follower, relays) : List.of();
                if (!candidates.isEmpty()) {
                    found.add(new Referable(data, candidates));
                    bytes += size;
                }
            }
        }
        Executor thread = bytes <= INLINE_BYTES ? Runnable::run : readers;
        thread.execute(() -> {
            try {
                found.forEach(References::replace);
            } finally {
                send.run();
            }
        });
    }

    /** The offered brokers that share the follower's rack, by rank. In the leader's rack a relay saves nothing. */
    private List<Integer> rackMates(Offer offer, int follower) {
        String rack = followers.rackOf(follower);
        List<Integer> mates = new ArrayList<>(offer.relays());
        boolean isRemote = rack != null && !rack.equals(followers.rackOf(leader));
        mates.removeIf(id -> !isRemote || id == follower || !rack.equals(followers.rackOf(id)));
        mates.sort(Comparator.comparingInt(this::rank));
        return mates;
    }

    /**
     * One order for all partitions of this leader. A follower waits only for a relay that precedes it, so fetchers
     * never wait for each other in a circle. Leaders with consecutive ids prefer different relays.
     */
    private int rank(int broker) {
        return Integer.reverse(broker ^ leader);
    }

    private List<Candidate> candidates(PartitionId partition, int follower, List<Integer> relays) {
        List<Candidate> candidates = new ArrayList<>();
        for (int relay : relays) {
            long logEnd = followers.relayLogEnd(partition, relay);
            boolean precedes = rank(relay) < rank(follower);
            if (logEnd != Followers.NONE && (precedes || logEnd > followers.logEnd(partition, follower))) {
                candidates.add(new Candidate(relay, logEnd, precedes));
            }
        }
        return candidates;
    }

    private static void replace(Referable partition) {
        Digest digest = Digest.of(partition.data);
        Candidate chosen = digest == null ? null : choose(partition.candidates, digest.range().endOffset());
        if (chosen != null) {
            new Reference(chosen.relay, digest.range(), digest.checksum()).into(partition.data);
        }
    }

    private static Candidate choose(List<Candidate> candidates, long endOffset) {
        for (Candidate candidate : candidates) {
            if (candidate.logEnd >= endOffset) {
                return candidate;
            }
        }
        return candidates.get(0).precedes ? candidates.get(0) : null;
    }
}
