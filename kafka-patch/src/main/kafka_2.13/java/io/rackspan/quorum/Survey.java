// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.errors.InconsistentClusterIdException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.KafkaThread;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.common.OffsetAndEpoch;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The responses of several controllers about their quorum. An address of another cluster is in none of the maps.
 *
 * @param epochs   the epoch of each controller that has responded
 * @param leaders  the id of each controller that leads. A follower can name a leader that is long gone.
 * @param failures the reason for each missing response
 */
public record Survey(Map<InetSocketAddress, Integer> epochs, Map<InetSocketAddress, Integer> leaders,
                     Map<InetSocketAddress, String> failures) {

    /** The first TLS handshake of a JVM on a busy host takes seconds. */
    private static final int PATIENT_MS = 10_000;
    private static final Logger LOG = LoggerFactory.getLogger(Survey.class);

    public Survey() {
        this(new ConcurrentHashMap<>(), new ConcurrentHashMap<>(), new ConcurrentHashMap<>());
    }

    /** Asks all controllers at once. */
    public static CompletableFuture<Survey> take(KafkaConfig config, String clusterId,
                                                 Collection<InetSocketAddress> controllers) {
        return take(config, clusterId, controllers, PATIENT_MS);
    }

    static CompletableFuture<Survey> take(KafkaConfig config, String clusterId,
                                          Collection<InetSocketAddress> controllers, int timeoutMs) {
        Survey survey = new Survey();
        return CompletableFuture.allOf(controllers.stream().map(controller -> CompletableFuture.runAsync(
            () -> survey.ask(config, clusterId, controller, timeoutMs),
            task -> KafkaThread.daemon("controller-probe", task).start())).toArray(CompletableFuture<?>[]::new))
            .thenApply(__ -> survey);
    }

    private void ask(KafkaConfig config, String clusterId, InetSocketAddress controller, int timeoutMs) {
        try (ControllerProbe probe = new ControllerProbe(config, clusterId, timeoutMs)) {
            var known = probe.leader(controller);
            epochs.put(controller, known.leaderEpoch());
            if (known.leaderId() >= 0 && probe.fetch(controller, known.leaderEpoch(), new OffsetAndEpoch(0, 0))
                    .errorCode() == Errors.NONE.code()) {
                leaders.put(controller, known.leaderId());
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("Cannot ask controller {} about its quorum.", controller, e);
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            if (!(cause instanceof InconsistentClusterIdException)) {
                failures.put(controller, cause.toString());
            }
        }
    }

    int highestEpoch() {
        return epochs.values().stream().max(Integer::compare).orElse(0);
    }

    /** One sentence for each leader that is not among these voters. */
    List<String> rivalsOf(Collection<Integer> voters) {
        return leaders.keySet().stream().filter(at -> !voters.contains(leaders.get(at)))
            .map(at -> "Controller " + leaders.get(at) + " at " + Utils.formatAddress(at.getHostString(), at.getPort())
                + " leads another quorum of this cluster.").sorted().toList();
    }
}
