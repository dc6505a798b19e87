// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controllers;

import org.apache.kafka.common.message.DescribeQuorumResponseData;

import io.rackspan.protocol.TaggedField;

import java.util.List;

/**
 * The active controller's knowledge of one controller, which it adds to a DescribeQuorum response.
 *
 * @param rack         the controller's broker.rack, or empty
 * @param wrongAddress a sentence that names its advertised address and why that does not reach it, or empty
 */
public record ControllerReport(int id, String rack, String wrongAddress) {

    private static final TaggedField FIELD = new TaggedField(10_041);

    public static List<ControllerReport> in(DescribeQuorumResponseData response) {
        return FIELD.read(response, List.of(), in ->
            TaggedField.readList(in, each -> new ControllerReport(each.readInt(), each.readUTF(), each.readUTF())));
    }

    /** Adds the field and returns the response. */
    public static DescribeQuorumResponseData into(DescribeQuorumResponseData response, List<ControllerReport> all) {
        FIELD.write(response, all, (reports, out) -> TaggedField.writeList(out, reports, (report, to) -> {
            to.writeInt(report.id);
            to.writeUTF(report.rack);
            to.writeUTF(report.wrongAddress);
        }));
        return response;
    }
}
