// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.RackFailures;
import io.rackspan.tools.racks.common.RackNames;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.Summary;

import org.apache.kafka.common.TopicPartition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The cost of some moves, and the cluster before and after them. */
final class Preview {

    /** The load of a broker. Its leaders are the preferred ones. */
    record Load(long bytes, int replicas, int leaders) {

        static final Load NONE = new Load(0, 0, 0);

        private Load plus(Load other) {
            return new Load(bytes + other.bytes, replicas + other.replicas, leaders + other.leaders);
        }
    }

    record Row(int broker, String rack, Load before, Load after) { }

    /**
     * @param worst   the failures that every partition survives
     * @param fragile the number of partitions that the loss of one rack can stop
     */
    private record Survival(RackFailures worst, long fragile) { }

    private final Inventory inventory;
    private final List<Move> moves;
    private final List<Row> rows;
    private final Survival before;
    private final Survival after;

    /** @param topics the topics whose outages count */
    Preview(Inventory inventory, List<Move> moves, Predicate<String> topics) {
        this.inventory = inventory;
        this.moves = moves;
        ClusterView now = inventory.view();
        ClusterView later = PlannedMoves.apply(now, moves);
        rows = rows(loads(later, inventory));
        before = survived(now, topics);
        after = survived(later, topics);
    }

    private List<Row> rows(Map<Integer, Load> later) {
        Map<Integer, Load> now = loads(inventory.view(), inventory);
        return inventory.view().brokers().values().stream().map(broker -> new Row(broker.id(), broker.rack(),
            now.getOrDefault(broker.id(), Load.NONE), later.getOrDefault(broker.id(), Load.NONE)))
            .sorted(Comparator.comparing(Row::rack)).toList();
    }

    private static Map<Integer, Load> loads(ClusterView view, Inventory sizes) {
        Map<Integer, Load> loads = new HashMap<>();
        view.topics().values().forEach(topic -> topic.partitions().forEach(partition -> {
            TopicPartition id = new TopicPartition(topic.name(), partition.index());
            long size = sizes.size(id, sizes.partition(id).replicas());
            partition.replicas().forEach(replica -> loads.merge(replica,
                new Load(size, 1, replica.equals(partition.replicas().get(0)) ? 1 : 0), Load::plus));
        }));
        return loads;
    }

    private static Survival survived(ClusterView view, Predicate<String> topics) {
        RackFailures.Losses losses = new RackFailures.Losses(view);
        int racks = view.racks().size();
        List<RackFailures> all = view.topics().values().stream().filter(topic -> topics.test(topic.name()))
            .flatMap(topic -> topic.partitions().stream().map(each -> RackFailures.of(losses, topic, each)))
            .toList();
        return new Survival(all.stream().reduce(new RackFailures(racks, racks), RackFailures::and),
            all.stream().filter(each -> each.availability() < 1).count());
    }

    long bytes() {
        return Progress.bytes(inventory, moves);
    }

    /** A replica that is leaving stays in the ISR until the move ends, so it can still be a relay. */
    private long bytesBetweenRacks(Relays relays) {
        return moves.stream().mapToLong(move -> inventory.size(move.id(), move.before())
            * move.added().stream().filter(broker -> relays.crosses(inventory, move.id(), broker)).count()).sum();
    }

    /** @param rate the bytes per second of each broker, or null */
    List<String> sentences(Long rate) {
        long copies = moves.stream().mapToLong(Move::copies).sum();
        long reordered = moves.stream().filter(move -> move.copies() == 0).count();
        long crossing = bytesBetweenRacks(inventory.relays());
        long withRelay = bytesBetweenRacks(inventory.relays().enabled());
        String cost = "The plan copies " + Report.count(copies, "replica") + " with " + Report.scaledSize(bytes())
            + ", of which " + Report.scaledSize(crossing) + " cross between racks"
            + (withRelay < crossing ? " (" + Report.scaledSize(withRelay) + " with " + Relays.SETTING + "=true)." : ".")
            + (reordered == 0 ? "" : " " + Report.count(reordered, "partition") + " only get another leader.")
            + (rate == null || copies == 0 ? "" : " It takes at least "
            + Progress.time(Progress.seconds(Progress.missing(inventory, moves), rate)) + ".");
        List<String> sentences = new ArrayList<>(List.of(cost, "Racks that can fail afterwards: "
            + Math.max(0, after.worst.availability()) + " without stopping a partition (now "
            + Math.max(0, before.worst.availability()) + "), and " + after.worst.data() + " without data loss (now "
            + before.worst.data() + ")."));
        if (after.fragile > 0) {
            sentences.add("The loss of one rack can then stop " + Report.count(after.fragile, "partition") + " (now "
                + before.fragile + ").");
        }
        return sentences;
    }

    /** True if a rack has less than half of the average load per broker, as a new one does. */
    boolean hasLightRack() {
        double mean = rows.stream().mapToInt(row -> row.after.replicas).average().orElse(0);
        return rows.stream().filter(row -> inventory.isOpen(row.broker))
            .collect(Collectors.groupingBy(Row::rack, Collectors.averagingInt(row -> row.after.replicas))).values()
            .stream().anyMatch(replicas -> replicas < mean / 2);
    }

    /** Adds the loads now and after the planned moves. */
    void addTable(Report report) {
        addTable(report, rows);
    }

    /** Adds the loads at the start and in a later reading, which also has the changes of others. */
    void addTable(Report report, Inventory later) {
        addTable(report, rows(loads(later.view(), later)));
    }

    private static void addTable(Report report, List<Row> rows) {
        report.table(List.of("BROKER", "RACK", "BYTES", "REPLICAS", "PREFERRED-LEADERS"), rows.stream()
            .map(row -> List.<Object>of(row.broker, RackNames.list(List.of(row.rack)),
                change(row, load -> Report.scaledSize(load.bytes)), change(row, Load::replicas),
                change(row, Load::leaders))).toList());
    }

    private static String change(Row row, Function<Load, Object> value) {
        Object from = value.apply(row.before);
        return from + (from.equals(value.apply(row.after)) ? "" : " -> " + value.apply(row.after));
    }

    void addTo(Map<String, Object> document) {
        document.put("copies", moves.stream().mapToLong(Move::copies).sum());
        document.put("bytes", bytes());
        document.put("bytesBetweenRacks", bytesBetweenRacks(inventory.relays()));
        document.put("bytesBetweenRacksWithRelay", bytesBetweenRacks(inventory.relays().enabled()));
        document.put("maxRackFailuresBefore", Summary.ofFailures(before.worst.availability(), before.worst.data()));
        document.put("maxRackFailures", Summary.ofFailures(after.worst.availability(), after.worst.data()));
        document.put("loads", rows);
        document.put("moves", moves);
    }
}
