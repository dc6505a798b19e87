// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.raft.NetworkChannel;

/** A network channel of the Raft client that sends its requests through another one, which it does not close. */
public abstract class ForwardingChannel implements NetworkChannel {

    final NetworkChannel channel;

    ForwardingChannel(NetworkChannel channel) {
        this.channel = channel;
    }

    @Override
    public final int newCorrelationId() {
        return channel.newCorrelationId();
    }

    @Override
    public final ListenerName listenerName() {
        return channel.listenerName();
    }

    @Override
    public void close() {
    }
}
