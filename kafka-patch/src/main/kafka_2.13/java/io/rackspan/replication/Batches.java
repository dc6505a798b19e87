// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchResponse;

/** The complete batches of a partition in a fetch response, which may end with a part of another batch. */
record Batches(int bytes, long endOffset) {

    /** The batches of a partition that was read from {@code fetchOffset}. */
    static Batches of(FetchResponseData.PartitionData data, long fetchOffset) {
        int bytes = 0;
        long endOffset = fetchOffset;
        var batches = FetchResponse.recordsOrFail(data).batches().iterator();
        while (batches.hasNext()) {
            var batch = batches.next();
            bytes += batch.sizeInBytes();
            if (!batches.hasNext()) {
                endOffset = batch.nextOffset(); // For a batch in a file, this is another read.
            }
        }
        return new Batches(bytes, endOffset);
    }
}
