// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.types.RawTaggedField;

import org.junit.jupiter.api.Test;

import io.rackspan.config.FailoverSettings;

import java.util.HexFormat;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The report has the format of the previous release, whose nodes read and write it during an upgrade. */
final class ContactReportTest {

    private static final String BUSY = "000101000003e8" + "0001" + "0000000200000000000000070000000500000004" + "01";
    private static final List<ContactReport.Contact> CONTACTS = List.of(new ContactReport.Contact(2, 7, 5, 4));

    private final BrokerHeartbeatRequestData heartbeat = new BrokerHeartbeatRequestData();

    @Test
    void reportIsRead() {
        heartbeat.unknownTaggedFields().add(new RawTaggedField(10_009, HexFormat.of().parseHex(BUSY)));
        assertEquals(new ContactReport(FailoverSettings.DEFAULT, CONTACTS, true), ContactReport.in(heartbeat));
    }

    @Test
    void reportIsWritten() {
        new ContactReport(FailoverSettings.DEFAULT, CONTACTS, true).into(heartbeat);
        assertEquals(BUSY, HexFormat.of().formatHex(heartbeat.unknownTaggedFields().get(0).data()));
    }
}
