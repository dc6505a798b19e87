// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.common.message.FetchRequestData;

import io.rackspan.protocol.TaggedField;

/**
 * A fetcher's notice to its leader that it runs, and waits for records that the link has not delivered yet. It is a
 * tagged field in a fetch request without partitions, with the components in their order.
 *
 * @param fetchedMsAgo the fetcher has asked for all of its partitions within this time
 * @param isSlow       true if a response has recently arrived in parts over a noticeable time
 */
public record Receipt(int fetchedMsAgo, boolean isSlow) {

    private static final TaggedField FIELD = new TaggedField(10_013);

    /** The receipt in a request, or null. */
    public static Receipt in(FetchRequestData request) {
        return FIELD.read(request, null, in -> new Receipt(in.readInt(), in.readBoolean()));
    }

    public void into(FetchRequestData request) {
        FIELD.write(request, this, (receipt, out) -> {
            out.writeInt(fetchedMsAgo);
            out.writeBoolean(isSlow);
        });
    }
}
