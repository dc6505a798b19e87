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

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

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
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** Mate 4 of leader 1 copies from a real relay 3 with real logs. It plays the network and the clock. */
abstract class MateFixture {

    static final Node RELAY = new Node(3, "relay", 1);
    static final List<TopicPartition> NAMES = List.of(new TopicPartition("t", 0), new TopicPartition("t", 1));

    enum Behaviour { SERVES, HANGS, DISCONNECTS, OLD_RELEASE }

    final MockTime time = new MockTime();
    final MockClient network = new MockClient(time);
    final RelayMeters meters = new RelayMeters(new KafkaMetricsGroup("test", "MateFixture"));
    final Map<Integer, UnifiedLog> relayLogs = new HashMap<>();
    final List<UnifiedLog> leaderLogs = new ArrayList<>();
    private final List<Runnable> timers = new ArrayList<>();
    final List<Long> receiptsMs = new ArrayList<>();
    final Set<ClientRequest> handled = Collections.newSetFromMap(new IdentityHashMap<>());
    private Logs logs;
    private RelayServer server;
    RelayClient mate;
    Behaviour behaviour = Behaviour.SERVES;
    Runnable duringPoll = () -> { };
    boolean isEnabled = true;
    boolean reportedSlow;
    long lagMs = 250;
    int partialBytes;
    OptionalInt leaderEpoch = OptionalInt.of(0);

    private final class Fetcher implements FetcherClient, MateView {
        @Override
        public KafkaClient client() {
            return network;
        }

        @Override
        public void poll(long timeoutMs) {
            duringPoll.run();
            List.copyOf(network.requests()).forEach(MateFixture.this::deliver);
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
        public OptionalInt leaderEpoch(TopicPartition name, int leader) {
            return leaderEpoch;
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
    Offer offer() {
        mate.review(Set.copyOf(NAMES), true);
        mate.prepare();
        fetcher.poll(0);
        FetchRequest request = Mates.emptyFetch(4);
        mate.offer(request.data());
        return Offer.in(Mates.sent(request).data());
    }

    Map<TopicPartition, FetchResponseData.PartitionData> references() throws IOException {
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
    List<Integer> copy() throws IOException {
        return copy(time.nanoseconds());
    }

    List<Integer> copy(long arrivedNanos) throws IOException {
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

    Map<Fallback, Long> fallbacks() {
        Map<Fallback, Long> counts = new EnumMap<>(Fallback.class);
        List.of(Fallback.values()).forEach(reason -> counts.put(reason, meters.fallbacks(reason).count()));
        counts.values().removeIf(count -> count == 0);
        return counts;
    }

    /** Lets time pass until the relay is offered again, and returns that time. */
    long timeUntilOffered() {
        long startMs = time.hiResClockMs();
        while (offer() == null) {
            time.sleep(10);
        }
        return time.hiResClockMs() - startMs;
    }
}
