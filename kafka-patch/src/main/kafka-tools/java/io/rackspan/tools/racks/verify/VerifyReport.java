// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.verify;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.verify.Finding;
import io.rackspan.tools.verify.Result;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The output of {@link VerifyVerb}. */
record VerifyReport(List<Result> results, long bytesRead, long elapsedMs) {

    record Damage(String topic, int partition, int broker, Finding.Kind kind, long from, long to, List<Integer> intact,
                  String cure, boolean leads) { }

    record Unchecked(String topic, int partition, int broker, String reason) { }

    /** Prints the report and returns the exit code. */
    int print(Output output) {
        List<Damage> damages = new ArrayList<>();
        List<Unchecked> unchecked = new ArrayList<>();
        for (Result result : results) {
            String topic = result.target().id().topic();
            int partition = result.target().id().partition();
            List<Integer> intact = result.intact();
            result.findings().forEach(found -> damages.add(new Damage(topic, partition, found.broker(), found.kind(),
                found.from(), found.to(), intact, intact.isEmpty() ? "inspect" : "rebuild",
                found.broker() == result.target().leader())));
            result.unchecked().forEach((broker, why) -> unchecked.add(new Unchecked(topic, partition, broker, why)));
        }
        boolean isComplete = !results.isEmpty() && results.stream().allMatch(Result::isComplete);
        List<Result> lostElections = results.stream().filter(Result::hasLostElections).toList();
        Verdict answer = Verdict.of(damages.isEmpty() && lostElections.isEmpty())
            .and(isComplete ? Verdict.YES : Verdict.UNKNOWN);
        List<String> sampled = results.stream().filter(Result::isSampled).map(VerifyReport::name).toList();
        if (!damages.isEmpty()) {
            output.warn("damaged-leader", leaderWarning());
        }
        if (output.isJson()) {
            Map<String, Object> document = Output.document("verify", answer);
            document.put("partitions", results.size());
            document.put("bytesRead", bytesRead);
            document.put("elapsedMs", elapsedMs);
            document.put("findings", damages);
            document.put("unchecked", unchecked);
            document.put("sampled", sampled);
            document.put("lostElections", lostElections.stream().map(VerifyReport::name).toList());
            document.put("warnings", output.warnings());
            output.json(document);
        } else {
            print(output, damages, unchecked, sampled, lostElections);
        }
        return answer.exitCode();
    }

    private void print(Output output, List<Damage> damages, List<Unchecked> unchecked, List<String> sampled,
                       List<Result> lostElections) {
        List<Result> damaged = results.stream().filter(result -> !result.findings().isEmpty()).toList();
        Report report = new Report(output, verdict(damaged, unchecked.size(), sampled.size(), lostElections.size()));
        damages.forEach(each -> report.finding("range", "the replica on broker " + each.broker + " " + each.kind.text(),
            each.topic + "-" + each.partition + " at offsets " + each.from + " to " + (each.to - 1)));
        unchecked.forEach(each -> report.finding("replica",
            "not checked on broker " + each.broker + " (" + each.reason + ")", each.topic + "-" + each.partition));
        sampled.forEach(name -> report.finding("partition",
            "compaction has removed many different records, so only a random share of them was compared", name));
        lostElections.forEach(result -> report.finding("partition",
            "the logs have a later leader epoch than the metadata", name(result)));
        report.note(String.format(Locale.ROOT, "Read %s in %.1f s.", Report.size(bytesRead), elapsedMs / 1000.0));
        if (damaged.stream().anyMatch(each -> !each.target().cleanup().isCompacted()
            && each.findings().stream().anyMatch(found -> found.kind() == Finding.Kind.MISSING))) {
            report.note("If a topic was compacted in the past, verify it with --was-compacted.");
        }
        if (!unchecked.isEmpty()) {
            report.next("Repeat the check when the other replicas can be read. See their state with:",
                output.command("status"));
        }
        if (!sampled.isEmpty()) {
            report.next("To compare all keys, repeat the check with a higher --max-keys. Each million keys needs up to "
                + "1 GB of heap in KAFKA_HEAP_OPTS.");
        }
        new VerifyCures(damaged, lostElections, output).addTo(report);
        report.print();
    }

    private String verdict(List<Result> damaged, int unchecked, int sampled, int lostElections) {
        String all = Report.count(results.size(), "partition");
        if (!damaged.isEmpty()) {
            long ambiguous = damaged.stream().filter(Result::isAmbiguous).count();
            return "Replicas are damaged in " + damaged.size() + " of " + all + "."
                + (ambiguous == 0 ? "" : " In " + ambiguous + ", the logs do not show which replica is right.");
        }
        if (lostElections > 0) {
            return "The metadata has lost elections of " + lostElections + " of " + all + ".";
        }
        if (results.isEmpty()) {
            return "Nothing was checked: the cluster has no topic, or DESCRIBE on its topics is denied.";
        }
        if (unchecked > 0) {
            return "The result is unknown: " + Report.count(unchecked, "replica") + " of " + all
                + " could not be checked.";
        }
        return sampled == 0 ? "The replicas of " + all + " are intact and equal."
            : "The result is unknown: only some keys were compared in " + sampled + " of " + all + ".";
    }

    private String leaderWarning() {
        List<String> led = results.stream().filter(result -> result.names(result.target().leader()))
            .map(VerifyReport::name).toList();
        return "A damaged replica stays in sync, so it can become the leader at any time. Consumers then read its "
            + "damage, new replicas copy it, and followers delete the records before its log start."
            + (led.isEmpty() ? "" : " A replica with a finding already leads " + Report.some(led) + ".");
    }

    static String name(Result result) {
        return result.target().id().topicPartition().toString();
    }
}
