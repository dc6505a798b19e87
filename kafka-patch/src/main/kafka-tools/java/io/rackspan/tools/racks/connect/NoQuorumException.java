// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;

import java.util.List;

/** Brokers respond, but no active controller does. */
public final class NoQuorumException extends KafkaException {

    private static final long serialVersionUID = 1L;

    private final transient List<Node> silent;

    public NoQuorumException(List<Node> silent) {
        super("The controller quorum is not available");
        this.silent = silent;
    }

    /** The brokers that did not respond either. */
    public List<Node> silent() {
        return silent;
    }
}
