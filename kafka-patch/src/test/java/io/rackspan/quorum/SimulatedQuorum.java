// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.Endpoints;
import org.apache.kafka.raft.FileQuorumStateStore;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.MockExpirationService;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.QuorumConfig;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.RaftState;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.util.MockTime;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** A static quorum of Kafka's Raft clients with real logs, on a mock clock and without sockets. */
final class SimulatedQuorum implements AutoCloseable {

    static final int NOBODY = -1;

    private static final long STEP_MS = 50;
    private static final long LIMIT_MS = 60_000;
    private static final ListenerName LISTENER = new ListenerName("CONTROLLER");

    /** The voters that start without {@link SafeElections}, as stock Kafka and earlier releases do. */
    final Set<Integer> stock = new HashSet<>();

    /** The voters whose fetches get one batch at a time. */
    final Set<Integer> slow = new HashSet<>();

    private final MockTime time = new MockTime();
    private final Path directory;
    private final Map<Integer, InetSocketAddress> voters = new TreeMap<>();
    private final Map<Integer, Controller> running = new TreeMap<>();

    SimulatedQuorum(Path directory, int size) {
        this.directory = directory;
        for (int id = 1; id <= size; id++) {
            voters.put(id, InetSocketAddress.createUnresolved("voter-" + id, 9093));
        }
    }

    private final class Controller implements NetworkChannel {

        private final int id;
        private final Metrics metrics = new Metrics();
        private final List<RaftRequest.Outbound> outbox = new ArrayList<>();
        private final RaftLog log;
        private final SafeElections elections;
        private final KafkaRaftClient<ApiMessageAndVersion> client;
        private int correlationId;

        Controller(int id) throws IOException {
            this.id = id;
            Path folder = Files.createDirectories(logOf(id));
            log = KafkaRaftLog.createLog(Topic.CLUSTER_METADATA_TOPIC_PARTITION, Uuid.METADATA_TOPIC_ID,
                folder.toFile(), time, time.scheduler, new MetadataLogConfig(new AbstractConfig(
                    MetadataLogConfig.CONFIG_DEF, Map.of(), false)), id);
            NewVoter voter = stock.contains(id) ? null : new NewVoter(id, folder, log.lastFetchedEpoch() == 0, time);
            elections = new SafeElections(id, voter, this, () -> running.get(id).client);
            client = new KafkaRaftClient<>(OptionalInt.of(id), new Uuid(1, id), MetadataRecordSerde.INSTANCE,
                elections, log, time, new MockExpirationService(time), new LogContext(), true, "cluster", List.of(),
                Endpoints.fromInetSocketAddresses(Map.of(LISTENER, voters.get(id))),
                Feature.KRAFT_VERSION.supportedVersionRange(),
                new QuorumConfig(new AbstractConfig(QuorumConfig.CONFIG_DEF, Map.of(), false)));
            client.initialize(voters, new FileQuorumStateStore(folder.resolve("quorum-state").toFile()), metrics,
                ignored -> { });
        }

        CompletableFuture<ApiMessage> handle(ApiMessage data) {
            var request = new RaftRequest.Inbound(LISTENER, 0, data.highestSupportedVersion(), data,
                time.milliseconds());
            client.handle(request);
            return request.completion.thenApply(response -> elections.responded(data, response.data()));
        }

        /** A request at the end of the queue keeps the client from waiting in real time. */
        void poll() {
            var last = handle(DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION));
            while (!last.isDone()) {
                client.poll();
            }
            outbox.forEach(this::deliver);
            outbox.clear();
        }

        private void deliver(RaftRequest.Outbound request) {
            Controller other = running.get(request.destination().id());
            var response = other != null ? other.handle(request.data()) : CompletableFuture.completedFuture(
                RaftUtil.errorResponse(ApiKeys.forId(request.data().apiKey()), Errors.BROKER_NOT_AVAILABLE));
            response.thenAccept(data -> request.completion.complete(
                new RaftResponse.Inbound(request.correlationId(), inMemory(data), request.destination())));
        }

        private ApiMessage inMemory(ApiMessage response) {
            if (response instanceof FetchResponseData fetch && !fetch.responses().isEmpty()
                    && fetch.responses().get(0).partitions().get(0).records() instanceof FileRecords file
                    && file.sizeInBytes() > 0) {
                int size = slow.contains(id) ? file.batches().iterator().next().sizeInBytes() : file.sizeInBytes();
                ByteBuffer bytes = ByteBuffer.allocate(size);
                try {
                    file.readInto(bytes, 0);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                fetch.responses().get(0).partitions().get(0).setRecords(MemoryRecords.readableRecords(bytes));
            }
            return response;
        }

        @Override
        public void send(RaftRequest.Outbound request) {
            outbox.add(request);
        }

        @Override
        public int newCorrelationId() {
            return correlationId++;
        }

        @Override
        public ListenerName listenerName() {
            return LISTENER;
        }
    }

    Path logOf(int id) {
        return directory.resolve(Integer.toString(id)).resolve(RescueMarks.LOG);
    }

    void start(int... ids) throws IOException {
        for (int id : ids) {
            running.put(id, new Controller(id));
            running.get(id).elections.checkLeadership();
        }
    }

    void kill(int... ids) {
        for (int id : ids) {
            Controller controller = running.remove(id);
            controller.client.close();
            controller.log.close();
            controller.metrics.close();
        }
    }

    void loseDisk(int... ids) throws IOException {
        for (int id : ids) {
            Utils.delete(logOf(id).toFile());
        }
    }

    /** Returns false if the condition has not come true within a minute. */
    boolean runUntil(BooleanSupplier condition) {
        for (long ms = 0; ms < LIMIT_MS && !condition.getAsBoolean(); ms += STEP_MS) {
            running.values().forEach(Controller::poll);
            time.sleep(STEP_MS);
        }
        return condition.getAsBoolean();
    }

    void run(long ms) {
        long endMs = time.milliseconds() + ms;
        runUntil(() -> time.milliseconds() >= endMs);
    }

    /** Waits for a leader, and lets the others catch up. */
    int elect() {
        if (runUntil(() -> leader() != NOBODY)) {
            run(5000);
        }
        return leader();
    }

    private int leader() {
        return running.values().stream().filter(each -> RaftState.isLeader(each.client)).mapToInt(each -> each.id)
            .findAny().orElse(NOBODY);
    }

    /** Commits a change and returns its position. */
    OffsetAndEpoch commit() {
        Controller leader = running.get(leader());
        int epoch = leader.client.leaderAndEpoch().epoch();
        long offset = leader.client.prepareAppend(epoch,
            List.of(new ApiMessageAndVersion(GuardedLog.topic("orders"), (short) 0)));
        leader.client.schedulePreparedAppend();
        if (!runUntil(() -> leader.client.highWatermark().orElse(0) > offset)) {
            throw new AssertionError("offset " + offset + " was not committed");
        }
        return new OffsetAndEpoch(offset, epoch);
    }

    long end(int id) {
        return running.get(id).log.endOffset().offset();
    }

    boolean has(int id, OffsetAndEpoch change) {
        OffsetAndEpoch end = running.get(id).log.endOffsetForEpoch(change.epoch());
        return end.epoch() == change.epoch() && end.offset() > change.offset();
    }

    /** Gives a voter a request from outside the quorum. */
    void ask(int id, ApiMessage request) {
        runUntil(running.get(id).handle(request)::isDone);
    }

    @Override
    public void close() {
        List.copyOf(running.keySet()).forEach(this::kill);
    }
}
