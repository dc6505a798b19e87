// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.tools.racks.RacksCommand;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.move.Mover.Outcome;

import com.fasterxml.jackson.databind.JsonNode;
import net.sourceforge.argparse4j.inf.ArgumentParserException;
import net.sourceforge.argparse4j.inf.Namespace;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RebalanceVerbTest {

    private static Namespace options(String words) throws ArgumentParserException {
        return RacksCommand.parser().parseArgs(("rebalance " + words).trim().split(" "));
    }

    static CapturedOutput dryRun(Inventory inventory, boolean json, String words) throws Exception {
        Namespace options = options("--dry-run " + words);
        Goal goal = RebalanceVerb.goal(inventory.view(), options, topic -> true);
        Plan plan = RebalanceVerb.plan(inventory, goal, options);
        return CapturedOutput.of(json, output -> new RebalanceReport(options, goal, plan,
            Outcome.planned(inventory, plan), new Preview(inventory, plan.all(), goal.topics()),
            output).print());
    }

    @ParameterizedTest
    @CsvSource({"'', --throttle BYTES is required", "--dry-run --plan-file f, exclude each other",
        "--dry-run --partial, --partial needs --empty", "--dry-run --with a, --with needs --empty",
        "--dry-run --empty 1 --tolerance 0, --tolerance has no effect", "--dry-run --tolerance 101, between 0 and 100",
        "--throttle 0, at least 1 byte", "--throttle 1 --batch 0, --batch must be", "--dry-run --empty 9, is neither",
        "--dry-run --empty b --with b, no broker that stays", "--throttle 1 --finish --empty 1, no effect with"})
    void badOptionsAreRejected(String words, String expected) {
        String message = assertThrows(UsageException.class, () -> {
            Pace.of(options(words));
            RebalanceVerb.check(options(words));
            RebalanceVerb.goal(Views.of("ab"), options(words), topic -> true);
        }).getMessage();
        assertTrue(message.contains(expected), message);
    }

    @Test
    void thePreviewShowsBytesTimeAndOutages() throws Exception {
        Inventory inventory = Clusters.sized(Views.of("aabc", Clusters.topic("t", 4, 1, 2, 3)));
        dryRun(inventory, false, "--throttle 1000").assertContains("Dry run: would move 4 partitions.",
            "copies 4 replicas with 4.0 MB, of which 4.0 MB cross between racks. It takes at least 67 min.",
            "1 without stopping a partition (now 0)", "0 B -> 4.0 MB");
        JsonNode document = dryRun(inventory, true, "").json();
        Map.of("/bytes", 4_000_000, "/maxRackFailuresBefore/withoutLosingAvailability", 0,
            "/maxRackFailures/withoutLosingAvailability", 1, "/loads/3/after/replicas", 4)
            .forEach((path, value) -> assertEquals(value, document.at(path).asInt(-2), path));
    }

    @Test
    void aNewRackIsPointedOut() throws Exception {
        dryRun(Clusters.sized(Views.of("abcd", Clusters.topic("t", 4, 1, 2, 3))), false, "")
            .assertContains("Nothing has to move.", "--across-racks");
    }

    @Test
    void anImpossibleRequestIsOneErrorThatNamesTheWaysOut() throws Exception {
        Inventory inventory = Clusters.limit(Clusters.sized(Views.of("aabcc", Clusters.topic("wide", 2, 1, 3, 4),
            Clusters.topic("narrow", 1, 1, 4))), 5, Inventory.State.CORDONED, 0);
        assertEquals("Nothing was moved, because broker 4 cannot be emptied. wide-0 cannot move: it would be in 2 "
            + "racks instead of 3. In all, 2 partitions cannot move (wide). No replica moves to a broker that is "
            + "cordoned: broker 5. Add brokers, or move only the other partitions with --partial. --allow-weaker "
            + "accepts that these partitions survive fewer outages.",
            assertThrows(UsageException.class, () -> dryRun(inventory, false, "--empty 4")).getMessage());
        CapturedOutput partial = dryRun(inventory, false, "--empty 4 --partial");
        assertEquals("Dry run: would move 1 partition; 2 cannot move.", partial.firstLine());
        assertEquals(1, partial.exitCode());
        CapturedOutput weaker = dryRun(inventory, false, "--empty 4 --allow-weaker");
        weaker.assertContains("The loss of one rack can then stop 3 partitions (now 1).");
        assertEquals(0, weaker.exitCode());
    }

    /** The new broker 5 of a two-site cluster looks like a third site, which every partition would get a replica in. */
    @ParameterizedTest
    @CsvSource({"'', without broker.rack", "B, differ only in case"})
    void nothingMovesToARackThatLooksLikeAMistake(String rack, String expected) throws Exception {
        ClusterView view = Views.of("aabbb", Clusters.topic("t", 4, 1, 3, 2, 4));
        view.brokers().put(5, new Broker(5, rack, false));
        Inventory inventory = Clusters.sized(view);
        for (String words : List.of("", "--empty 4")) {
            String message = assertThrows(UsageException.class, () -> dryRun(inventory, false, words)).getMessage();
            assertTrue(message.contains(expected) && message.contains("broker 5"), message);
        }
        dryRun(inventory, false, "--distinct-racks").assertContains("would move 4 partitions");
        dryRun(Clusters.after(inventory, List.of(new Move("t", 0, List.of(1, 3, 2, 4), List.of(1, 3, 2, 5)))), false,
            "--empty 5 --allow-weaker").assertContains("would move 1 partition");
    }

    /** Broker 3 replaces broker 2 in rack b. */
    @ParameterizedTest
    @CsvSource({"1, 2, 4000000", "2, 1, 0"})
    void newReplicasCopyFromTheRackOfTheirLeader(int leader, int follower, long expected) throws Exception {
        Inventory inventory = Clusters.sized(Views.of("abb", Clusters.topic("t", 4, leader, follower)));
        assertEquals(expected, dryRun(inventory, true, "--empty 2").json().get("bytesBetweenRacks").asLong());
    }
}
