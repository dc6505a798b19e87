// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.traffic;

import io.rackspan.common.Rule;
import io.rackspan.config.EarlyRemovalConfigs;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.prediction.Verdict;
import io.rackspan.protocol.Racks;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Output;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.move.Inventory;
import io.rackspan.tools.racks.move.Relays;
import io.rackspan.tools.racks.move.Relays.Support;
import io.rackspan.tools.racks.traffic.Traffic.Rates;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * The output of traffic.
 *
 * @param before the cluster at the start of the sample
 * @param after  the cluster at its end, by which the rates were assigned to links
 */
record TrafficReport(ClusterView before, Inventory after, Traffic traffic, long seconds, Output output) {

    /** Followers that copy the same records differ by less than this share. */
    private static final double NOISE = 0.02;

    private static final List<String> RATES = List.of("NOW", "WITHOUT-RELAY", "WITH-RELAY");

    /** Returns the exit code. */
    int print() {
        Verdict answer = output.restricted(traffic.isComplete() ? Verdict.YES : Verdict.UNKNOWN);
        addWarnings();
        if (output.isJson()) {
            output.json(document(answer));
            return answer.exitCode();
        }
        Report report = new Report(output, verdict());
        report.table(row(List.of("FROM", "TO"), RATES), traffic.links.entrySet().stream().map(link ->
            row(List.of(rack(link.getKey().from()), rack(link.getKey().to())), cells(link.getValue()))).toList());
        report.details(row(List.of("TOPIC"), RATES), busiestTopics().stream()
            .map(topic -> row(List.of(topic), cells(traffic.topics.get(topic)))).toList());
        addObstacles(report);
        report.note("The figures are the growth of the followers' logs in " + seconds + " s. They leave out clients "
            + "and protocol overhead.");
        if (!brokers(Support.OFF).isEmpty() && !brokers(Support.ON).isEmpty()) {
            report.note("The relay is off on " + Outage.nodes("broker", brokers(Support.OFF)) + ". A broker's own "
                + "dynamic value overrides the cluster default.");
        }
        if (isLess(traffic.total().withRelay(), traffic.total().now())) {
            report.next("If the saving is worth the wait for a second hop, turn the relay on:", output.kafkaCommand(
                "kafka-configs.sh", "--alter", "--entity-type", "brokers", "--entity-default", "--add-config",
                Relays.SETTING + "=true"));
        }
        report.print();
        return answer.exitCode();
    }

    private String verdict() {
        Rates total = traffic.total();
        if (total.withoutRelay() == 0) {
            return traffic.isComplete() ? "No records crossed between racks in " + seconds + " s."
                : "The traffic between racks is unknown.";
        }
        String now = "Replication sends " + (traffic.isComplete() ? "about " : "at least ") + rate(total.now())
            + " between racks (" + Report.scaledSize(Math.round(total.now() * TimeUnit.DAYS.toSeconds(1)))
            + " a day). ";
        if (isLess(total.withRelay(), total.now())) {
            return now + "With the relay it would send " + rate(total.withRelay()) + ".";
        }
        return now + (isLess(total.now(), total.withoutRelay())
            ? "Without the relay it would send " + rate(total.withoutRelay()) + "."
            : "The relay makes no difference.");
    }

    private void addWarnings() {
        ClusterView view = after.view();
        if (!traffic.unmeasuredBrokers.isEmpty()) {
            output.warn("unmeasured-brokers", "The copies on " + Outage.nodes("broker", traffic.unmeasuredBrokers)
                + " are not counted, because the sizes of their logs could not be read twice.");
        }
        if (!traffic.unmeasuredPartitions.isEmpty()) {
            output.warn("unmeasured-partitions", "Copies of " + Report.some(traffic.unmeasuredPartitions) + " are not "
                + "counted, because their logs shrank at every reading. Use a longer period with --for.");
        }
        List<Integer> down = view.brokers().keySet().stream().filter(id -> !view.isAlive(id)).toList();
        if (!down.isEmpty()) {
            output.warn("brokers-down", "A broker that is down copies nothing, so the usual traffic can be higher: "
                + Outage.nodes("broker", down) + ".");
        }
        long changed = traffic.topics.keySet().stream().mapToLong(this::changedPartitions).sum();
        if (changed > 0) {
            output.warn("changed-partitions", "The leader or the ISR of " + Report.count(changed, "partition")
                + " changed during the sample. Their traffic is counted by the state at its end.");
        }
        Set<Integer> unnamed = view.brokersIn(List.of(Racks.UNNAMED));
        if (!unnamed.isEmpty()) {
            output.warn("no-rack", "Brokers without broker.rack count as one rack, and use no relay: "
                + Outage.nodes("broker", unnamed) + ".");
        }
    }

