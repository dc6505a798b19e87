// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;
import kafka.tools.StorageTool;

import org.apache.kafka.common.utils.Utils;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Formats the empty disk of a controller in a container, which cannot tell a new cluster from a lost disk by itself.
 * The first controller of the list creates the quorum, but only if every other one confirms that it has never seen one.
 * In all other cases the controller starts as an observer with a new directory id.
 */
public final class FormatController {

    private static final long RETRY_MS = 1000;

    /** Asks a controller for its epoch. */
    interface Epochs {
        int of(InetSocketAddress controller) throws IOException;
    }

    private FormatController() {
    }

    /**
     * The arguments are the node's properties file, the cluster id, all controllers as ID@HOST:PORT,... and any further
     * options of kafka-storage.sh format.
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        KafkaConfig config = KafkaConfig.fromProps(Utils.loadProps(args[0]), false);
        Optional<Boolean> creates = Optional.of(false);
        if (args[2].startsWith(config.nodeId() + "@")) {
            List<String> all = List.of(args[2].split(","));
            List<InetSocketAddress> others = all.stream().skip(1).map(entry -> entry.substring(entry.indexOf('@') + 1))
                .map(at -> InetSocketAddress.createUnresolved(Utils.getHost(at), Utils.getPort(at))).toList();
            try (ControllerProbe probe = new ControllerProbe(config, args[1])) {
                while ((creates = isNewCluster(others, other -> epochOf(other, probe, config.nodeId()))).isEmpty()) {
                    Thread.sleep(RETRY_MS);
                }
            }
        }
        System.out.println(creates.get() ? "This controller creates the quorum." : "This controller joins the quorum.");
        Stream<String> command = Stream.of("format", "--cluster-id=" + args[1], "--config", args[0],
            creates.get() ? "--standalone" : "--no-initial-controllers");
        StorageTool.main(Stream.concat(command, Stream.of(args).skip(3)).toArray(String[]::new));
    }

    /** Kafka exits when it is told that it leads but does not, so the lost disk's term has to end first. */
    private static int epochOf(InetSocketAddress other, ControllerProbe probe, int nodeId) throws IOException {
        var leader = probe.leader(other);
        if (leader.leaderId() == nodeId) {
            throw new IOException("It has not yet elected a successor of this controller.");
        }
        return leader.leaderEpoch();
    }

    /** Empty while the answer depends on a controller that does not respond. */
    static Optional<Boolean> isNewCluster(List<InetSocketAddress> others, Epochs epochs) {
        int unused = 0;
        for (InetSocketAddress other : others) {
            try {
                int epoch = epochs.of(other);
                if (epoch > 0) {
                    return Optional.of(false);
                }
                unused += epoch == 0 ? 1 : 0;
            } catch (IOException e) {
                System.out.println("Waiting for controller " + other.getHostString() + ":" + other.getPort()
                    + " to tell whether the cluster already exists. " + e.getMessage());
            }
        }
        return unused == others.size() ? Optional.of(true) : Optional.empty();
    }
}
