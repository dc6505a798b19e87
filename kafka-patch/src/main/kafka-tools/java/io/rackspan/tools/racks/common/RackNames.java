// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.prediction.Loss;
import io.rackspan.protocol.Racks;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Parses the rack names in options. A broker.rack can be any string, with commas, colons and equals signs, so lists
 * are split according to the racks that the cluster has.
 */
public final class RackNames {

    private static final String RACK = "rack:";
    private static final String BROKER = "broker:";
    private static final Pattern CONTROLLER = Pattern.compile("\\s*(\\d{1,9})\\s*=(.*)", Pattern.DOTALL);

    /** A rack, or else a broker. */
    private record Item(String rack, Integer broker) { }

    private RackNames() {
    }

    /** The rack that the value of an option such as --rack names. The empty name is that of brokers without a rack. */
    public static String rack(ClusterView view, String name) throws UsageException {
        String rack = find(view, name);
        if (rack == null && name.startsWith(RACK)) {
            rack = find(view, name.substring(RACK.length()));
        }
        if (rack == null) {
            throw new UsageException("Rack '" + name + "' does not exist. Racks: " + list(known(view)) + ".");
        }
        return rack;
    }

    /** The loss of the racks and brokers in these comma-separated lists. "rack:" or "broker:" can precede a name. */
    public static Loss loss(ClusterView view, Collection<String> values, boolean unclean) throws UsageException {
        SortedSet<String> racks = new TreeSet<>();
        SortedSet<Integer> brokers = new TreeSet<>();
        for (String value : values) {
            for (Item item : items(view, value)) {
                if (item.rack == null) {
                    brokers.add(item.broker);
                } else {
                    racks.add(item.rack);
                }
            }
        }
        brokers.addAll(view.brokersIn(racks));
        return new Loss(racks, brokers, unclean);
    }

    /** The loss of these brokers, which must be registered. */
    public static Loss brokers(ClusterView view, Collection<Integer> brokers) throws UsageException {
        for (int broker : brokers) {
            if (!view.brokers().containsKey(broker)) {
                throw new UsageException("Broker " + broker + " is not registered. Brokers: "
                    + view.brokers().keySet() + ".");
            }
        }
        return Loss.ofBrokers(brokers);
    }

    /** Rack names for a message. Names that could be misread in a sentence are quoted. */
    public static String list(Collection<String> racks) {
        return racks.stream().map(rack -> rack.equals(Racks.UNNAMED) ? "(no broker.rack)"
            : rack.matches("[\\p{L}\\p{N}_./:=-]+") ? rack : "'" + rack + "'").collect(Collectors.joining(", "));
    }

    /** Adds the racks of controllers, given as lists of ID=RACK. */
    public static ClusterView withControllerRacks(ClusterView view, Collection<String> values) throws UsageException {
        Map<Integer, String> racks = new HashMap<>();
        for (String value : values) {
            Matcher whole = CONTROLLER.matcher(value);
            boolean isOne = whole.matches() && find(view, whole.group(2)) != null;
            for (String item : isOne ? new String[] {value} : value.split(",(?=\\s*\\d+\\s*=|$)")) {
                addController(view, item, racks);
            }
        }
        List<Integer> ids = view.voters().stream().map(Voter::id).toList();
        List<Integer> unknown = racks.keySet().stream().filter(id -> !ids.contains(id)).sorted().toList();
        if (!unknown.isEmpty()) {
            throw new UsageException("--controller-racks: " + unknown + " are not in the controller quorum. Voters: "
                + ids + ".");
        }
        List<Voter> voters = view.voters().stream()
            .map(voter -> new Voter(voter.id(), racks.getOrDefault(voter.id(), voter.rack()), voter.alive())).toList();
        return new ClusterView(view.level(), view.elr(), view.brokers(), view.defaults(), view.topics(), voters);
    }

