// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchResponseData;

import java.io.IOException;

/** The log of one partition on one broker. An IOException says why it is not available, and implies no damage. */
interface Replica {

    /** The first offset on the broker's own disk. */
    long start() throws IOException;

    /** The log end offset. */
    long end() throws IOException;

    /** True if the broker's metadata has the partition in this leader epoch or a later one. */
    boolean hasReached(int leaderEpoch) throws IOException;

    /** The response has no error, OFFSET_OUT_OF_RANGE, or an error that the broker ran into in the log's files. */
    FetchResponseData.PartitionData fetch(long offset, int maxBytes, IsolationLevel isolation) throws IOException;
}
