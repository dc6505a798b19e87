// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.verify;

import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.verify.Result;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The next steps for the partitions in which {@link VerifyVerb} has found damage or lost elections.
 *
 * @param damaged the results that have findings
 * @param lostElections the results whose logs have a later leader epoch than the metadata
 */
record VerifyCures(List<Result> damaged, List<Result> lostElections, Output output) {

    private static final String GUIDE = "docs/operations/replace.md";

    /** One restart of a broker. A new replica copies the leader, so only intact replicas may be left to lead. */
    private record Rebuild(int broker, Set<Integer> drained) { }

    void addTo(Report report) {
        List<Result> unclear = damaged.stream().filter(result -> result.intact().isEmpty()).toList();
        if (!unclear.isEmpty()) {
            report.next("Delete nothing of " + Report.some(names(unclear)) + ", where no replica is known to be "
                + "intact. Before you stop a broker or move a leader, back up all replicas. Then compare them with "
                + "kafka-dump-log.sh, and choose the one to keep (" + GUIDE + ").");
        }
        damaged.stream().filter(result -> !result.intact().isEmpty())
            .map(result -> new Rebuild(result.findings().get(0).broker(), notIntact(result))).distinct()
            .min(Comparator.comparingInt(rebuild -> endangered(rebuild).size()))
            .ifPresent(rebuild -> addRebuild(report, rebuild));
        if (damaged.isEmpty() && !lostElections.isEmpty()) { // A restart could elect a damaged replica.
            addRestarts(report);
        }
    }

    private void addRestarts(Report report) {
        String firstLeader = String.valueOf(lostElections.get(0).target().leader());
        report.next("Keep the clients stopped, because transactions can hang. Restart the leaders of "
            + Report.some(names(lostElections)) + " one at a time, which raises their epochs. Check first what each "
            + "stop interrupts:", output.command("ok-to-stop", firstLeader));
        report.next("Verify again. Each lost election can need another restart (" + GUIDE + ").");
    }

    private void addRebuild(Report report, Rebuild rebuild) {
        String broker = String.valueOf(rebuild.broker);
        List<Result> cured = damaged.stream()
            .filter(result -> result.names(rebuild.broker) && leavesOnlyIntact(rebuild, result)).toList();
        List<Result> endangered = endangered(rebuild);
        if (!endangered.isEmpty()) {
            report.next("The following steps can give " + Report.some(names(endangered)) + " a damaged leader. Back up "
                + "those replicas first.");
        }
        List<String> drain = new ArrayList<>(List.of("drain"));
        rebuild.drained.forEach(id -> drain.add(id.toString()));
        report.next("Rebuild the replicas on broker " + broker + ", which replaces them with copies of the leader ("
            + GUIDE + "). Let only intact replicas lead, and continue on exit code 0:", output.command(drain));
        report.next("Check that the broker can stop:", output.command("ok-to-stop", broker, "--wait", "300"));
        // With its old checkpoint, the cleaner would remove the copy's tombstones but not the records that they delete.
        boolean isCompacted = cured.stream().anyMatch(result -> result.target().cleanup().isCompacted());
        report.next("Stop broker " + broker + ", and move these " + (isCompacted ? "entries" : "directories")
            + " out of its log directories:",
            String.join(" ", names(cured)) + (isCompacted ? " cleaner-offset-checkpoint" : ""));
        report.next("Start it, and verify again when it is in sync. Then undo the drain. Keep the moved "
            + "directories until verify finds no damage.");
    }

    /** The partitions whose leadership the drain can move to a replica that is not known to be intact. */
    private List<Result> endangered(Rebuild rebuild) {
        return damaged.stream()
            .filter(result -> rebuild.drained.contains(result.target().leader()) && !leavesOnlyIntact(rebuild, result))
            .toList();
    }

    private static boolean leavesOnlyIntact(Rebuild rebuild, Result result) {
        return rebuild.drained.containsAll(notIntact(result)) && !rebuild.drained.containsAll(result.intact());
    }

    private static Set<Integer> notIntact(Result result) {
        Set<Integer> brokers = new TreeSet<>(result.target().replicas());
        result.intact().forEach(brokers::remove);
        return brokers;
    }

    private static List<String> names(List<Result> results) {
        return results.stream().map(VerifyReport::name).toList();
    }
}