    private long changedPartitions(String topic) {
        Topic earlier = before.topics().get(topic);
        Map<Integer, Partition> now = after.view().topics().get(topic).partitions().stream()
            .collect(Collectors.toMap(Partition::index, partition -> partition));
        return earlier == null ? 0 : earlier.partitions().stream().filter(partition -> {
            Partition later = now.getOrDefault(partition.index(), partition);
            return later.leader() != partition.leader() || !Set.copyOf(later.isr()).equals(Set.copyOf(partition.isr()));
        }).count();
    }

    /** Explains why some records would enter a rack twice although the relay is on. */
    private void addObstacles(Report report) {
        Rates total = traffic.total();
        if (!isLess(total.oneCopy(), total.withRelay())) {
            return;
        }
        ClusterView view = after.view();
        report.note("If each record entered each rack once, replication would send " + rate(total.oneCopy()) + ".");
        if (!brokers(Support.ABSENT).isEmpty()) {
            report.note("Stock Kafka and earlier builds have no relay: " + Outage.nodes("broker",
                brokers(Support.ABSENT)) + ".");
        }
        if (!after.relays().withoutEarlyRemoval().isEmpty()) {
            report.note("A leader needs " + EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE + " for the relay. It is off on "
                + Outage.nodes("broker", new TreeSet<>(after.relays().withoutEarlyRemoval())) + ".");
        }
        if (!Rule.RELAY.isAvailable(view.level())) {
            report.note("The relay needs level 3 of rackspan.version, and the cluster has level " + view.level() + ".");
            return;
        }
        busiestTopics().stream().filter(topic -> !Relays.appliesTo(view, topic))
            .filter(topic -> isLess(traffic.topics.get(topic).oneCopy(), traffic.topics.get(topic).withRelay()))
            .forEach(topic -> report.finding("not relayed, because min.insync.racks is 1", topic));
    }

    private Map<String, Object> document(Verdict answer) {
        Map<String, Object> document = Output.document("traffic", answer);
        document.put("seconds", seconds);
        document.put("bytesPerSecond", document(traffic.total()));
        document.put("links", traffic.links.entrySet().stream().map(link -> {
            Map<String, Object> found = new LinkedHashMap<>();
            found.put("from", link.getKey().from());
            found.put("to", link.getKey().to());
            found.put("bytesPerSecond", document(link.getValue()));
            return found;
        }).toList());
        document.put("topics", busiestTopics().stream().map(topic -> {
            Map<String, Object> found = new LinkedHashMap<>();
            found.put("topic", topic);
            found.put("relayApplies", Relays.appliesTo(after.view(), topic));
            found.put("bytesPerSecond", document(traffic.topics.get(topic)));
            return found;
        }).toList());
        Map<String, Object> relay = new LinkedHashMap<>();
        relay.put("on", brokers(Support.ON));
        relay.put("off", brokers(Support.OFF));
        relay.put("absent", brokers(Support.ABSENT));
        document.put("relay", relay);
        document.put("warnings", output.warnings());
        return document;
    }

    private static Map<String, Long> document(Rates rates) {
        Map<String, Long> found = new LinkedHashMap<>();
        found.put("now", Math.round(rates.now()));
        found.put("withoutRelay", Math.round(rates.withoutRelay()));
        found.put("withRelay", Math.round(rates.withRelay()));
        found.put("oneCopy", Math.round(rates.oneCopy()));
        return found;
    }

    private List<String> busiestTopics() {
        return traffic.topics.keySet().stream()
            .sorted(Comparator.comparingDouble(topic -> -traffic.topics.get(topic).now())).toList();
    }

    private List<Integer> brokers(Support support) {
        return after.view().brokers().keySet().stream().filter(id -> after.relays().brokers().get(id) == support)
            .toList();
    }

    private static boolean isLess(double rate, double other) {
        return rate < other * (1 - NOISE);
    }

    private static List<Object> cells(Rates rates) {
        return List.of(rate(rates.now()), rate(rates.withoutRelay()), rate(rates.withRelay()));
    }

    private static <T> List<T> row(List<? extends T> names, List<T> values) {
        List<T> row = new ArrayList<>(names);
        row.addAll(values);
        return row;
    }

    private static String rack(String name) {
        return RackNames.list(List.of(name));
    }

    private static String rate(double bytesPerSecond) {
        return Report.scaledSize(Math.round(bytesPerSecond)) + "/s";
    }
}
