// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.message.FetchRequestData;

import io.rackspan.protocol.TaggedField;

import java.io.IOException;
import java.util.List;
import java.util.Set;

/** In a follower's fetch: it accepts a {@link Reference} to one of these relays, except for the declined partitions. */
public final class Offer {

    static final int MAX_RELAYS = 256;
    static final int MAX_DECLINED = 256;

    private static final TaggedField FIELD = new TaggedField(10_014);

    private final List<Integer> relays;
    private final Set<PartitionId> declined;

    Offer(List<Integer> relays, Set<PartitionId> declined) {
        this.relays = relays;
        this.declined = declined;
    }

    /** True if the request has the field. Its content is not read. */
    static boolean isIn(FetchRequestData request) {
        return FIELD.read(request, false, in -> true);
    }

    /** The offer in an authorized request, or null if it has none or an invalid one. */
    public static Offer in(FetchRequestData request) {
        return FIELD.read(request, null, in -> {
            List<Integer> relays = TaggedField.readList(in, each -> each.readInt());
            List<PartitionId> declined = TaggedField.readList(in, PartitionId::read);
            if (relays.size() > MAX_RELAYS || declined.size() > MAX_DECLINED) {
                throw new IOException("The offer is too long");
            }
            return new Offer(relays, Set.copyOf(declined));
        });
    }

    void into(FetchRequestData request) {
        FIELD.write(request, this, (value, out) -> {
            TaggedField.writeList(out, relays, (relay, each) -> each.writeInt(relay));
            TaggedField.writeList(out, List.copyOf(declined), PartitionId::write);
        });
    }

    List<Integer> relays() {
        return relays;
    }

    boolean declines(PartitionId partition) {
        return declined.contains(partition);
    }
}
