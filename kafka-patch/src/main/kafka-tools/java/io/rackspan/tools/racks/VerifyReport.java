// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks;

import io.rackspan.prediction.Verdict;
import io.rackspan.tools.verify.Finding;
import io.rackspan.tools.verify.Result;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** The output of {@link VerifyVerb}. */
record VerifyReport(List<Result> results, long bytesRead, long elapsedMs) {

    record Damage(String topic, int partition, int broker, Finding.Kind kind, long from, long to, List<Integer> intact,
                  String cure) { }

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
                found.from(), found.to(), intact, intact.isEmpty() ? "inspect" : "rebuild")));
            result.unchecked().forEach((broker, why) -> unchecked.add(new Unchecked(topic, partition, broker, why)));
        }
        boolean isComplete = unchecked.isEmpty() && !results.isEmpty();
        Verdict answer = Verdict.of(damages.isEmpty()).and(isComplete ? Verdict.YES : Verdict.UNKNOWN);
        List<String> sampled = results.stream().filter(Result::isSampled).map(VerifyReport::name).toList();
        if (output.isJson()) {
            Map<String, Object> document = Output.document("verify", answer);
            document.put("partitions", results.size());
            document.put("bytesRead", bytesRead);
            document.put("elapsedMs", elapsedMs);
            document.put("findings", damages);
            document.put("unchecked", unchecked);
            document.put("sampled", sampled);
            output.json(document);
        } else {
            print(output, damages, unchecked, sampled);
        }
        return answer.exitCode();
    }

    private void print(Output output, List<Damage> damages, List<Unchecked> unchecked, List<String> sampled) {
        List<Result> damaged = results.stream().filter(result -> !result.findings().isEmpty()).toList();
        Report report = new Report(output, verdict(damaged.size(), unchecked.size()));
        damages.forEach(each -> report.finding("range", "the replica on broker " + each.broker + " " + each.kind.text(),
            each.topic + "-" + each.partition + " at offsets " + each.from + " to " + (each.to - 1)));
        unchecked.forEach(each -> report.finding("replica",
            "not checked on broker " + each.broker + " (" + each.reason + ")", each.topic + "-" + each.partition));
        sampled.forEach(name -> report.finding("partition",
            "compaction has removed many different records, so only a random share of them was compared", name));
        report.note(String.format(Locale.ROOT, "Read %s in %.1f s.", size(bytesRead), elapsedMs / 1000.0));
        if (damaged.stream().anyMatch(each -> !each.target().cleanup().isCompacted() && each.intact().isEmpty())) {
            report.note("If a topic was compacted in the past, verify it with --was-compacted.");
        }
        addCures(report, output, damaged);
        if (!unchecked.isEmpty()) {
            report.next("Repeat the check when the other replicas can be read. See their state with:",
                output.command("status"));
        }
        report.print();
    }

    private String verdict(int damaged, int unchecked) {
        String all = Report.count(results.size(), "partition");
        if (damaged > 0) {
            return "Replicas are damaged in " + damaged + " of " + all + ".";
        }
        if (results.isEmpty()) {
            return "Nothing was checked: the cluster has no topic, or DESCRIBE on its topics is denied.";
        }
        return unchecked == 0 ? "The replicas of " + all + " are intact and equal."
            : "The result is unknown: " + Report.count(unchecked, "replica") + " of " + all + " could not be checked.";
    }

    private static void addCures(Report report, Output output, List<Result> damaged) {
        Map<Boolean, List<Result>> byCure =
            damaged.stream().collect(Collectors.partitioningBy(result -> !result.intact().isEmpty()));
        byCure.get(true).stream().findFirst().ifPresent(first -> {
            int broker = first.findings().get(0).broker();
            List<String> names = byCure.get(true).stream().filter(result -> result.findings().stream()
                .anyMatch(found -> found.broker() == broker)).map(VerifyReport::name).toList();
            report.next("Rebuild the replicas, one broker at a time (docs/operations/replace.md). Stop broker " + broker
                + ", check that intact replicas lead, move " + Report.some(names) + " out of its log directories, and "
                + "start it. First run:", output.command("ok-to-stop", String.valueOf(broker)));
        });
        if (!byCure.get(false).isEmpty()) {
            report.next("Delete nothing of " + Report.some(byCure.get(false).stream().map(VerifyReport::name).toList())
                + ", where no replica is known to be intact. Back up all replicas, including any set-aside directory, "
                + "and compare them with kafka-dump-log.sh.");
        }
    }

    private static String name(Result result) {
        return result.target().id().topicPartition().toString();
    }

    static String size(long bytes) {
        return String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
    }
}
