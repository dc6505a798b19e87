// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** The requests of a mate, as they arrive. */
public final class Mates {

    private Mates() {
    }

    public static FetchRequest emptyFetch(int follower) {
        return FetchRequest.Builder.forReplica(ApiKeys.FETCH.latestVersion(), follower, 1, 500, 1, Map.of()).build();
    }

    public static FetchRequest offering(int follower, Integer... relays) {
        FetchRequest request = emptyFetch(follower);
        new Offer(List.of(relays), Set.of()).into(request.data());
        return sent(request);
    }

    public static FetchRequest copying(Uuid topic, Range range) {
        return copying(Map.of(new PartitionId(topic, 0), range), 0);
    }

    static FetchRequest copying(Map<PartitionId, Range> ranges, int waitMs) {
        FetchRequest request = emptyFetch(4);
        Copies.into(request.data().setMaxWaitMs(waitMs), ranges);
        return sent(request);
    }

    static FetchRequest sent(FetchRequest request) {
        return FetchRequest.parse(request.serialize(), request.version());
    }
}
