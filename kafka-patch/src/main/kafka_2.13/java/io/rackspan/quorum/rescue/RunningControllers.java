// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import org.apache.kafka.common.utils.Utils;

import io.rackspan.quorum.Survey;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds the controllers that would keep a second quorum alive. Locks do not show them, because they are on other hosts,
 * and a node that waits for a quorum has not always taken its locks.
 *
 * @param assumedStopped addresses at which the operator knows that something else listens, such as a proxy
 */
record RunningControllers(Surveyor surveyor, List<String> assumedStopped) {

    private static final int CONNECT_MS = 2000;

    /** See {@link Survey#take}. */
    interface Surveyor {
        Survey take(String clusterId, Collection<InetSocketAddress> addresses);
    }

    /**
     * @param configured the addresses in the node's settings
     * @param stored     the addresses in the metadata log, which may belong to other services by now
     */
    void requireNone(String clusterId, InetSocketAddress own, List<InetSocketAddress> configured,
                     List<InetSocketAddress> stored) throws RescueException {
        List<InetSocketAddress> current = Stream.concat(configured.stream(), Stream.of(own)).distinct().toList();
        for (String name : assumedStopped) {
            if (current.stream().map(RunningControllers::format).noneMatch(name::equals)) {
                throw new RescueException("--assume-stopped names " + name + ", but the controllers' addresses are "
                    + current.stream().map(RunningControllers::format).toList() + ". Name one of these.");
            }
        }
        Survey survey = surveyor.take(clusterId, Stream.concat(current.stream(), stored.stream()).distinct().toList());
        // A new, empty controller is in epoch 0.
        List<String> running = survey.epochs().keySet().stream()
            .filter(at -> survey.epochs().get(at) > 0 || at.equals(own)).map(RunningControllers::format).sorted()
            .toList();
        if (!running.isEmpty()) {
            throw new RescueException("A controller of this cluster is running at " + String.join(" and ", running)
                + ". Stop all controllers first, or there could be two quorums. If the quorum has a leader, it needs "
                + "no rescue.");
        }
        for (InetSocketAddress at : current) {
            if (survey.failures().containsKey(at) && !assumedStopped.contains(format(at)) && acceptsConnections(at)) {
                throw new RescueException("A controller may be running at " + format(at) + ", which accepts "
                    + "connections but could not be asked (" + survey.failures().get(at) + "). Stop it. If it is a "
                    + "proxy without a controller behind it, add --assume-stopped " + format(at) + ".");
            }
        }
    }

    private static boolean acceptsConnections(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address.getHostString(), address.getPort()), CONNECT_MS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    static String format(InetSocketAddress address) {
        return Utils.formatAddress(address.getHostString(), address.getPort());
    }
}
