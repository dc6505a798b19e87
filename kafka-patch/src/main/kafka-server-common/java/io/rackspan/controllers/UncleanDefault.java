// SPDX-License-Identifier: Apache-2.0
package io.rackspan.controllers;

import org.apache.kafka.common.message.DescribeQuorumResponseData;

import io.rackspan.protocol.TaggedField;

/**
 * Marks a DescribeQuorum response if the default of any controller allows unclean elections. That controller's
 * server.properties decides it, and no broker describes it.
 */
public final class UncleanDefault {

    private static final TaggedField FIELD = new TaggedField(10_090);

    private UncleanDefault() {
    }

    public static boolean isIn(DescribeQuorumResponseData response) {
        return FIELD.read(response, false, in -> true);
    }

    public static void into(DescribeQuorumResponseData response, boolean allowsUnclean) {
        if (allowsUnclean) {
            FIELD.write(response, true, (value, out) -> { });
        }
    }
}
