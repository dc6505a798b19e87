// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;

import java.util.Optional;

/** Reads the logs of other replicas, whether they lead or follow. */
interface Peers {

    /**
     * Returns nothing if the broker does not answer.
     *
     * @param lastEpoch the leader epoch of the record before the offset, to ask whether the other log has the same
     *                  history up to there, and no damage
     */
    Optional<FetchResponseData.PartitionData> fetch(int broker, TopicIdPartition partition, long offset, int maxBytes,
                                                    Optional<Integer> lastEpoch);

    /** Closes the connections until the next fetch. */
    default void disconnect() { }

    /** Ends a fetch of another thread, and all later ones. */
    default void cancel() { }
}
