// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.recover;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.EligibleLeadersNotAvailableException;
import org.apache.kafka.common.errors.TimeoutException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import io.rackspan.protocol.RecoveryStatus;
import io.rackspan.protocol.RecoveryStatus.Disk;
import io.rackspan.protocol.RecoveryStatus.Replica;
import io.rackspan.tools.racks.RacksCommand;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Report;
import io.rackspan.tools.racks.common.UsageException;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

import static io.rackspan.tools.racks.recover.RecoveryStates.absent;
import static io.rackspan.tools.racks.recover.RecoveryStates.newDisk;
import static io.rackspan.tools.racks.recover.RecoveryStates.running;
import static io.rackspan.tools.racks.recover.RecoveryStates.status;
import static io.rackspan.tools.racks.recover.RecoveryStates.stopped;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RecoverVerbTest {

    private static final String ELECT = "--elect --accept-data-loss";
    private static final RecoveryStatus LAGGING =
        status(3, List.of(2), newDisk(1), absent(2), running(3, Disk.INTACT, 4, 466));
    private static final RecoveryStatus ONLY_NEW_DISK = status(1, List.of(2), newDisk(1), absent(2));

    private final FakeCluster cluster = new FakeCluster();

    /** Elects the candidate of a partition, unless the test has chosen another result. */
    private static final class FakeCluster implements RecoveryClient {

        private final List<LeaderlessPartition> partitions = new ArrayList<>();
        private final Map<TopicPartition, Integer> leaders = new HashMap<>(Map.of(new TopicPartition("led", 0), 1));
        private final Map<TopicPartition, Integer> winners = new HashMap<>();
        private final Map<TopicPartition, Throwable> errors = new HashMap<>();
        private final List<TopicPartition> requested = new ArrayList<>();
        private String warning;
        private boolean unreadableAfterElection;

        TopicPartition add(String topic, int index, RecoveryStatus status) {
            TopicPartition id = new TopicPartition(topic, index);
            partitions.add(new LeaderlessPartition(id, status.replicas().stream().map(Replica::id).toList(),
                status.replicas().stream().filter(Replica::isAlive).map(Replica::id).toList(), List.of(), status));
            return id;
        }

        @Override
        public Snapshot read() throws ExecutionException {
            if (unreadableAfterElection && !requested.isEmpty()) {
                throw new ExecutionException(new TimeoutException("no broker answers"));
            }
            return new Snapshot(Map.copyOf(leaders),
                partitions.stream().filter(partition -> !leaders.containsKey(partition.id())).toList(), warning);
        }

        @Override
        public Map<TopicPartition, Throwable> elect(Collection<TopicPartition> ids) {
            requested.addAll(ids);
            partitions.stream().filter(p -> ids.contains(p.id()) && !errors.containsKey(p.id()))
                .forEach(p -> leaders.put(p.id(), winners.getOrDefault(p.id(), p.candidate())));
            return errors;
        }
    }

    private CapturedOutput recover(String flags) throws Exception {
        String[] words = ("--bootstrap-server kafka:9092 recover " + flags).trim().split(" ");
        RecoverOptions options = RecoverOptions.of(RacksCommand.parser().parseArgs(words));
        return CapturedOutput.of(flags.contains("-o json"), new RecoverVerb(cluster, options)::run);
    }

    @Test
    void healthyClusterExitsWithZero() throws Exception {
        assertEquals(new CapturedOutput(0, "Every partition has a leader (1 checked).\n"), recover(""));
        assertEquals(0, recover(ELECT).exitCode());
        assertEquals(List.of(), cluster.requested);
    }

    @Test
    void conflictingLogsAreExplainedAndElectedOnlyOnRequest() throws Exception {
        TopicPartition id = cluster.add("orders", 0, new RecoveryStatus(
            List.of(running(1, Disk.UNCLEAN, 0, 55), running(2, Disk.UNCLEAN, 1, 900), stopped(3, 40)), 1, List.of(),
            List.of(), List.of(new RecoveryStatus.Conflict(2, 50))));
        assertEquals(new CapturedOutput(1, """
            1 of 2 partition(s) have no leader.

            orders-0
              Cause: The logs have different records at the same offsets, and either may be the acknowledged ones. \
            A disk that went back to a snapshot or a backup can cause this.
              Waiting for: an operator to choose a log.
              Election: --elect would choose broker 1. Acknowledged records that it lacks would be lost.
              Conflict: From offset 50, electing broker 1 discards the records of broker 2, and electing broker 2 \
            discards those of broker 1.
              PARTITION  BROKER  RUNNING  DISK     LAST-EPOCH  LOG-END
              orders-0   1       yes      unclean  0           55
              orders-0   2       yes      unclean  1           900
              orders-0   3       no       unclean  4           40

            Next:
              Where logs conflict, copy them, and keep one whose disk was not restored. Only a running broker is \
            elected, so stop the others if the preview names a wrong one.
              If you cannot wait, preview an election that may lose acknowledged records:
                kafka-racks.sh --bootstrap-server kafka:9092 recover --elect --dry-run
            """), recover(""));
        assertEquals(1, recover("--elect").exitCode());
        assertEquals(List.of(), cluster.requested);
        assertEquals(0, recover(ELECT).exitCode());
        assertEquals(List.of(id), cluster.requested);
    }

    @Test
    void listsVerdictThenCauseThenNextCommand() throws Exception {
        cluster.add("orders", 0, LAGGING);
        assertEquals(new CapturedOutput(1, """
            1 of 2 partition(s) have no leader.

            orders-0
              Cause: No running replica is known to have every acknowledged record.
              Waiting for: broker 2. It is enough if broker 2 returns without having lost data.
              Election: --elect would choose broker 3, the longest log of a running replica. \
            Acknowledged records that exist only on broker 2 would be lost.
              PARTITION  BROKER  RUNNING  DISK    LAST-EPOCH  LOG-END
              orders-0   1       yes      new     -           0
              orders-0   2       no       absent  -           -
              orders-0   3       yes      intact  4           466

            Next:
              Start broker 2 with the existing data. The controller then elects leaders by itself.
              If you cannot wait, preview an election that may lose acknowledged records:
                kafka-racks.sh --bootstrap-server kafka:9092 recover --topic orders --elect --dry-run
            """), recover("--topic orders"));
    }

    @Test
    void jsonHasEveryReplica() throws Exception {
        cluster.add("orders", 0, LAGGING);
        assertEquals(new ObjectMapper().readTree("""
            {"schemaVersion": 1, "verb": "recover", "answer": "no", "dryRun": false, "warning": null,
             "partitionsChecked": 2, "partitions": [{"topic": "orders", "partition": 0, "finding": "loss-possible",
              "replicas": [{"broker": 1, "running": true, "disk": "new", "lastEpoch": null, "logEnd": 0},
                           {"broker": 2, "running": false, "disk": "absent", "lastEpoch": null, "logEnd": null},
                           {"broker": 3, "running": true, "disk": "intact", "lastEpoch": 4, "logEnd": 466}],
              "awaited": [2], "complete": [2], "candidate": 3, "conflicts": [],
              "action": "none", "leader": null, "emptyDisk": false,
              "error": null}]}"""), recover("-o json").json());
    }

    @Test
    void equalFindingsAreGroupedUnlessVerbose() throws Exception {
        for (int index = 0; index < 2_000; index++) {
            cluster.add("t", index, status(3, List.of(2), absent(2), running(3, Disk.UNCLEAN, 4, 1_000 + index)));
        }
        CapturedOutput grouped = recover("");
        grouped.assertContains("t-6, t-7 and 1992 more", "the other 1999 partition(s)");
        assertEquals(15, grouped.text().lines().count(), grouped.text());
        recover("--verbose").assertContains("t-1999     3       yes      unclean  4           2999");
    }

    @Test
    void emptyDiskIsShownFirstAmongManyFindings() throws Exception {
        for (int index = 0; index < 15; index++) {
            cluster.add("t", index, status(1, List.of(), running(1, Disk.UNCLEAN, 4, 9), absent(2 + index)));
        }
        cluster.add("z", 0, ONLY_NEW_DISK);
        recover("").assertContains("\n\nz-0\n", "more partition(s) have other findings");
        assertTrue(recover("").text().lines().count() <= Report.MAX_LINES, recover("").text());
        recover("--verbose").assertOmits("other findings");
    }

    @Test
    void nothingIsElectedWithoutConsentOrInADryRun() throws Exception {
        cluster.add("orders", 0, LAGGING);
        for (String flags : List.of("--elect", "--dry-run", "--elect --dry-run", ELECT + " --dry-run")) {
            CapturedOutput output = recover(flags);
            assertEquals(1, output.exitCode());
            output.assertContains("othing was elected", "Would elect: broker 3", "recover " + ELECT + "\n");
        }
        recover("--elect").assertContains("Nothing was elected without --accept-data-loss.");
        assertEquals(List.of(), cluster.requested);
    }

    @Test
    void oneCommandElectsManyPartitions() throws Exception {
        List<TopicPartition> ids = List.of(cluster.add("a", 0, LAGGING), cluster.add("b", 7, LAGGING));
        CapturedOutput output = recover(ELECT);
        assertEquals(ids, cluster.requested);
        assertEquals(0, output.exitCode());
        assertEquals("Elected a leader for 2 of 2 leaderless partition(s); 0 still have no leader.",
            output.firstLine());
        output.assertContains("Elected: broker 3", "exist only on broker 2 are lost");
        output.assertContains("Next:\n  To salvage the lost records, copy the data of broker 2 before the next start");
    }

    @Test
    void emptyDiskNeedsItsOwnFlagAndIsReportedBeforeAndAfter() throws Exception {
        TopicPartition id = cluster.add("orders", 0, ONLY_NEW_DISK);
        String before = "Broker 1 has a new, EMPTY disk. Electing it discards ALL records on broker 2.";
        recover("").assertContains(before);
        recover("--dry-run").assertContains(before, "needs --allow-empty-disk");
        recover("--dry-run --allow-empty-disk").assertContains(before, ELECT + " --allow-empty-disk\n");
        assertEquals(1, recover(ELECT).exitCode());
        assertEquals(List.of(), cluster.requested);

        CapturedOutput after = recover(ELECT + " --allow-empty-disk");
        assertEquals(List.of(id), cluster.requested);
        assertEquals(0, after.exitCode());
        after.assertContains("1 partition(s) are now led by an EMPTY replica", "ALL records on broker 2 will be");
    }

    @Test
    void emptyDiskIsGuardedAgainstAStoppedReplicaThatReportedRecords() throws Exception {
        cluster.add("records", 0, status(1, List.of(), newDisk(1), stopped(2, 50)));
        TopicPartition empty = cluster.add("empty", 0, status(1, List.of(), newDisk(1), stopped(2, 0)));
        assertEquals(1, recover(ELECT).exitCode());
        assertEquals(List.of(empty), cluster.requested);
    }

    @Test
    void emptyLogOnAnIntactDiskIsGuardedToo() throws Exception {
        cluster.add("orders", 0, status(1, List.of(2), running(1, Disk.INTACT, -1, 0), absent(2)));
        recover(ELECT).assertContains("Broker 1 has an EMPTY log.", "needs --allow-empty-disk");
        assertEquals(List.of(), cluster.requested);
    }

    private static RecoveryStatus flushed(Replica... replicas) {
        return status(2, List.of(1), replicas).withFlushedCopy(true);
    }

    @Test
    void oneCommandContinuesAfterAPowerCutAlsoWhereNothingWasWritten() throws Exception {
        List<TopicPartition> ids = List.of(cluster.add("empty", 0, flushed(absent(1), newDisk(2), newDisk(3))),
            cluster.add("orders", 0,
                flushed(absent(1), running(2, Disk.UNCLEAN, 4, 9), running(3, Disk.UNCLEAN, 4, 8))));
        recover("--dry-run").assertContains("Risk: The partition is flushed in more racks than are absent.");
        CapturedOutput output = recover(ELECT);
        output.assertOmits("EMPTY");
        assertEquals(0, output.exitCode());
        assertEquals(ids, cluster.requested);
    }

    @Test
    void emptyLogsOfAFlushedPartitionAreGuardedWithoutTwoOldDisks() throws Exception {
        TopicPartition written = cluster.add("orders", 0,
            flushed(absent(1), running(2, Disk.UNCLEAN, 4, 9), running(3, Disk.UNCLEAN, 4, 8), newDisk(4)));
        cluster.add("replaced", 0, flushed(absent(1), newDisk(2), newDisk(4)));
        cluster.add("alone", 0, flushed(absent(1), newDisk(2)));
        cluster.add("reported", 0, flushed(stopped(1, 5), newDisk(2), newDisk(3)));
        cluster.add("unflushed", 0, status(2, List.of(1), absent(1), newDisk(2), newDisk(3)));
        assertEquals(1, recover(ELECT).exitCode());
        assertEquals(List.of(written), cluster.requested);
    }

    @Test
    void offlineLogDirectoryIsNotMistakenForAStoppedBroker() throws Exception {
        cluster.partitions.add(new LeaderlessPartition(new TopicPartition("orders", 0), List.of(1), List.of(1),
            List.of(1), status(-1, List.of(1), absent(1))));
        recover("").assertContains("Check broker 1 for an offline log directory");
        recover("").assertOmits("Start broker");
    }

    @Test
    void unplannedWinnerIsReported() throws Exception {
        cluster.winners.put(cluster.add("orders", 0, LAGGING), 1);
        recover(ELECT).assertContains("broker 1, not broker 3 as planned", "Broker 1 has a new, EMPTY disk");
    }

    @Test
    void electionIsReportedWhenTheResultCannotBeRead() throws Exception {
        cluster.add("orders", 0, ONLY_NEW_DISK);
        cluster.unreadableAfterElection = true;
        recover(ELECT + " --allow-empty-disk").assertContains("leader not confirmed yet", "EMPTY disk");
    }

    @Test
    void failuresAreReportedPerPartition() throws Exception {
        cluster.add("t", 0, LAGGING);
        cluster.errors.put(cluster.add("t", 1, LAGGING), new EligibleLeadersNotAvailableException("none runs"));
        cluster.errors.put(cluster.add("t", 2, LAGGING), new ElectionNotNeededException("it has a leader"));
        CapturedOutput output = recover(ELECT + " -o json");
        JsonNode partitions = output.json().get("partitions");
        assertEquals(1, output.exitCode());
        assertEquals(List.of("elected", "failed", "not-needed"), partitions.findValuesAsText("action"));
        assertEquals("none runs", partitions.get(1).get("error").asText());
    }

    @Test
    void partitionsWithoutCandidateAreSkipped() throws Exception {
        cluster.add("down", 0, status(-1, List.of(1, 2), absent(1), absent(2)));
        cluster.add("silent", 0, status(3, List.of(), running(1, Disk.ABSENT, -1, -1), absent(2), newDisk(3)));
        recover(ELECT).assertContains("No replica is running.", "have not all reported", "Start brokers 1 and 2",
            "It is enough if broker 1 or 2 returns");
        assertEquals(List.of(), cluster.requested);
    }

    @Test
    void partitionsThatDoNotCompareLogsAreLeftToKafka() throws Exception {
        cluster.partitions.add(
            new LeaderlessPartition(new TopicPartition("plain", 3), List.of(1, 2), List.of(1), List.of(2), null));
        CapturedOutput output = recover(ELECT + " --allow-empty-disk");
        assertEquals(1, output.exitCode());
        assertEquals(List.of(), cluster.requested);
        output.assertContains("shows no logs", "Kafka's own unclean election", "even one with an empty disk",
            "elect BEFORE its broker starts on a new disk", "discards the records that it lacks",
            "kafka-leader-election.sh --bootstrap-server kafka:9092 --election-type unclean --topic plain "
                + "--partition 3");
    }

    @Test
    void staleMetadataIsAWarningAndNeverAYes() throws Exception {
        cluster.warning = "Broker 3 is behind.";
        assertEquals(3, recover("").exitCode());
        cluster.add("orders", 0, LAGGING);
        recover("").assertContains("WARNING: Broker 3 is behind.", "orders-0");
        assertEquals(0, recover(ELECT).exitCode());
    }

    @Test
    void contradictoryOptionsAreRejected() {
        assertEquals("--partition needs --topic.",
            assertThrows(UsageException.class, () -> recover("--partition 0")).getMessage());
        assertThrows(UsageException.class, () -> recover("--accept-data-loss"));
        assertThrows(UsageException.class, () -> recover("--allow-empty-disk"));
    }
}
