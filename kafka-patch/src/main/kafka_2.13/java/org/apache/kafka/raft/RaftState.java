// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.raft;

import java.util.Optional;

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

    /** The voters that a conversion would store. Empty except on the leader of a static quorum. */
    public static Optional<VoterSet> advertisedVoters(KafkaRaftClient<?> client) {
        return client.quorum().maybeLeaderState().flatMap(LeaderState::volatileVoters).map(each -> each.voters());
    }
}
