// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.types.RawTaggedField;

import org.junit.jupiter.api.Test;

import io.rackspan.config.FailoverSettings;

import java.util.HexFormat;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The report in a cluster that still has nodes of 4.3.1-3. */
final class ContactReportTest {

    private static final String OF_BUILD_3 = "000101000003e8" + "0001" + "0000000200000000000000070000000500000004";
    private static final List<ContactReport.Contact> CONTACTS = List.of(new ContactReport.Contact(2, 7, 5, 4));

    private final BrokerHeartbeatRequestData heartbeat = new BrokerHeartbeatRequestData();

    @Test
    void anOlderBrokerIsNeverBusy() {
        heartbeat.unknownTaggedFields().add(new RawTaggedField(10_009, HexFormat.of().parseHex(OF_BUILD_3)));
        assertEquals(new ContactReport(FailoverSettings.DEFAULT, CONTACTS, false), ContactReport.in(heartbeat));
    }

    @Test
    void anOlderControllerGetsOnlyATrailingByte() {
        new ContactReport(FailoverSettings.DEFAULT, CONTACTS, true).into(heartbeat);
        assertEquals(OF_BUILD_3 + "01", HexFormat.of().formatHex(heartbeat.unknownTaggedFields().get(0).data()));
    }
}
