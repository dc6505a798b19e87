// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import kafka.cluster.Partition;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;

/**
 * Gives the simulation, which is in another package, the real leader, relay and mate of one partition in one process.
 * It takes the place of {@link Relay}, {@link LocalReplicas} and {@link BrokerView}.
 */
public final class SimulatedRelay {

    /** The simulated broker. */
    public interface Host {
        boolean isEnabled();

        /** True if the broker's metadata lets this topic be relayed. */
        boolean relaysTopic();

        String rackOf(int broker);

        /** The other unfenced replicas in its rack. */
        List<Integer> rackMates();

        /** Null if the broker has none. */
        Partition partition();

        /** The log that it serves as a relay, or null. */
        UnifiedLog servedLog();

        /** True while it answers no mate. */
        boolean hangs();

        /** The running process of another broker, or null if it cannot be reached. */
        SimulatedRelay reach(int broker);

        /** That relay lacks records for which this broker waits. */
        void awaits(int relay);
    }

    private static final RelayMeters METERS = new RelayMeters(new KafkaMetricsGroup("simulation", "Relay"));
    private static final long LAG_MS = 250;

    private final int broker;
    private final TopicIdPartition id;
    private final Host host;
    private final Time time;
    private final View view = new View();
    private final References references;
    private final RelayServer server;
    /** By leader. */
    private final Map<Integer, Mate> mates = new HashMap<>();
    private Runnable timer;

    private record Mate(RelayClient client, SimulatedLinks links) {
    }

    /** @param time passes while a mate waits */
    public SimulatedRelay(int broker, TopicIdPartition id, Host host, Time time) {
        this.broker = broker;
        this.id = id;
        this.host = host;
        this.time = time;
        this.references = new References(broker, view, Runnable::run);
        var timers = (ScheduledExecutorService) Proxy.newProxyInstance(getClass().getClassLoader(),
            new Class<?>[] {ScheduledExecutorService.class}, (proxy, schedule, arguments) -> {
                timer = (Runnable) arguments[0];
                return null;
            });
        this.server = new RelayServer(partition -> host.servedLog(), timers, time);
    }

    /** The fallbacks of all simulated brokers of this JVM, by reason. */
    public static Map<String, Long> fallbacks() {
        Map<String, Long> counts = new TreeMap<>();
        for (Fallback reason : Fallback.values()) {
            counts.put(reason.tag(), METERS.fallbacks(reason).count());
        }
        return counts;
    }

    /** As a mate: does what a fetcher does before it sends this request to its leader. */
    public void offer(int leader, FetchRequestData request) {
        Mate mate = mates.computeIfAbsent(leader, added -> {
            SimulatedLinks links = new SimulatedLinks(broker, host, time);
            var client = new RelayClient(leader, links, view, METERS, server::appended, time, new LogContext());
            return new Mate(client, links);
        });
        mate.client.review(Set.of(id.topicPartition()), true);
        mate.client.prepare();
        mate.links.poll(0);
        mate.client.offer(request);
    }

    /** As a leader: replaces the records by a reference if the follower's request allows it. */
    public void refer(FetchRequestData request, int follower, FetchResponseData.PartitionData data) {
        Offer offer = Offer.in(request);
        if (offer != null && host.isEnabled()) {
            var topic = new FetchResponseData.FetchableTopicResponse().setTopicId(id.topicId())
                .setPartitions(List.of(data.setPartitionIndex(id.partition())));
            references.refer(offer, follower, new FetchResponseData().setResponses(List.of(topic)), () -> { });
        }
    }

    /** As a mate: puts the records into a response of that leader. */
    public void fill(int leader, FetchResponseData.PartitionData data) {
        mates.get(leader).client.fill(Map.of(id.topicPartition(), data), time.nanoseconds());
    }

    /** As a relay: gives a reference the checksum of what this broker would serve, as if the mate checked none. */
    public void forgeChecksum(FetchResponseData.PartitionData data) {
        Reference reference = Reference.in(data);
        FetchRequestData request = new FetchRequestData().setMaxWaitMs(0);
        Copies.into(request, Map.of(new PartitionId(id.topicId(), id.partition()), reference.range()));
        server.handle(request, response -> {
            Digest served = Digest.of(response.data().responses().get(0).partitions().get(0));
            if (served != null) {
                new Reference(reference.relay(), reference.range(), served.checksum()).into(data);
            }
        });
    }

    boolean hangs() {
        return host.hangs();
    }

    /** As a relay. Returns false if the request is an ordinary fetch to this broker. */
    boolean serve(FetchRequestData request, Consumer<FetchResponse> respond) {
        if (host.isEnabled()) {
            server.handle(request, respond);
        }
        return host.isEnabled();
    }

    void runTimer() {
        Runnable due = timer;
        timer = null;
        if (due != null) {
            due.run();
        }
    }

    private final class View implements References.Followers, MateView {

        @Override
        public String rackOf(int other) {
            return host.rackOf(other);
        }

        @Override
        public long logEnd(PartitionId partition, int follower) {
            var replica = host.partition().getReplica(follower);
            return replica.isEmpty() ? NONE : replica.get().stateSnapshot().logEndOffset();
        }

        @Override
        public long relayLogEnd(PartitionId partition, int follower) {
            boolean mayRelay = host.relaysTopic() && host.partition().earlyRemoval().keepsUp(follower);
            return mayRelay ? logEnd(partition, follower) : NONE;
        }

        @Override
        public boolean isEnabled() {
            return host.isEnabled();
        }

        @Override
        public long lagMs() {
            return LAG_MS;
        }

        @Override
        public String ownRack() {
            return host.rackOf(broker);
        }

        @Override
        public Uuid topicId(String topic) {
            return id.topicId();
        }

        /** The simulation counts all other bytes as a mismatch. */
        @Override
        public OptionalInt leaderEpoch(TopicPartition name, int leader) {
            return OptionalInt.of(Integer.MAX_VALUE);
        }

        @Override
        public Collection<Node> rackMates(Set<TopicPartition> partitions) {
            return !host.relaysTopic() ? List.of()
                : host.rackMates().stream().map(mate -> new Node(mate, "simulated", 0)).toList();
        }
    }
}
