// SPDX-License-Identifier: Apache-2.0
package io.rackspan.protocol;

import org.apache.kafka.common.protocol.Message;

/** Tagged fields without content. A flag is set when a message has its field. */
public enum Flag {

    /** In a partition of an AlterPartition response: the partition has eligible leader replicas. */
    HAS_ELR(10_003),

    /** In a partition of an AlterPartition request: the leader asks for the election of the preferred replica. */
    HAND_OVER(10_004),

    /** In a described partition: one of its minimums was lowered, and it stays protected. */
    PINNED(10_005),

    /** In a BrokerRegistration request: logs were deleted after the broker's clean shutdown. */
    LOGS_MISSING(10_006),

    /** In a partition of a Fetch request of a stream: the leader must send from the fetch offset. */
    STREAM_START(10_008);

    private final int tag;

    Flag(int tag) {
        this.tag = tag;
    }

    public boolean isIn(Message message) {
        return Tags.find(message, tag) != null;
    }

    /** Adds the field to the message if {@code isSet}, and returns the message. */
    public <M extends Message> M into(M message, boolean isSet) {
        if (isSet) {
            Tags.put(message, tag, new byte[0]);
        }
        return message;
    }
}
