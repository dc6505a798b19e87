// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import io.rackspan.tools.racks.common.UsageException;

import org.apache.kafka.common.TopicPartition;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** The cluster operations of the recover command. */
interface RecoveryClient {

    /**
     * The selected partitions at one moment.
     *
     * @param leaders    the leader of each partition that has one
     * @param leaderless the other partitions, by topic and index
     * @param warning    why this metadata may be out of date; null if it is current
     */
    record Snapshot(Map<TopicPartition, Integer> leaders, List<LeaderlessPartition> leaderless, String warning) {

        int partitions() {
            return leaders.size() + leaderless.size();
        }
    }

    Snapshot read() throws ExecutionException, InterruptedException, UsageException;

    /** Requests an unclean election for each partition, and returns the error of each one that failed. */
    Map<TopicPartition, Throwable> elect(Collection<TopicPartition> partitions) throws InterruptedException;
}
