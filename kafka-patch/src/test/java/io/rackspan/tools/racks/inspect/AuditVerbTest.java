// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import io.rackspan.common.Degrade;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.ClusterView.Broker;
import io.rackspan.prediction.ClusterView.Partition;
import io.rackspan.prediction.ClusterView.Topic;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.ReassignmentFile;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.common.Views;
import io.rackspan.tools.racks.inspect.AuditVerb.Request;
import io.rackspan.tools.racks.inspect.AuditVerb.Scope;
import io.rackspan.tools.racks.move.Inventory;
import io.rackspan.tools.racks.move.Inventory.Storage;
import io.rackspan.tools.racks.move.SimilarRacks;

import org.apache.kafka.common.TopicPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class AuditVerbTest {

    private static final Map<String, String> TWO_RACKS = Map.of(Views.MIN_RACKS, "2", Views.MIN_REPLICAS, "2");
    private static final int ALL = Integer.MAX_VALUE;

    @TempDir
    Path folder;

    private static Topic topic(String name, Integer... replicas) {
        return Views.topic(name, TWO_RACKS, Views.partition(List.of(replicas)));
    }

    private static CapturedOutput audit(ClusterView view, boolean json, boolean distinctRacks) throws Exception {
        Request request = new Request(2, distinctRacks, null, new Scope(view.topics().keySet(), 1, ALL));
        return CapturedOutput.of(json, output -> AuditVerb.run(Inventory.of(view), request, output));
    }

    private CapturedOutput repair(ClusterView view, int replicationFactor, int limit, TopicPartition... reassigning)
            throws Exception {
        Map<TopicPartition, List<Integer>> running = new HashMap<>();
        List.of(reassigning).forEach(id -> running.put(id, List.of(1, 2)));
        return repair(new Inventory(view, running, Set.of(), Map.of()), replicationFactor, limit);
    }

    private CapturedOutput repair(Inventory inventory, int replicationFactor, int limit) throws Exception {
        Scope scope = new Scope(inventory.view().topics().keySet(), replicationFactor, limit);
        Request request = new Request(2, false, file(), scope);
        return CapturedOutput.of(false, output -> AuditVerb.run(inventory, request, output));
    }

    @Test
    void aCordonedBrokerGetsNoReplica() throws Exception {
        Map<Integer, Storage> cordoned = Map.of(3, new Storage(Inventory.State.CORDONED, Map.of(), 0));
        ClusterView view = Views.of("aabb", topic("t", 1, 2), topic("u", 1, 2));
        repair(new Inventory(view, Map.of(), Set.of(), cordoned), 1, ALL);
        assertEquals("{t-0=[1, 4], u-0=[1, 4]}", written());
        repair(new Inventory(Views.of("aab", topic("t", 1, 2)), Map.of(), Set.of(), cordoned), 1, ALL)
            .assertContains("was not written", "when more brokers take replicas: t-0", "is cordoned: broker 3");
    }

    @Test
    void auditAndStatusNameInternalTopicsThatRequireFewerRacks() throws Exception {
        Topic weak = Views.topic("__transaction_state", Map.of(Views.MIN_RACKS, "1"),
            Views.partition(List.of(1, 2, 3)));
        ClusterView view = Views.of("abc", topic("orders", 1, 2, 3), topic("__consumer_offsets", 1, 2, 3), weak);
        CapturedOutput status = CapturedOutput.of(false, out -> StatusVerb.run(view, view.topics().values(), out));
        for (CapturedOutput output : List.of(audit(view, false, false), status)) {
            output.assertContains(weak.name(), "min.insync.racks=2");
            output.assertOmits("__consumer_offsets");
        }
        assertEquals(weak.name(), audit(view, true, false).json().at("/weakInternalTopics/0").asText());
        audit(Views.of("abc", weak), false, false).assertOmits(weak.name());
    }

    private Path file() {
        return folder.resolve("repair.json");
    }

    private String written() throws UsageException {
        return ReassignmentFile.read("--repair", file()).assignments().toString();
    }

    private static List<List<String>> similar(String... racks) {
        return SimilarRacks.in(List.of(racks)).stream().map(SimilarRacks.Similar::racks).toList();
    }

    @Test
    void recommendedLayoutsHaveNoFindings() throws Exception {
        for (ClusterView view : List.of(Views.of("aabb", topic("t", 1, 3, 2, 4)), Views.of("ab", topic("t", 1, 2)),
                Views.of("abc", topic("t", 1, 2, 3)), Views.of("aabbc", topic("t", 1, 2, 3, 4, 5)))) {
            CapturedOutput result = audit(view, false, false);
            assertEquals("Placement is OK: no findings in 1 topic.", result.firstLine());
            assertEquals(0, result.exitCode());
        }
    }

    @Test
    void twoSitesAreReportedIfOneBrokerCanStopWrites() throws Exception {
        ClusterView view = Views.of("aaabbb", topic("t", 1, 2, 3, 4));
        audit(view, false, false).assertContains("MEDIUM, acks=all is rejected if a single broker in rack b fails");
        assertEquals(0, repair(view, 1, ALL).exitCode());
        assertEquals("{t-0=[1, 5, 3, 4]}", written());
    }

    @Test
    void aDegradeDoesNotChangeTheFindings() throws Exception {
        Degrade degrade = new Degrade(1, "2", Instant.EPOCH, Instant.EPOCH.plusSeconds(60), "User:admin", "outage");
        Map<String, String> own = Map.of(Views.MIN_RACKS, "1", Views.MIN_REPLICAS, "2", Degrade.NAME, "" + degrade);
        ClusterView view = Views.of("aaBB", Views.topic("t", own, Views.partition(List.of(1, 2, 3, 4), 1, 2)));
        assertEquals(0, audit(view, false, false).exitCode());
    }

    @Test
    void theWorstFindingComesFirstAndTheReportStaysShort() throws Exception {
        List<Topic> topics = new ArrayList<>(List.of(topic("worst", 1, 2)));
        IntStream.range(0, 199).forEach(i -> topics.add(Views.topic("t" + i,
            Map.of(Views.MIN_REPLICAS, "2"), Views.partition(List.of(1 + i % 12, 1 + (i + 2) % 12)))));
        ClusterView view = Views.of("aabcdefghijk", topics.toArray(Topic[]::new));
        CapturedOutput result = audit(view, false, false);
        assertEquals("Placement problems in 200 of 200 topics: 1 critical, 199 medium.", result.firstLine());
        assertTrue(result.text().lines().toList().get(2).startsWith("1 topic: CRITICAL"), result.text());
        assertTrue(result.text().lines().count() <= Report.MAX_LINES, result.text());
        assertTrue(repair(view, 1, ALL).text().lines().count() <= Report.MAX_LINES);
        assertEquals("CRITICAL", audit(view, true, false).json().at("/findings/0/severity").asText());
    }

    @Test
    void namesThatLookLikeOneSiteAreFound() {
        assertEquals(List.of(List.of("dc1", "DC1", "dc-01")), similar("dc1", "DC1", "dc-01", "dc2"));
        assertEquals(List.of(List.of("/dc1/r1", "/dc1/r2")), similar("/dc1/r1", "/dc1/r2", "/dc2/r1"));
        assertEquals(List.of(List.of("")), similar("", "a", "b"));
        assertEquals(List.of(),
            similar("us-east-1a", "us-east-1b", "europe-west1-b", "europe-west1-c", "1-11", "11-1"));
        assertEquals(List.of(), similar("/dc1/r1", "/dc1/r2", "/dc1/r3"));
        assertEquals(List.of(), similar("/dc1/r1", "/dc2/r1", "*", "#"));
    }

    @Test
    void similarNamesFailTheAuditUntilTheyAreConfirmed() throws Exception {
        ClusterView view = Views.of("abc", topic("t", 1, 2, 3));
        view.brokers().put(2, new Broker(2, "A", false));
        CapturedOutput result = audit(view, false, false);
        assertEquals(1, result.exitCode());
        result.assertContains("'A', 'a' differ only in case", "--distinct-racks");
        assertEquals(0, audit(view, false, true).exitCode());
    }

    @Test
    void thePartitionThatRejectsWritesIsRepairedFirst() throws Exception {
        ClusterView view = Views.of("aabc", topic("fragile", 1, 2, 3), topic("rejecting", 1, 2));
        repair(view, 1, 1).assertContains("beyond --max-partitions: fragile-0", "--replication-factor 3");
        assertEquals("{rejecting-0=[1, 4]}", written());
    }

    @Test
    void theFileNamesNoBrokerThatIsDown() throws Exception {
        CapturedOutput result = repair(Views.of("aaBc", topic("rejecting", 1, 2), topic("uneven", 1, 2, 3)), 1, ALL);
        assertEquals("{rejecting-0=[1, 4]}", written());
        result.assertContains("Repair again when brokers [3] are back: uneven-0.");
    }

    @Test
    void theFileHasNoPlacementThatStrictPlacementRejects() throws Exception {
        for (boolean strict : List.of(true, false)) {
            Map<String, String> own = Map.of(Views.MIN_RACKS, "3", "min.insync.racks.strict.placement", "" + strict);
            repair(Views.of("aaabC", Views.topic("t", own, Views.partition(List.of(1, 2, 3)))), 1, ALL)
                .assertContains("when brokers [5] are back: t-0");
            assertEquals(!strict, Files.exists(file()));
        }
    }

    @Test
    void replicasAreAddedAcrossRacks() throws Exception {
        assertEquals(0, repair(Views.of("aabbcc", topic("t", 1)), 3, ALL).exitCode());
        assertEquals("{t-0=[1, 3, 5]}", written());
        assertEquals(0, repair(Views.of("aaabbb", topic("t", 1, 2, 4)), 4, ALL).exitCode());
        assertEquals("{t-0=[1, 2, 4, 5]}", written());
        assertThrows(UsageException.class, () -> repair(Views.of("ab", topic("t", 1)), 3, ALL));
    }

    @Test
    void anOutageDoesNotPullReplicasIntoTheRemainingSite() throws Exception {
        assertEquals(1, repair(Views.of("aaaaBB", topic("t", 1, 2, 5)), 4, ALL).exitCode());
        assertFalse(Files.exists(file()));
    }

    @Test
    void partitionsWithoutALeaderOrWithAReassignmentAreLeftAlone() throws Exception {
        Topic leaderless = Views.topic("leaderless", TWO_RACKS,
            new Partition(0, -1, List.of(1, 2), List.of(), List.of(), List.of()));
        ClusterView view = Views.of("aabc", leaderless, topic("shrinking", 1, 2, 3), topic("t", 1, 2));
        repair(view, 1, ALL, new TopicPartition("shrinking", 0))
            .assertContains("have a leader: leaderless-0", "have finished: shrinking-0", " --additional");
        assertEquals("{t-0=[1, 3]}", written());
    }

    @Test
    void onlyAnEmptyFileOrAnEarlierPlanIsReplaced() throws Exception {
        ClusterView view = Views.of("aab", topic("t", 1, 2));
        for (String own : List.of("security.protocol=SSL\n", "{\"version\":1,\"partitions\":[]}")) {
            Files.writeString(file(), own);
            assertThrows(UsageException.class, () -> repair(view, 1, ALL));
            assertEquals(own, Files.readString(file()));
        }
        Files.writeString(file(), "");
        repair(Views.of("aab", topic("earlier", 1, 2)), 1, ALL);
        repair(view, 1, ALL);
        assertEquals("{t-0=[1, 3]}", written());
    }

    @Test
    void anUnwritableFileIsAUsageError() {
        folder = folder.resolve("missing");
        String message = assertThrows(UsageException.class, () -> repair(Views.of("aab", topic("t", 1, 2)), 1, ALL))
            .getMessage();
        assertTrue(message.contains("its directory does not exist"), message);
    }
}
