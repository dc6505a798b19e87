// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.requests.FetchRequest;

import io.rackspan.config.FailoverTimes;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What a mate appends, and when it falls back to the leader. */
@Timeout(120)
final class RelayClientTest extends MateFixture {

    @Test
    void firstFetchOffersRelayAndCopiesAreMeteredUnderOwnRack() throws IOException {
        assertEquals(List.of(3), offer().relays());
        assertEquals(List.of(0, 1), copy());
        assertEquals(2 * leaderLogs.get(0).size(), meters.bytesIn("b", "b").count());
        assertEquals(2 * leaderLogs.get(0).size(), meters.copied().count());
        assertEquals(0, meters.bytesIn("a", "b").count());
        assertEquals(Map.of(), fallbacks());
        assertEquals(List.of(), receiptsMs);
    }

    @Test
    void offChangesNoRequestOpensNoConnectionAndStillMeters() throws IOException {
        isEnabled = false;
        assertNull(offer());
        FetchRequest request = Mates.emptyFetch(4);
        mate.offer(request.data());
        assertEquals(Mates.emptyFetch(4).serialize().buffer(), request.serialize().buffer());
        assertFalse(mate.hasRelays() || network.isConnected(RELAY.idString()));
        mate.fill(Map.of(NAMES.get(0), Logs.read(leaderLogs.get(0), 0, Logs.LARGE)), time.nanoseconds());
        assertEquals(leaderLogs.get(0).size(), meters.bytesIn("a", "b").count());
    }

    @Test
    void switchingOffLeavesQueuedReferencesEmpty() throws IOException {
        offer();
        isEnabled = false;
        assertNull(offer());
        assertEquals(List.of(), copy());
        assertEquals(Map.of(), fallbacks());
        isEnabled = true;
        timeUntilOffered();
        assertEquals(List.of(0, 1), copy());
    }

    @Test
    void rangeSpansSegmentsOfRelay() throws IOException {
        for (int bytes : List.of(200_000, 10, 70_000)) {
            Logs.append(leaderLogs.get(0), bytes, 2);
            relayLogs.get(0).roll();
            Logs.append(relayLogs.get(0), bytes, 2);
        }
        Logs.append(relayLogs.get(0), 10, 3);
        offer();
        assertEquals(List.of(0, 1), copy());
    }

