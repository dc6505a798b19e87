// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.server.common.KRaftVersion;

import io.rackspan.controllers.QuorumHealth;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.connect.Invocation;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/** Turns the state of the controller quorum into warnings, the most urgent first. */
record QuorumWarnings(QuorumHealth health, boolean isStatic) {

    private static final String SECOND_QUORUM = "second-quorum";
    private static final String WRONG_ADDRESS = "wrong-controller-address";
    private static final String TOO_FEW = "too-few-voters";
    private static final String PAGE = "docs/operations/controllers.md";

    /** With a single voter there is no stale controller that could win, so it does not count as static. */
    static QuorumWarnings read(Invocation call, ClusterView view) throws ExecutionException, InterruptedException {
        QuorumHealth health = call.connection().quorumHealth();
        if (view.voters().size() < 2 && health.wrongAddresses().isEmpty()) {
            return new QuorumWarnings(health, false);
        }
        FinalizedVersionRange level =
            call.admin().describeFeatures().featureMetadata().get().finalizedFeatures().get(KRaftVersion.FEATURE_NAME);
        return new QuorumWarnings(health, level == null || level.maxVersionLevel() == 0);
    }

    /** A sentence for the verdict if the quorum is weaker than its running controllers suggest. */
    static Optional<String> defect(Output output) {
        return output.warnings().stream().map(Output.Warning::kind)
            .filter(List.of(SECOND_QUORUM, WRONG_ADDRESS, TOO_FEW)::contains).findFirst()
            .map(__ -> "The controller quorum needs a repair.");
    }

    /** @param namesStopped false if the report already names the controllers that are down */
    void addTo(Output output, ClusterView view, boolean namesStopped) {
        health.rivals().forEach(text -> output.warn(SECOND_QUORUM, text + " Brokers that follow different quorums "
            + "can lose acknowledged records. Follow 'Two quorums' in " + PAGE + "."));
        if (!isStatic) {
            health.wrongAddresses().values().forEach(text -> output.warn(WRONG_ADDRESS, text + " The next election "
                + "can fail. Correct its advertised.listeners or the network, and keep the active controller "
                + "running."));
        }
        addObservers(output);
        List<Integer> down = view.voters().stream().filter(voter -> !voter.alive()).map(Voter::id).toList();
        if (namesStopped && !down.isEmpty()) {
            output.warn("controller-down", subject(down, "is", "are") + " down. Start or replace "
                + (down.size() == 1 ? "it" : "them") + " before you stop another controller.");
        }
        if (!health.lagging().isEmpty()) {
            output.warn("lagging-controller", subject(health.lagging(), "has", "have") + " not caught up with the "
                + "metadata log for " + QuorumHealth.BEHIND_MS / 1000 + " s. Check the disk and the network.");
        }
        addCrowdedRacks(output, view);
        if (isStatic && view.voters().size() > 1) {
            output.warn("static-quorum", "The controller quorum is static, so its voters cannot change. A controller "
                + "of stock Kafka or of Rackspan before 4.3.1-6 can also lose metadata when it starts with a new disk. "
                + (health.wrongAddresses().isEmpty()
                ? "Convert it to a dynamic quorum: "
                    + output.kafkaCommand("kafka-features.sh", "upgrade", "--feature", "kraft.version=1")
                : "Correct advertised.listeners before you convert it. "
                    + String.join(" ", health.wrongAddresses().values())));
        } else if (isStatic) {
            health.wrongAddresses().values().forEach(text ->
                output.warn("static-quorum", text + " Correct advertised.listeners before you convert the quorum."));
        }
    }

    private void addObservers(Output output) {
        if (!health.observers().isEmpty()) {
            boolean isNeeded = !health.survivesOneLoss();
            output.warn(isNeeded ? TOO_FEW : "observer-controller", subject(health.observers(), "runs", "run")
                + " without a vote" + (isNeeded ? ", and the quorum cannot survive the loss of a voter" : "")
                + ". Follow 'Add a controller' in " + PAGE + ", or stop a controller that you have removed.");
        }
    }

    private void addCrowdedRacks(Output output, ClusterView view) {
        Map<Integer, String> racks = view.voters().stream().filter(voter -> voter.rack() != null)
            .collect(Collectors.toMap(Voter::id, Voter::rack));
        health.crowdedRacks(racks, view.racks().size()).forEach((rack, voters) -> output.warn("controllers-share-rack",
            subject(voters, "is", "are") + " in " + Outage.racks(List.of(rack)) + ", so the quorum cannot survive "
            + "the loss of that rack. Spread the controllers over three racks."));
    }

    private static String subject(List<Integer> ids, String singular, String plural) {
        return Report.capitalized(Outage.nodes("controller", ids)) + " " + (ids.size() == 1 ? singular : plural);
    }
}
