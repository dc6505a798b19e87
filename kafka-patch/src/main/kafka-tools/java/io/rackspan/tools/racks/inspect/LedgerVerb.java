// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.protocol.Ledger;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.Verb;
import io.rackspan.tools.racks.degrade.DegradeVerb;

import net.sourceforge.argparse4j.inf.ArgumentParser;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;

/** ledger: the offsets that may have been acknowledged in fewer racks than promised while topics were degraded. */
public final class LedgerVerb implements Verb {

    private record Row(Topic topic, Partition partition, Ledger.Range range) {

        String name() {
            return topic.name() + "-" + partition.index();
        }

        Degrade degrade() {
            return Degrade.of(range.degrade());
        }
    }

    @Override
    public String name() {
        return "ledger";
    }

    @Override
    public String help() {
        return "List the offsets that may have been acknowledged in too few racks during a degrade.";
    }

    @Override
    public void addOptions(ArgumentParser parser) {
        parser.addArgument("topics").metavar("TOPIC").nargs("*").help("The topics to list (default: all).");
    }

    @Override
    public int run(Invocation call) throws ExecutionException, InterruptedException, UsageException {
        ClusterView view = call.read();
        List<String> names = call.readable("topics");
        return run(view, names.isEmpty() ? view.topics().values() : Invocation.topics(view, names), call.output());
    }

    public static int run(ClusterView view, Collection<Topic> topics, Output output) {
        List<Row> rows = new ArrayList<>();
        for (Topic topic : topics)
            for (Partition partition : topic.partitions())
                partition.ledger().ranges().forEach(range -> rows.add(new Row(topic, partition, range)));
        Verdict answer = Verdict.of(rows.stream().allMatch(row -> row.range.isReached() && !row.range.isTruncated()));
        if (output.isJson()) {
            Map<String, Object> document = Output.document("ledger", answer);
            document.put("ranges", rows.stream().map(LedgerVerb::document).toList());
            output.json(document);
        } else
            print(rows, output);
        return answer.exitCode();
    }

    private static Map<String, Object> document(Row row) {
        Ledger.Range range = row.range;
        Map<String, Object> found = new LinkedHashMap<>();
        found.put("topic", row.topic.name());
        found.put("partition", row.partition.index());
        found.put("from", range.from());
        found.put("to", hasEnd(range) ? range.to() : null);
        found.put("promisedRacks", range.promised());
        found.put("reached", range.isReached());
        found.put("began", Instant.ofEpochMilli(range.beganMs()).toString());
        found.put("ended", hasEnd(range) ? Instant.ofEpochMilli(range.endedMs()).toString() : null);
        found.put("truncatedAt", range.isTruncated() ? range.truncatedAt() : null);
        found.put("joined", range.joined());
        found.put("degrade", DegradeVerb.document(row.degrade()));
        return found;
    }

    private static void print(List<Row> rows, Output output) {
        Report report = new Report(output, verdict(rows));
        List<Row> truncated = rows.stream().filter(row -> row.range.isTruncated()).toList();
        if (!truncated.isEmpty()) {
            report.cause("A leader was elected that may lack these records. Newer records may have their offsets now.");
        }
        truncated.forEach(row -> report.finding("range", "truncated, so acknowledged records may be lost", truncation(row)));
        List<Row> others = rows.stream().filter(row -> !row.range.isTruncated())
            .sorted(Comparator.comparing((Row row) -> row.range.isReached()).thenComparing(row -> hasEnd(row.range))).toList();
        others.forEach(row -> report.finding(state(row.range) + " (degraded by " + row.degrade().by() + ": " + row.degrade().reason() + ")", row.topic.name()));
        report.table(List.of("TOPIC", "PARTITION", "FROM", "TO", "RACKS", "PROMISED", "REACHED", "BEGAN", "ENDED", "BY", "REASON"),
            rows.stream().map(LedgerVerb::tableRow).toList());
        if (!truncated.isEmpty()) {
            report.next("Produce the records of the truncated ranges again from their source. That repeats any that survived. --verbose lists all offsets.");
        }
        if (others.stream().anyMatch(row -> !row.range.isReached())) {
            report.next("The records are copied when the missing replicas are back. See which those are:", output.command("status"));
        }
        report.print();
    }

    private static String verdict(List<Row> rows) {
        if (rows.isEmpty()) {
            return "No record was acknowledged in too few racks during a degrade.";
        }
        long truncated = partitions(rows, Ledger.Range::isTruncated);
        long waiting = partitions(rows, range -> !range.isReached() && !range.isTruncated());
        if (truncated > 0) {
            return "Records acknowledged during a degrade may be lost in " + Report.count(truncated, "partition") +
                (waiting > 0 ? ", and may still be in too few racks in " + waiting + "." : ".");
        }
        return waiting > 0 ? "Records acknowledged during a degrade may still be in too few racks in " + Report.count(waiting, "partition") + "." :
            "All records acknowledged during a degrade have reached enough racks (" + Report.count(partitions(rows, range -> true), "partition") + ").";
    }

    private static long partitions(List<Row> rows, Predicate<Ledger.Range> condition) {
        return rows.stream().filter(row -> condition.test(row.range)).map(Row::name).distinct().count();
    }

    private static String state(Ledger.Range range) {
        String racks = Report.count(range.promised(), "rack");
        return range.isReached() ? "replicated to " + racks : hasEnd(range) ? "not yet replicated to " + racks : "still accepting writes in fewer than " + racks;
    }

    private static List<Object> tableRow(Row row) {
        Ledger.Range range = row.range;
        Degrade degrade = row.degrade();
        return List.of(row.topic.name(), row.partition.index(), range.from(), hasEnd(range) ? range.to() : "-", degrade.to(), range.promised(),
            range.isReached() ? "yes" : "no", Instant.ofEpochMilli(range.beganMs()), hasEnd(range) ? Instant.ofEpochMilli(range.endedMs()) : "-",
            degrade.by(), degrade.reason());
    }

    /** False for an open range, and for one that was truncated while it was open. */
    private static boolean hasEnd(Ledger.Range range) {
        return range.to() != Ledger.Range.OPEN;
    }

    private static String truncation(Row row) {
        Ledger.Range range = row.range;
        return row.name() + " at offsets " + range.truncatedAt() + (hasEnd(range) ? " to " + (range.to() - 1) : " and above");
    }
}
