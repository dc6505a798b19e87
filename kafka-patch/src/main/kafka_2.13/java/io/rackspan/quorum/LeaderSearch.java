// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.server.util.Scheduler;

import io.rackspan.config.FailoverTimes;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Finds the successor of a silent controller for an observer of the quorum, such as a broker. Kafka's observer asks one
 * random controller after each timeout, which can be the silent one again, and its session can expire meanwhile.
 *
 * <p>While a fetch is overdue, this class asks all other voters. A rejection that names a newer leader becomes the
 * response to that fetch, since Raft accepts this news from any controller. Other responses have no effect.
 */
final class LeaderSearch {

    static final long REPEAT_MS = 250;

    private static final String TASK = "leader-search";

    private final NetworkChannel channel;
    private final Supplier<LeaderAndEpoch> knownLeader;
    private final Supplier<List<Node>> voters;
    private final Scheduler scheduler;
    private final Time time;
    private final Set<Integer> awaitedVoters = ConcurrentHashMap.newKeySet();

    /** @param voters those that may be asked, which are none while the search is turned off */
    LeaderSearch(NetworkChannel channel, Supplier<LeaderAndEpoch> knownLeader, Supplier<List<Node>> voters,
                 Scheduler scheduler, Time time) {
        this.channel = channel;
        this.knownLeader = knownLeader;
        this.voters = voters;
        this.scheduler = scheduler;
        this.time = time;
    }

    /** Call it for each fetch that an observer sends. */
    void watch(RaftRequest.Outbound fetch) {
        var search = scheduler.scheduleOnce(TASK, () -> askOtherVoters(fetch), FailoverTimes.OVERDUE_MS);
        // A pending task would keep the fetched records in memory.
        fetch.completion.thenRun(() -> search.cancel(false));
    }

    private void askOtherVoters(RaftRequest.Outbound fetch) {
        if (fetch.completion.isDone()) {
            return;
        }
        scheduler.scheduleOnce(TASK, () -> askOtherVoters(fetch), REPEAT_MS);
        for (Node voter : voters.get()) {
            if (voter.id() != fetch.destination().id() && awaitedVoters.add(voter.id())) {
                ask(voter, fetch);
            }
        }
    }

    private void ask(Node voter, RaftRequest.Outbound fetch) {
        // Every controller rejects epoch 0 at once, and names its leader without sending records.
        FetchRequestData outdated = ((FetchRequestData) fetch.data()).duplicate();
        outdated.topics().get(0).partitions().get(0).setCurrentLeaderEpoch(0).setLastFetchedEpoch(0).setFetchOffset(0);
        var question = new RaftRequest.Outbound(channel.newCorrelationId(), outdated, voter, time.milliseconds());
        question.completion.thenAccept(response -> {
            awaitedVoters.remove(voter.id());
            if (response.data() instanceof FetchResponseData data && namesNewerLeader(data)) {
                fetch.completion.complete(new RaftResponse.Inbound(fetch.correlationId(), data, fetch.destination()));
            }
        });
        channel.send(question);
    }

    private boolean namesNewerLeader(FetchResponseData response) {
        LeaderAndEpoch known = knownLeader.get();
        int lowestEpoch = known.leaderId().isPresent() ? known.epoch() + 1 : known.epoch();
        return response.responses().stream().flatMap(topic -> topic.partitions().stream())
            .anyMatch(log -> log.errorCode() == Errors.FENCED_LEADER_EPOCH.code() && log.currentLeader().leaderId() >= 0
                && log.currentLeader().leaderEpoch() >= lowestEpoch);
    }
}
