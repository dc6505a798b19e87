// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.server.ApiVersionManager;

import io.rackspan.common.RackspanVersion;
import io.rackspan.common.Rule;

import java.io.IOException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SocketChannel;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.regex.Pattern;

/**
 * Lets the kernel size the send buffers of followers' connections from level 3, unless the operator has set a size.
 * Kafka's default carries about 1 MB/s over 100 ms.
 *
 * <p>A fixed size cannot be undone, and clients may share the inter-broker listener. Its connections therefore get the
 * default size at their first request, whose client id tells followers apart. Each network thread has one instance.
 */
public final class SendBuffers {

    private static final String SETTING = "socket.send.buffer.bytes";
    private static final Pattern FETCHER = Pattern.compile("broker-\\d+-fetcher-\\d+");

    private final boolean isDeferred;
    private final int defaultBytes;
    private final ApiVersionManager versions;
    private final Set<SelectableChannel> decided = Collections.newSetFromMap(new WeakHashMap<>());

    public SendBuffers(AbstractConfig config, boolean isInterBrokerListener, ApiVersionManager versions) {
        this.isDeferred = isDeferred(config, isInterBrokerListener);
        this.defaultBytes = config.getInt(SETTING);
        this.versions = versions;
    }

    /** True if a listener must not set the size when it accepts a connection. */
    public static boolean isDeferred(AbstractConfig config, boolean isInterBrokerListener) {
        return isInterBrokerListener && !config.originals().containsKey(SETTING);
    }

    /** Call it for each request. */
    public void received(SelectableChannel connection, String clientId) throws IOException {
        if (isDeferred && decided.add(connection) && !isLeftToKernel(clientId) &&
            connection instanceof SocketChannel channel && channel.isOpen()) {
            channel.socket().setSendBufferSize(defaultBytes);
        }
    }

    private boolean isLeftToKernel(String clientId) {
        return FETCHER.matcher(clientId).matches() &&
            Rule.STREAM_SUPPORT.isAvailable(RackspanVersion.levelIn(versions.features().finalizedFeatures()));
    }
}
