// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controllers;

import org.apache.kafka.common.message.DescribeQuorumResponseData;

import io.rackspan.protocol.TaggedField;

import java.io.DataInput;
import java.util.List;

/** The field of a DescribeQuorum response that has one sentence for each leader of another quorum of the cluster. */
public final class RivalLeaders {

    private static final TaggedField FIELD = new TaggedField(10_042);

    private RivalLeaders() {
    }

    static List<String> in(DescribeQuorumResponseData response) {
        return FIELD.read(response, List.of(), in -> TaggedField.readList(in, DataInput::readUTF));
    }

    /** Adds the field and returns the response. */
    public static DescribeQuorumResponseData into(DescribeQuorumResponseData response, List<String> rivals) {
        FIELD.write(response, rivals, (all, out) -> TaggedField.writeList(out, all, (text, to) -> to.writeUTF(text)));
        return response;
    }
}
