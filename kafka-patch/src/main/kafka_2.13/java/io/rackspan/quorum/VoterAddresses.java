// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.raft.ReplicaKey;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks, on the active controller, that the address which a voter advertises leads to that voter. A dynamic quorum
 * needs these addresses only for elections, so a wrong one does no visible harm until the leader stops.
 *
 * @param configured the addresses of controller.quorum.voters while the quorum is static, or else none
 */
record VoterAddresses(int leaderId, Map<ReplicaKey, InetSocketAddress> advertised,
                      Map<Integer, InetSocketAddress> configured) {

    /** Names are not resolved for this, because many hosts map their own name to a loopback address. */
    private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127(\\.\\d+){3}|\\[?[0:]+:1]?");

    /** See {@link ControllerProbe#identify}. */
    interface Probe {
        Errors identify(InetSocketAddress address, ReplicaKey voter) throws IOException;
    }

    /** A sentence that names the voter, its address and the fault. Empty if the address reaches the voter. */
    Optional<String> check(ReplicaKey voter, Probe probe) {
        InetSocketAddress address = advertised.get(voter);
        String fault = voter.id() == leaderId ? checkOwn(voter, address, probe) : ask(voter, address, probe);
        return Optional.ofNullable(fault).map(text -> "Controller " + voter.id() + " advertises "
            + Utils.formatAddress(address.getHostString(), address.getPort()) + ", " + text + ".");
    }

    /** A host cannot always reach its own public address, so an address that the others already use is not tried. */
    private String checkOwn(ReplicaKey voter, InetSocketAddress address, Probe probe) {
        if (LOOPBACK.matcher(address.getHostString()).matches() && Stream.of(advertised.values(), configured.values())
                .flatMap(Collection::stream).anyMatch(VoterAddresses::isRemote)) {
            return "which other hosts cannot reach";
        }
        InetSocketAddress used = configured.getOrDefault(voter.id(), address);
        return isSame(used, address) ? null : ask(voter, address, probe);
    }

    /** The servers that no voter advertises. */
    List<InetSocketAddress> others(List<InetSocketAddress> servers) {
        return servers.stream().filter(at -> advertised.values().stream().noneMatch(own -> isSame(own, at))).toList();
    }

    private static boolean isSame(InetSocketAddress one, InetSocketAddress other) {
        return one.getHostString().equals(other.getHostString()) && one.getPort() == other.getPort();
    }

    private static boolean isRemote(InetSocketAddress address) {
        try {
            InetAddress host = InetAddress.getByName(address.getHostString());
            return !host.isLoopbackAddress() && !host.isAnyLocalAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    private String ask(ReplicaKey voter, InetSocketAddress address, Probe probe) {
        try {
            Errors error = probe.identify(address, voter);
            return switch (error) {
                case NONE -> null;
                case INVALID_VOTER_KEY -> "which belongs to another controller";
                case INCONSISTENT_CLUSTER_ID -> "which belongs to another cluster";
                default -> "where the response is " + error;
            };
        } catch (IOException e) {
            // A controller of Kafka 3.9 has responded, but cannot be asked for a pre-vote.
            boolean isOld = e.getCause() instanceof UnsupportedVersionException old
                && old.getMessage().contains("preVote");
            return isOld ? null : "where controller " + leaderId + " gets no response from a controller";
        }
    }
}