    @ParameterizedTest
    @ValueSource(ints = {99, 100, 101})
    void otherBytesAreNotAppendedAndAffectOnlyTheirPartition(int relaysBytes) throws IOException {
        Logs.append(leaderLogs.get(0), 100, 2);
        Logs.append(relayLogs.get(0), relaysBytes, 3);
        offer();
        assertEquals(List.of(1), copy());
        assertEquals(Map.of(Fallback.MISMATCH, 1L), fallbacks());
        assertTrue(offer().declines(new PartitionId(Logs.TOPIC, 0)));
        assertFalse(offer().declines(new PartitionId(Logs.TOPIC, 1)));
        time.sleep(FailoverTimes.RELAY_PAUSE_MS);
        assertFalse(offer().declines(new PartitionId(Logs.TOPIC, 0)));
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 100, 100_000})
    void recordsOfLaterLeaderAreNeitherAppendedNorReported(int relaysBytes) throws IOException {
        Logs.append(leaderLogs.get(0), 100, 2);
        Logs.append(relayLogs.get(0), relaysBytes, 3, 1);
        offer();
        assertEquals(List.of(1), copy());
        assertEquals(Map.of(), fallbacks());
        assertTrue(offer().declines(new PartitionId(Logs.TOPIC, 0)), "a damaged epoch must not stall the mate");
    }

    @Test
    void bytesBehindZeroedHeaderAreNotTakenForLaterEpoch() throws IOException {
        for (int batch = 1; batch < 4; batch++) { // The relay itself would notice damage next to the first batch.
            Logs.append(leaderLogs.get(0), 100, 2);
            Logs.append(relayLogs.get(0), 100, 2);
        }
        FileRecords file = relayLogs.get(0).activeSegment().log();
        file.channel().write(ByteBuffer.allocate(Records.HEADER_SIZE_UP_TO_MAGIC), file.sizeInBytes() / 4 * 3);
        offer();
        assertEquals(List.of(1), copy());
        assertEquals(Map.of(Fallback.MISMATCH, 1L), fallbacks());
    }

    @Test
    void otherBytesAreNotReportedAfterLeaderHasChanged() throws IOException {
        Logs.append(leaderLogs.get(0), 100, 2);
        Logs.append(relayLogs.get(0), 100, 3);
        offer();
        leaderEpoch = OptionalInt.empty();
        assertEquals(List.of(1), copy());
        assertEquals(Map.of(), fallbacks());
    }

    @Test
    void missingAndShortenedLogsAreDeclined() throws IOException {
        relayLogs.remove(0);
        relayLogs.get(1).truncateFullyAndStartAt(50, Optional.empty());
        offer();
        assertEquals(List.of(), copy());
        assertEquals(Map.of(Fallback.MISSING, 2L), fallbacks());
    }

    @Test
    void relayThatIsStillReceivingCausesNoFallbackAndWaitsDoNotAddUp() throws IOException {
        Logs.append(leaderLogs.get(0), 100, 2);
        offer();
        long arrivedNanos = time.nanoseconds();
        long startMs = time.hiResClockMs();
        for (int queued = 0; queued < 5; queued++) {
            assertEquals(List.of(1), copy(arrivedNanos));
        }
        assertEquals(FailoverTimes.relayWaitMs(lagMs), time.hiResClockMs() - startMs);
        assertFalse(reportedSlow);
        assertEquals(List.of(1), copy());
        assertTrue(reportedSlow);
        assertEquals(Map.of(), fallbacks());
        assertEquals(List.of(3), offer().relays());
    }

    @Test
    void partitionThatRelayCannotAppendIsDeclinedLongBeforeMateWouldLeaveIsr() throws IOException {
        Logs.append(leaderLogs.get(0), 100, 2);
        long startMs = time.hiResClockMs();
        while (!offer().declines(new PartitionId(Logs.TOPIC, 0)) && time.hiResClockMs() - startMs < 30_000) {
            assertEquals(List.of(1), copy());
        }
        assertEquals(FailoverTimes.RELAY_STUCK_MS + FailoverTimes.relayWaitMs(lagMs), time.hiResClockMs() - startMs);
        assertEquals(Map.of(Fallback.MISSING, 1L), fallbacks());
    }

    @ParameterizedTest
    @ValueSource(longs = {50, 250, 1000, Integer.MAX_VALUE})
    void hungRelayIsLeftBeforeEarlyRemovalWhileReceiptsFlow(long configuredMs) throws IOException {
        lagMs = configuredMs;
        offer();
        behaviour = Behaviour.HANGS;
        long previousMs = time.hiResClockMs();
        assertEquals(List.of(), copy());
        assertEquals(Math.min(lagMs, 1000) * 4 / 5, time.hiResClockMs() - previousMs);
        for (long receiptMs : receiptsMs) {
            assertTrue(receiptMs - previousMs <= lagMs / 5);
            previousMs = receiptMs;
        }
        assertEquals(time.hiResClockMs(), previousMs);
        assertEquals(List.of(), copy());
        assertEquals(previousMs, time.hiResClockMs(), "queued references do not wait again");
        assertEquals(Map.of(Fallback.SILENT, 1L), fallbacks());
    }

    @Test
    void hungRelayGetsNoFurtherRequestAndIsOfferedWhenItAnswers() throws IOException {
        offer();
        behaviour = Behaviour.HANGS;
        copy();
        time.sleep(20_000);
        assertNull(offer());
        assertEquals(1, network.inFlightRequestCount());
        behaviour = Behaviour.SERVES;
        assertEquals(0, timeUntilOffered());
        assertEquals(List.of(0, 1), copy());
    }

    private long pauseAfterSilence() throws IOException {
        behaviour = Behaviour.HANGS;
        copy();
        behaviour = Behaviour.SERVES;
        return timeUntilOffered();
    }

    @Test
    void pauseGrowsOnlyWhileFailuresFollowEachOther() throws IOException {
        offer();
        for (long expectedMs : List.of(250, 500, 1000, 2000, 4000, 8000, 10_000, 10_000)) {
            assertEquals(expectedMs, pauseAfterSilence());
            assertEquals(List.of(0, 1), copy());
        }
        time.sleep(FailoverTimes.RELAY_CALM_MS);
        copy();
        assertEquals(250, pauseAfterSilence());
    }

    @Test
    void ownPausesAreNotSilence() throws IOException {
        offer();
        behaviour = Behaviour.HANGS;
        long startMs = time.hiResClockMs();
        duringPoll = () -> {
            time.sleep(1000);
            behaviour = time.hiResClockMs() - startMs > 3000 ? Behaviour.SERVES : Behaviour.HANGS;
        };
        assertEquals(List.of(0, 1), copy());
    }

    @Test
    void largeResponseThatKeepsArrivingIsNotSilence() throws IOException {
        offer();
        duringPoll = () -> behaviour = ++partialBytes > 300 ? Behaviour.SERVES : Behaviour.HANGS;
        assertEquals(List.of(0, 1), copy());
        assertTrue(receiptsMs.size() > 50);
    }

    @Test
    void slowHandshakeIsNoFallback() {
        network.delayReady(RELAY, 3000);
        long startMs = time.hiResClockMs();
        assertNull(offer());
        assertTrue(time.hiResClockMs() - startMs <= FailoverTimes.relayWaitMs(lagMs));
        timeUntilOffered();
        assertEquals(Map.of(), fallbacks());
    }

    @Test
    void olderReleaseIsNeverOfferedUntilItIsUpgraded() {
        behaviour = Behaviour.OLD_RELEASE;
        for (int second = 0; second < 60; second++) {
            assertNull(offer());
            time.sleep(1000);
        }
        assertTrue(handled.size() < 15, handled.size() + " probes");
        assertEquals(Map.of(), fallbacks());
        behaviour = Behaviour.SERVES;
        assertTrue(timeUntilOffered() <= FailoverTimes.RELAY_MAX_PAUSE_MS);
    }

    @Test
    void lostConnectionAndRefusalFallBackAtOnce() throws IOException {
        offer();
        for (Behaviour failure : List.of(Behaviour.DISCONNECTS, Behaviour.OLD_RELEASE)) {
            behaviour = failure;
            long startMs = time.hiResClockMs();
            assertEquals(List.of(), copy());
            assertEquals(startMs, time.hiResClockMs());
            behaviour = Behaviour.SERVES;
            assertTrue(timeUntilOffered() >= FailoverTimes.RELAY_PAUSE_MS);
            assertEquals(List.of(0, 1), copy());
        }
        assertEquals(Map.of(Fallback.DISCONNECTED, 1L, Fallback.REFUSED, 1L), fallbacks());
    }
}
