// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.clients.ClientRequest;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.MockClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.common.FailoverTimes;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** Mate 4 of leader 1 copies from a real relay 3 with real logs. The test plays the network and the clock. */
@Timeout(120)
final class RelayClientTest {

    private static final Node RELAY = new Node(3, "relay", 1);
    private static final List<TopicPartition> NAMES = List.of(new TopicPartition("t", 0), new TopicPartition("t", 1));

    private enum Behaviour { SERVES, HANGS, DISCONNECTS, OLD_RELEASE }

    private final MockTime time = new MockTime();
    private final MockClient network = new MockClient(time);
    private final RelayMeters meters = new RelayMeters(new KafkaMetricsGroup("test", "RelayClientTest"));
    private final Map<Integer, UnifiedLog> relayLogs = new HashMap<>();
    private final List<UnifiedLog> leaderLogs = new ArrayList<>();
    private final List<Runnable> timers = new ArrayList<>();
    private final List<Long> receiptsMs = new ArrayList<>();
    private final Set<ClientRequest> handled = Collections.newSetFromMap(new IdentityHashMap<>());
    private Logs logs;
    private RelayServer server;
    private RelayClient mate;
    private Behaviour behaviour = Behaviour.SERVES;
    private Runnable duringPoll = () -> { };
    private boolean isEnabled = true;
    private boolean reportedSlow;
    private long lagMs = 250;
    private int partialBytes;

    private final class Fetcher implements FetcherClient, MateView {
        @Override
        public KafkaClient client() {
            return network;
        }

        @Override
        public void poll(long timeoutMs) {
            duringPoll.run();
            List.copyOf(network.requests()).forEach(RelayClientTest.this::deliver);
            List<Runnable> due = List.copyOf(timers);
            timers.clear();
            due.forEach(Runnable::run);
            time.sleep(network.poll(0, time.milliseconds()).isEmpty() ? timeoutMs : 0);
        }

        @Override
        public int partialBytes(String node) {
            return partialBytes;
        }

        @Override
        public void sendReceipt(boolean isSlow) {
            receiptsMs.add(time.hiResClockMs());
            reportedSlow |= isSlow;
        }

        @Override
        public void copied(int bytes) {
        }

        @Override
        public FetchRequest emptyFetch() {
            return Mates.emptyFetch(4);
        }

        @Override
        public boolean isEnabled() {
            return isEnabled;
        }

        @Override
        public long lagMs() {
            return lagMs;
        }

        @Override
        public String ownRack() {
            return "b";
        }

        @Override
        public String rackOf(int broker) {
            return broker == 1 ? "a" : "b";
        }

        @Override
        public Uuid topicId(String topic) {
            return Logs.TOPIC;
        }

        @Override
        public Collection<Node> rackMates(Set<TopicPartition> partitions) {
            return List.of(RELAY);
        }
    }

    private final Fetcher fetcher = new Fetcher();

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        logs = new Logs(folder);
        for (int index = 0; index < NAMES.size(); index++) {
            leaderLogs.add(logs.open());
            relayLogs.put(index, logs.open());
            Logs.append(leaderLogs.get(index), 100, 1);
            Logs.append(relayLogs.get(index), 100, 1);
        }
        ScheduledExecutorService timer = mock(ScheduledExecutorService.class);
        when(timer.schedule(any(Runnable.class), anyLong(), any())).thenAnswer(call -> {
            timers.add(call.getArgument(0));
            return null;
        });
        server = new RelayServer(id -> relayLogs.get(id.index()), timer, time);
        mate = new RelayClient(1, fetcher, fetcher, meters, () -> { }, time, new LogContext());
    }

    @AfterEach
    void stop() {
        meters.remove();
        logs.close();
    }

    private void deliver(ClientRequest request) {
        if (behaviour == Behaviour.HANGS || !handled.add(request)) {
            return;
        }
        if (behaviour == Behaviour.DISCONNECTS) {
            network.disconnect(RELAY.idString());
        } else if (behaviour == Behaviour.OLD_RELEASE) {
            network.respondToRequest(request, FetchResponse.of(new FetchResponseData()));
        } else {
            server.handle(Mates.sent((FetchRequest) request.requestBuilder().build()).data(), response -> {
                response.data().responses().forEach(topic ->
                    topic.partitions().forEach(part -> RecordBytes.set(part, Logs.bytes(part))));
                network.respondToRequest(request, response);
            });
        }
    }

    /** One round of the fetcher, with a poll as for the leader's response. Returns the offer of the next fetch. */
    private Offer offer() {
        mate.review(Set.copyOf(NAMES), true);
        mate.prepare();
        fetcher.poll(0);
        FetchRequest request = Mates.emptyFetch(4);
        mate.offer(request.data());
        return Offer.in(Mates.sent(request).data());
    }

    private Map<TopicPartition, FetchResponseData.PartitionData> references() throws IOException {
        Map<TopicPartition, FetchResponseData.PartitionData> response = new HashMap<>();
        for (TopicPartition name : NAMES) {
            FetchResponseData.PartitionData data = Logs.read(leaderLogs.get(name.partition()), 0, Logs.LARGE);
            Digest digest = Digest.of(data);
            new Reference(RELAY.id(), digest.range(), digest.checksum()).into(data);
            response.put(name, data);
        }
        return response;
    }

    /** Refers the mate to both whole logs. Returns the partitions that got records, which must be the leader's. */
    private List<Integer> copy() throws IOException {
        return copy(time.nanoseconds());
    }

    private List<Integer> copy(long arrivedNanos) throws IOException {
        Map<TopicPartition, FetchResponseData.PartitionData> response = references();
        mate.fill(response, arrivedNanos);
        List<Integer> filled = new ArrayList<>();
        for (TopicPartition name : NAMES) {
            if (FetchResponse.recordsSize(response.get(name)) > 0) {
                assertEquals(Logs.bytes(Logs.read(leaderLogs.get(name.partition()), 0, Logs.LARGE)),
                    Logs.bytes(response.get(name)));
                filled.add(name.partition());
            }
        }
        return filled;
    }

    private Map<Fallback, Long> fallbacks() {
        Map<Fallback, Long> counts = new EnumMap<>(Fallback.class);
        List.of(Fallback.values()).forEach(reason -> counts.put(reason, meters.fallbacks(reason).count()));
        counts.values().removeIf(count -> count == 0);
        return counts;
    }

    /** Lets time pass until the relay is offered again, and returns that time. */
    private long timeUntilOffered() {
        long startMs = time.hiResClockMs();
        while (offer() == null) {
            time.sleep(10);
        }
        return time.hiResClockMs() - startMs;
    }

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
