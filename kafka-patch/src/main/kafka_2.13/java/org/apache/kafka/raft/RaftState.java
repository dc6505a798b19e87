// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.raft;

import org.apache.kafka.raft.generated.QuorumStateData;

import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads the state of an initialized Raft client, which Kafka shows only to this package. Thread-safe. */
public final class RaftState {

    private RaftState() {
    }

    public static boolean isVoter(KafkaRaftClient<?> client) {
        return client.quorum().isVoter();
    }

    /** Unlike {@link KafkaRaftClient#leaderAndEpoch}, this is false once the leader has resigned. */
    public static boolean isLeader(KafkaRaftClient<?> client) {
        return client.quorum().isLeader();
    }

    /** The ids of the voters. Kafka shows them only while the client looks for a leader or asks for pre-votes. */
    public static Optional<Set<Integer>> votersWithoutLeader(KafkaRaftClient<?> client) {
        return client.quorum().maybeUnattachedState().map(EpochState::election)
            .or(() -> client.quorum().maybeProspectiveState().map(EpochState::election))
            .map(election -> election.toQuorumStateData((short) 0).currentVoters().stream()
                .map(QuorumStateData.Voter::voterId).collect(Collectors.toUnmodifiableSet()));
    }

    /** The voters that a conversion would store. Empty except on the leader of a static quorum. */
    public static Optional<VoterSet> advertisedVoters(KafkaRaftClient<?> client) {
        return client.quorum().maybeLeaderState().flatMap(LeaderState::volatileVoters).map(each -> each.voters());
    }
}
