// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.utils.Utils;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.channels.NoConnectionPendingException;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tells a broken network from a slow broker. The kernel accepts or refuses a connection however busy, paused or dead
 * the broker's process is, so only a host that cannot be reached does neither.
 */
public final class Ports {

    /** Allows for one lost packet, which TCP sends again after a second. */
    public static final long TIMEOUT_MS = 2_000;

    private static final long STEP_MS = 100;

    private Ports() {
    }

    /** The nodes whose hosts do not react. If there is one, this takes at least {@link #TIMEOUT_MS}. */
    public static Set<Node> unreachable(Collection<Node> nodes) throws InterruptedException {
        Set<Node> silent = new HashSet<>(nodes);
        Map<Node, SocketChannel> channels = new HashMap<>();
        try {
            silent.removeIf(node -> reacts(node, channels));
            for (long waitedMs = 0; waitedMs < TIMEOUT_MS && !silent.isEmpty(); waitedMs += STEP_MS) {
                Thread.sleep(STEP_MS);
                silent.removeIf(node -> reacts(node, channels));
            }
            return silent;
        } finally {
            channels.values().forEach(channel -> Utils.closeQuietly(channel, "probe"));
        }
    }

    private static boolean reacts(Node node, Map<Node, SocketChannel> channels) {
        try {
            SocketChannel channel = channels.get(node);
            if (channel == null) {
                channel = SocketChannel.open();
                channels.put(node, channel);
                channel.configureBlocking(false);
                channel.connect(new InetSocketAddress(node.host(), node.port()));
            }
            return channel.finishConnect();
        } catch (ConnectException e) { // Refused.
            return true;
        } catch (IOException | UnresolvedAddressException | NoConnectionPendingException e) {
            return false;
        }
    }
}
