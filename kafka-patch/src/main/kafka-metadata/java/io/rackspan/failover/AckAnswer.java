// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.protocol.Message;

import io.rackspan.config.FailoverTimes;
import io.rackspan.protocol.TaggedField;

/**
 * The controller's answer to an {@link AckReport}, in a tagged field of the heartbeat's response. Kafka's controller
 * returns no such fields, so it leaves the answer in the request, from which the response copies it.
 *
 * @param offset       the metadata offset up to which the controller may have relied on earlier promises
 * @param wantsPromise true while the controller is about to move leaders of the broker
 * @param isUnclean    true if the controller or a broker has the default unclean.leader.election.enable=true
 * @param sessionMs    the controller's broker.session.timeout.ms
 */
public record AckAnswer(long offset, boolean wantsPromise, boolean isUnclean, long sessionMs) {

    /** Stands for a response without the field, whose sender relies on no promise. */
    public static final AckAnswer NONE = new AckAnswer(-1, false, false, FailoverTimes.SESSION_MS);

    private static final TaggedField FIELD = new TaggedField(10_051);

    public static AckAnswer in(Message message) {
        return FIELD.read(message, NONE,
            in -> new AckAnswer(in.readLong(), in.readBoolean(), in.readBoolean(), in.readLong()));
    }

    /** Adds the field unless this is {@link #NONE}, and returns the message. */
    public <T extends Message> T into(T message) {
        if (!equals(NONE)) {
            FIELD.write(message, this, (answer, out) -> {
                out.writeLong(offset);
                out.writeBoolean(wantsPromise);
                out.writeBoolean(isUnclean);
                out.writeLong(sessionMs);
            });
        }
        return message;
    }
}
