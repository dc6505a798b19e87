// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.protocol.Racks;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds values of broker.rack that probably mean the same site. Brokers compare the values exactly, so two names
 * for one site satisfy min.insync.racks=2 on their own.
 */
public final class SimilarRacks {

    /** Racks that may be one site, and the reason. */
    public record Similar(List<String> racks, String text) { }

    private static final Pattern LEVEL_SEPARATOR = Pattern.compile("[/:.|\\\\]");
    private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{M}\\p{So}]+|\\p{N}+");

    private SimilarRacks() {
    }

    public static List<Similar> in(Collection<String> racks) {
        List<String> named = racks.stream().filter(Racks::isNamed).toList();
        List<Similar> found = mislabelled(racks);
        Collection<List<String>> sites = groups(named, sites(named)::get);
        // If all names share their upper levels, the last level is the intended fault domain.
        for (List<String> group : sites.size() > 1 ? sites : List.<List<String>>of()) {
            if (groups(group, SimilarRacks::spelling).size() > 1) {
                found.add(new Similar(group, quoted(group) + " differ only in the last level"));
            }
        }
        return found;
    }

    /** The racks that look like the result of a misspelt or forgotten broker.rack. */
    static List<Similar> mislabelled(Collection<String> racks) {
        List<String> named = racks.stream().filter(Racks::isNamed).toList();
        List<Similar> found = new ArrayList<>();
        for (List<String> group : groups(named, SimilarRacks::spelling)) {
            if (group.size() > 1) {
                found.add(new Similar(group, quoted(group) + " differ only in case, spacing or punctuation"));
            }
        }
        if (!named.isEmpty() && named.size() < racks.size()) {
            found.add(new Similar(List.of(Racks.UNNAMED), "brokers without broker.rack count as a rack of their own"));
        }
        return found;
    }

    /** A key for each rack that is equal for racks that look like one site: the name without its last level. */
    static Map<String, String> sites(Collection<String> racks) {
        Map<String, String> found = new HashMap<>();
        for (String rack : racks) {
            List<String> levels = Arrays.stream(LEVEL_SEPARATOR.split(rack)).filter(level -> !level.isBlank()).toList();
            String site = levels.size() < 2 ? rack : String.join("/", levels.subList(0, levels.size() - 1));
            found.put(rack, spelling(site));
        }
        return found;
    }

    /** The words and numbers of a name, without case, punctuation and leading zeros. */
    private static String spelling(String name) {
        String words = WORD.matcher(Normalizer.normalize(name, Normalizer.Form.NFKC).toLowerCase(Locale.ROOT))
            .results().map(MatchResult::group)
            .map(word -> word.replaceFirst("^0+(?=.)", "")).collect(Collectors.joining(" "));
        // Only numbers need a separator: "us-east" equals "useast", but "1-11" differs from "11-1".
        return words.isEmpty() ? name : words.replaceAll("(?<!\\d) | (?!\\d)", "");
    }

    private static Collection<List<String>> groups(List<String> racks, Function<String, String> key) {
        return racks.stream().collect(Collectors.groupingBy(key, TreeMap::new, Collectors.toList())).values();
    }

    private static String quoted(List<String> racks) {
        return racks.stream().map(rack -> "'" + rack + "'").collect(Collectors.joining(", "));
    }
}
