// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Voter;
import io.rackspan.tools.racks.RacksCommand;

import net.sourceforge.argparse4j.inf.Namespace;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RackNamesTest {

    private static final List<String> ODD = List.of("eu,west", "eu, west", "dc=1,2=x", "rack:a", "broker:1", "1",
        "-east", "--", "it's \"$HOME\" *", "/dc/row 1", "a\\b", ",", "z\u00fcrich");

    private static ClusterView cluster(String... racks) {
        SortedMap<Integer, Broker> brokers = new TreeMap<>();
        for (String rack : racks) {
            brokers.put(brokers.size() + 1, new Broker(brokers.size() + 1, rack, false));
        }
        return new ClusterView((short) 1, true, brokers, Map.of(), new TreeMap<>(),
            List.of(new Voter(101, null, true), new Voter(102, null, true)));
    }

    private static Set<String> lost(ClusterView view, String... values) throws UsageException {
        return RackNames.loss(view, List.of(values), false).racks();
    }

    private static List<String> controllers(ClusterView view, String... values) throws UsageException {
        return RackNames.withControllerRacks(view, List.of(values)).voters().stream().map(Voter::rack).toList();
    }

    @Test
    void everyNameWorksInEveryOption() throws Exception {
        for (String rack : ODD) {
            ClusterView view = cluster("a", rack);
            assertEquals(Set.of(rack), lost(view, "rack:" + rack));
            assertEquals(Set.of("a", rack), lost(view, "a,rack:" + rack));
            assertEquals(List.of(rack, "a"), controllers(view, "101=" + rack, "102=a"));
            Namespace options = RacksCommand.parser().parseArgs(Shell.arguments(
                new String[] {"ok-to-stop", "--rack", rack}));
            assertEquals(rack, RackNames.rack(view, options.getString("rack")));
        }
    }

    @Test
    void listsAreSplitAccordingToTheKnownRacks() throws Exception {
        ClusterView view = cluster("eu,west", "us,east", "c");
        assertEquals(Set.of("eu,west", "us,east", "c"), lost(view, "eu,west,c, us,east"));
        assertEquals(List.of("eu,west", "third,site"), controllers(view, "101=eu,west,102=third,site"));
    }

    @Test
    void ambiguousListIsRejected() throws Exception {
        ClusterView view = cluster("a", "b", "a,b");
        assertTrue(assertThrows(UsageException.class, () -> lost(view, "a,b")).getMessage().contains("ambiguous"));
        assertEquals(Set.of("a,b"), lost(view, "rack:a,b"));
        assertEquals(Set.of("a", "b"), lost(view, "a", "b"));
    }

    @Test
    void nameThatTheBrokerReadAsLatin1IsFound() throws Exception {
        assertEquals(Set.of("z\u00c3\u00bcrich"), lost(cluster("z\u00c3\u00bcrich"), "z\u00fcrich"));
    }

    @Test
    void rackWithOnlyAControllerCanBeLost() throws Exception {
        assertEquals(Set.of("c"), lost(RackNames.withControllerRacks(cluster("a"), List.of("101=c")), "c"));
    }

    @Test
    void malformedControllerRacksAreRejected() {
        for (String value : List.of("a", "101=", "101=a,102", "101=a,102=", "7=a", "101=a,101=b")) {
            assertThrows(UsageException.class, () -> controllers(cluster("a"), value), value);
        }
    }

    @Test
    void shellReadsQuotedWordsBack() throws Exception {
        List<String> words = ODD.stream().filter(word -> word.chars().allMatch(c -> c < 128)).toList();
        Process shell = new ProcessBuilder("sh", "-c", "printf '%s\\n' " + Shell.join(words)).start();
        assertEquals(words, new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines().toList());
    }
}
