// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

import java.util.List;

/** The leader's logs as one follower sees them. Results have the order of the arguments. */
interface LeaderLogs {

    /**
     * A position of the follower, or one to read from.
     *
     * @param tail  only for reads; it lasts as long as their start
     * @param known only for reports, and null if the offset has to be looked up
     */
    record Fetch(TopicIdPartition partition, FetchRequest.PartitionData data, LogTail tail, KnownPosition known) {

        Fetch(TopicIdPartition partition, FetchRequest.PartitionData data, LogTail tail) {
            this(partition, data, tail, null);
        }

        Fetch(TopicIdPartition partition, FetchRequest.PartitionData data) {
            this(partition, data, null);
        }
    }

    /**
     * What an ordinary fetch would return, and the leader's log end offset at {@code timeMs}.
     *
     * @param lateBatch see {@link Batches#findLateBatch}
     */
    record Result(FetchResponseData.PartitionData data, long logEndOffset, long timeMs, int lateBatch) {

        Result(FetchResponseData.PartitionData data, long logEndOffset, long timeMs) {
            this(data, logEndOffset, timeMs, 0);
        }

        /** True if the follower has to act before it can get further records. */
        boolean interrupts() {
            return data.errorCode() != Errors.NONE.code() || FetchResponse.isDivergingEpoch(data);
        }
    }

    /** Validates positions of the follower and counts them as its acknowledgement. The results' records are unused. */
    List<Result> report(List<Fetch> positions, long brokerEpoch);

    /** Reads records for the follower and changes nothing that the leader knows about it. */
    List<Result> read(List<Fetch> positions, int maxBytes);

    /** Counts records that are sent towards quotas and metrics. */
    void sent(TopicIdPartition partition, int bytes);

    /** Notes that the follower has everything that the leader had at that time. */
    void caughtUp(TopicIdPartition partition, long timeMs);
}