    private static void addController(ClusterView view, String item, Map<Integer, String> racks)
            throws UsageException {
        Matcher match = CONTROLLER.matcher(item);
        String name = match.matches() ? match.group(2).trim() : "";
        String rack = find(view, name);
        // A controller can be in a rack without brokers, but "101=a,102" is an unfinished list.
        if (name.isEmpty() || rack == null && name.matches(".*,\\s*\\d+\\s*(,.*)?")) {
            throw new UsageException("--controller-racks: '" + item + "' is not ID=RACK.");
        }
        String given = rack == null ? name : rack;
        String earlier = racks.put(Integer.valueOf(match.group(1)), given);
        if (earlier != null && !earlier.equals(given)) {
            throw new UsageException("--controller-racks: controller " + match.group(1) + " is given two racks: "
                + list(List.of(earlier, given)) + ".");
        }
    }

    private static List<Item> items(ClusterView view, String value) throws UsageException {
        String single = value.startsWith(RACK) ? find(view, value.substring(RACK.length())) : null;
        if (single != null) {
            return List.of(new Item(single, null));
        }
        List<String> parts = List.of(value.split(",", -1));
        List<List<Item>> readings = readings(view, parts);
        if (readings.size() > 1) {
            throw new UsageException("'" + value + "' is ambiguous, because a rack name contains a comma. Repeat the "
                + "option for each rack, and write rack: before its name.");
        }
        if (readings.isEmpty()) {
            String unknown = value;
            for (int i = parts.size() - 1; i >= 0; i--) {
                unknown = item(view, parts.get(i).trim()) == null ? parts.get(i).trim() : unknown;
            }
            throw new UsageException("'" + unknown + "' is neither a rack nor a registered broker. Racks: "
                + list(known(view)) + "; brokers: " + view.brokers().keySet() + ".");
        }
        return readings.get(0);
    }

    /** The ways to join the parts of a list into known names. Two of them are enough to show an ambiguity. */
    private static List<List<Item>> readings(ClusterView view, List<String> parts) throws UsageException {
        if (parts.isEmpty()) {
            return List.of(List.of());
        }
        List<List<Item>> found = new ArrayList<>();
        for (int end = 1; end <= parts.size() && found.size() < 2; end++) {
            Item first = item(view, String.join(",", parts.subList(0, end)).trim());
            if (first != null) {
                for (List<Item> rest : readings(view, parts.subList(end, parts.size()))) {
                    List<Item> reading = new ArrayList<>(rest);
                    reading.add(first);
                    found.add(reading);
                }
            }
        }
        return found;
    }

    /** The rack or broker with this name; null if there is none. */
    private static Item item(ClusterView view, String name) throws UsageException {
        String prefixed = name.startsWith(RACK) ? find(view, name.substring(RACK.length())) : null;
        if (prefixed != null) {
            return new Item(prefixed, null);
        }
        String rack = name.isEmpty() ? null : find(view, name);
        String id = name.startsWith(BROKER) ? name.substring(BROKER.length()) : name;
        if (!id.matches("\\d{1,9}") || !view.brokers().containsKey(Integer.valueOf(id))) {
            return rack == null ? null : new Item(rack, null);
        }
        if (rack != null && !name.startsWith(BROKER)) {
            throw new UsageException("'" + name + "' is a rack and a broker. Write rack:" + name + " or broker:" + name
                + ".");
        }
        return new Item(null, Integer.valueOf(id));
    }

    /** The rack that a user means by this name; null if there is none. */
    private static String find(ClusterView view, String name) {
        SortedSet<String> racks = known(view);
        // Brokers read server.properties as ISO 8859-1, even if it was saved as UTF-8.
        String misread = new String(name.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return List.of(name, name.trim(), misread.trim()).stream().filter(racks::contains).findFirst().orElse(null);
    }

    private static SortedSet<String> known(ClusterView view) {
        SortedSet<String> racks = new TreeSet<>(view.racks());
        view.voters().stream().map(Voter::rack).filter(Objects::nonNull).forEach(racks::add);
        return racks;
    }
}
