// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.common.Uuid;

import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.LowSpace;
import io.rackspan.failover.SlowDirectory;
import io.rackspan.prediction.ClusterView;
import io.rackspan.prediction.Loss;
import io.rackspan.tools.racks.common.CapturedOutput;
import io.rackspan.tools.racks.common.Outage;
import io.rackspan.tools.racks.common.Reach;
import io.rackspan.tools.racks.common.Views;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** status names bad directories, and fails only for one that affects writes. */
final class DiskWarningsTest {

    private static CapturedOutput status(DiskWarnings disks, Integer... running) throws Exception {
        ClusterView view = Views.of("abca", Views.topic("t", Map.of(), Views.partition(List.of(1, 2, 3), 1, 2, 3)));
        return CapturedOutput.of(false, output -> {
            disks.addTo(output, view, List.of(running));
            return StatusVerb.run(view, view.topics().values(), output);
        });
    }

    private static CapturedOutput status(int stalledMs, Integer... running) throws Exception {
        List<BadDirectory> bad = List.of(new BadDirectory(1, "/disk", stalledMs));
        return status(new DiskWarnings(bad, List.of(), List.of()), running);
    }

    private static CapturedOutput low(boolean isFull, BadDirectory... bad) throws Exception {
        LowSpace space = new LowSpace(1, "/disk", Uuid.randomUuid(), 1 << 20, 2 << 20, isFull);
        return status(new DiskWarnings(List.of(bad), List.of(space), List.of()), 1, 2, 3);
    }

    /** Brokers 1, 2 and so on report these shares. Broker 4 has no partition. */
    private static CapturedOutput slow(int... percents) throws Exception {
        List<SlowDirectory> slow = IntStream.range(0, percents.length)
            .mapToObj(index -> new SlowDirectory(index + 1, "/disk", percents[index])).toList();
        return status(new DiskWarnings(List.of(), List.of(), slow), 1, 2, 3, 4);
    }

    @Test
    void hungDiskOfAnUnfencedBrokerIsAFailure() throws Exception {
        CapturedOutput output = status(BadDirectory.HUNG_MS, 1, 2, 3);
        assertEquals(1, output.exitCode());
        output.assertContains("/disk of broker 1");
        output.assertOmits("accepts writes");
    }

    @Test
    void handledFaultsAreWarningsAndShortStallsAreOmitted() throws Exception {
        for (CapturedOutput output : List.of(status(BadDirectory.HUNG_MS, 2, 3), status(BadDirectory.FAILED, 1))) {
            assertEquals(0, output.exitCode());
            output.assertContains("/disk of broker 1");
        }
        status(BadDirectory.HUNG_MS - 1, 1, 2, 3).assertOmits("/disk");
    }

    @Test
    void fullDiskIsAFailureAndAFillingOneAWarning() throws Exception {
        assertEquals(1, low(true).exitCode());
        low(true).assertContains("/disk of broker 1 is full");
        low(true).assertOmits("accepts writes");
        assertEquals(0, low(false).exitCode());
        low(false).assertContains("/disk of broker 1 is nearly full");
    }

    @Test
    void recordsAreToBeDeletedOnlyWhereThatHelps() throws Exception {
        LowSpace space = new LowSpace(1, "/disk", Uuid.randomUuid(), 1 << 20, 64 << 20, true);
        for (long stored : List.of(0L, 32L << 20, 64L << 20)) {
            CapturedOutput output =
                status(new DiskWarnings(List.of(), List.of(space), List.of(), Map.of(space, stored)), 1, 2, 3);
            output.assertContains("log.dir.reserve.bytes", "rebalance --dry-run");
            boolean helps = stored == space.reserveBytes();
            output.assertContains(helps ? "delete records" : "remove other files");
            output.assertOmits(helps ? "remove other files" : "delete records");
        }
    }

    @Test
    void directoryThatFailedForLackOfSpaceIsNotToBeReplaced() throws Exception {
        CapturedOutput output = low(true, new BadDirectory(1, "/disk", BadDirectory.FAILED));
        output.assertContains("has failed, and its disk is full");
        output.assertOmits("Replace");
    }

    @Test
    void stopDoesNotCountOnAnInSyncReplicaWithABlockedDisk() {
        ClusterView view = Views.of("abc",
            Views.topic("t", Map.of(Views.MIN_REPLICAS, "2"), Views.partition(List.of(1, 2, 3), 1, 2, 3)))
            .withBlockedDisks(List.of(3));
        assertEquals(List.of(List.of(3)), StopCheck.obstacles(view, Loss.ofBrokers(List.of(1))).stream()
            .map(StopCheck.Obstacle::waitFor).toList());
        assertEquals(List.of(), StopCheck.obstacles(view, Loss.ofBrokers(List.of(3))));
    }

    @Test
    void sitesWithBlockedDisksAreNotTakenToBeCutOff() {
        ClusterView view = Views.of("ab", Views.topic("t", Map.of(), Views.partition(List.of(1, 2), 1)),
            Views.topic("u", Map.of(), Views.partition(List.of(2, 1), 2)));
        assertTrue(new Outage(view, view.topics().values(), Reach.ALL).areSitesApart());
        ClusterView full = view.withBlockedDisks(List.of(1, 2));
        assertFalse(new Outage(full, full.topics().values(), Reach.ALL).areSitesApart());
    }

    @Test
    void diskIsSlowOnlyComparedWithAnotherReplica() throws Exception {
        CapturedOutput output = slow(40, 2, 30);
        assertEquals(1, output.exitCode());
        output.assertContains("/disk of broker 1 is slow");
        output.assertContains("/disk of broker 3 is slow");
        for (CapturedOutput harmless : List.of(slow(9), slow(40, 30, 35))) {
            assertEquals(0, harmless.exitCode());
            harmless.assertOmits("/disk");
        }
    }

    private static CapturedOutput whatIf(ClusterView view, int lost) throws Exception {
        return CapturedOutput.of(true,
            output -> WhatIfVerb.run(view, view.topics().values(), List.of(Loss.ofBrokers(List.of(lost))), output));
    }

    @Test
    void predictionsDoNotCountOnABlockedDisk() throws Exception {
        ClusterView healthy =
            Views.of("abc", Views.topic("t", Map.of(Views.MIN_RACKS, "2"), Views.partition(List.of(1, 2, 3))));
        ClusterView view = healthy.withBlockedDisks(List.of(3));
        assertEquals(List.of(0, 1, 0),
            List.of(whatIf(healthy, 1).exitCode(), whatIf(view, 1).exitCode(), whatIf(view, 3).exitCode()));
        whatIf(view, 2).assertContains("full or hung disk");
        assertEquals(0, CapturedOutput.of(true, output -> StatusVerb.run(view, view.topics().values(), output)).json()
            .at("/topics/0/maxRackFailures/withoutLosingAvailability").asInt());
    }

    @Test
    void aNewLeaderWithABlockedDiskMayKeepItsPartition() throws Exception {
        ClusterView view = Views.of("abc", Views.topic("t", Map.of(), Views.partition(List.of(1, 2, 3))));
        assertEquals(3, whatIf(view.withBlockedDisks(List.of(2)), 1).exitCode());
        assertEquals(0, whatIf(view.withBlockedDisks(List.of(3)), 1).exitCode());
    }
}
