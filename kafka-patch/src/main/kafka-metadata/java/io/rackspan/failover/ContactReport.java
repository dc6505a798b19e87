// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;

import io.rackspan.config.FailoverSettings;
import io.rackspan.config.FailoverTimes;
import io.rackspan.protocol.TaggedField;

import java.util.List;

/**
 * What a broker knows about the brokers in other racks with which it exchanges fetches. It travels in a tagged field of
 * the heartbeat, with all components in their order.
 *
 * @param isBusy true if the broker's request queue has recently been so long that it may not accept connections
 */
public record ContactReport(FailoverSettings settings, List<Contact> contacts, boolean isBusy) {

    public static final long PERIOD_MS = FailoverTimes.HEARTBEAT_MS;
    public static final long BUSY_LIMIT_MS = FailoverTimes.BUSY_LIMIT_MS;

    /** Stands for a heartbeat without the field. */
    public static final ContactReport NONE = new ContactReport(FailoverSettings.OFF, List.of());

    private static final TaggedField FIELD = new TaggedField(10_009);

    /**
     * @param silentMs     the time since a fetch request or response last arrived from that broker
     * @param unansweredMs how long the reporter's own fetches to it have had no response; 0 if there are none, or if
     *                     that broker may only be busy
     */
    public record Contact(int broker, long brokerEpoch, int silentMs, int unansweredMs) {

        /** The same times without a broker epoch, so that they count against no incarnation of the broker. */
        public Contact excused() {
            return new Contact(broker, -1, silentMs, unansweredMs);
        }
    }

    public ContactReport(FailoverSettings settings, List<Contact> contacts) {
        this(settings, contacts, false);
    }

    public static ContactReport in(BrokerHeartbeatRequestData heartbeat) {
        return FIELD.read(heartbeat, NONE, in -> new ContactReport(
            new FailoverSettings(in.readBoolean(), in.readBoolean(), in.readInt()),
            TaggedField.readList(in, each ->
                new Contact(each.readInt(), each.readLong(), each.readInt(), each.readInt())),
            in.readBoolean()));
    }

    public void into(BrokerHeartbeatRequestData heartbeat) {
        FIELD.write(heartbeat, this, (report, out) -> {
            out.writeBoolean(settings.fencesEarly());
            out.writeBoolean(settings.handsOver());
            out.writeInt(settings.timeoutMs());
            TaggedField.writeList(out, contacts, (contact, to) -> {
                to.writeInt(contact.broker);
                to.writeLong(contact.brokerEpoch);
                to.writeInt(contact.silentMs);
                to.writeInt(contact.unansweredMs);
            });
            out.writeBoolean(isBusy);
        });
    }

    /** True if the report could lead to a decision. */
    public boolean hasSilence() {
        return contacts.stream().anyMatch(contact -> contact.silentMs >= settings.timeoutMs());
    }
}
