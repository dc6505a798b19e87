// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.BrokerBlockingSender;
import kafka.server.KafkaConfig;

import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.server.network.BrokerEndPoint;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;

/** A fetcher's real network client receives records in reused buffers, which the test overwrites once they are idle. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ReceiveBuffersTest {

    private static final int VALUE_BYTES = 10_000;
    private static final long PRODUCER = 7;

    private final MockTime time = new MockTime();
    private final Metrics metrics = new Metrics();
    private final List<WeakReference<ByteBuffer>> allocated = new ArrayList<>();
    private BufferPool pool = new BufferPool(1 << 20, this::allocate, time);
    @TempDir
    private Path folder;
    private ScriptedLeader leader;
    private BrokerBlockingSender sender;
    private StreamConnection connection;

    private ByteBuffer allocate(int bytes) {
        ByteBuffer buffer = ByteBuffer.allocateDirect(bytes);
        allocated.add(new WeakReference<>(buffer));
        return buffer;
    }

    private void connect(boolean isEncrypted) throws Exception {
        leader = new ScriptedLeader(isEncrypted);
        Map<String, String> settings = new HashMap<>(Map.of("process.roles", "broker", "node.id", "3",
            "controller.listener.names", "CONTROLLER", "controller.quorum.voters", "100@127.0.0.1:9093"));
        settings.putAll(leader.followerSettings());
        Node node = new Node(1, "127.0.0.1", leader.port());
        sender = new BrokerBlockingSender(new BrokerEndPoint(1, node.host(), node.port()), new KafkaConfig(settings),
            metrics, time, 0, "broker-3-fetcher-0", new LogContext());
        NetworkClientUtils.awaitReady(sender.client(), node, time, 1000);
        connection = new StreamConnection(sender, time);
        connection.reuseBuffers(pool);
        connection.beginStream();
    }

    @AfterEach
    void close() throws Exception {
        connection.close();
        leader.close();
        metrics.close();
    }

    /** A transaction of one record, which ends in a marker. Odd ones are aborted. */
    private static MemoryRecords transaction(int number) {
        byte[] value = new byte[VALUE_BYTES];
        new Random(number).nextBytes(value);
        Compression compression = List.of(Compression.NONE, Compression.gzip().build(), Compression.lz4().build(),
            Compression.zstd().build()).get(number % 4);
        MemoryRecords data = MemoryRecords.withTransactionalRecords(2L * number, compression, PRODUCER, (short) 0,
            number, number, new SimpleRecord(number, new byte[1], value));
        ControlRecordType end = number % 2 == 0 ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
        MemoryRecords marker = MemoryRecords.withEndTransactionMarker(2L * number + 1, number, number, PRODUCER,
            (short) 0, new EndTransactionMarker(end, 0));
        return MemoryRecords.readableRecords(ByteBuffer.allocate(data.sizeInBytes() + marker.sizeInBytes())
            .put(data.buffer()).put(marker.buffer()).flip());
    }

    /** Sends a request, and returns the bytes of a response with that transaction. */
    private ByteBuffer ask(int number) {
        connection.send(FetchRequest.Builder.forReplica(ApiKeys.FETCH.latestVersion(), 3, 1, 500, 1, Map.of()).build(),
            1000);
        while (!leader.hasFetch()) {
            connection.poll(1);
        }
        var partition = new FetchResponseData.PartitionData().setRecords(transaction(number));
        return leader.responseOf(new FetchResponseData().setResponses(List.of(
            new FetchResponseData.FetchableTopicResponse().setTopicId(Uuid.ONE_UUID)
                .setPartitions(List.of(partition)))));
    }

    private FetchResponse fetch(int number) throws IOException {
        ByteBuffer response = ask(number);
        leader.write(response, response.remaining());
        return connection.take().response();
    }

    private static MemoryRecords records(FetchResponse response) {
        return (MemoryRecords) response.data().responses().get(0).partitions().get(0).records();
    }

    /** Ends a round of the fetcher, and lets another fetcher fill every buffer that it can get. */
    private void recycleAndOverwrite() {
        connection.recycleBuffers();
        List<BufferPool.Block> taken = new ArrayList<>();
        for (BufferPool.Block block = pool.take(VALUE_BYTES); block != null; block = pool.take(VALUE_BYTES)) {
            block.memory().put(0, new byte[block.memory().capacity()]);
            taken.add(block);
        }
        taken.forEach(pool::give);
    }

    private UnifiedLog open(String directory) throws IOException {
        return UnifiedLog.create(folder.resolve(directory).resolve("t-0").toFile(), new LogConfig(Map.of()), 0, 0,
            mock(Scheduler.class, RETURNS_MOCKS), new BrokerTopicStats(), time, 1000,
            new ProducerStateManagerConfig(1000, false), 1000, new LogDirFailureChannel(1), true, Optional.empty());
    }

    private static List<Object> state(UnifiedLog log) throws IOException {
        log.updateHighWatermark(log.logEndOffset());
        var read = log.read(0, 1 << 20, FetchIsolation.TXN_COMMITTED, true);
        ByteBuffer bytes = ByteBuffer.allocate(read.records.sizeInBytes());
        ((FileRecords) read.records).readInto(bytes, 0);
        assertFalse(read.abortedTransactions.orElseThrow().isEmpty());
        return List.of(bytes, read.abortedTransactions, log.activeProducers(), log.lastStableOffset(),
            log.leaderEpochCache().epochEntries());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logDoesNotDependOnBuffersAfterItsAppends(boolean isEncrypted) throws Exception {
        connect(isEncrypted);
        try (UnifiedLog expected = open("heap"); UnifiedLog log = open("reused")) {
            for (int number = 0; number < 8; number++) {
                FetchResponse response = fetch(number);
                assertTrue(records(response).buffer().isDirect());
                log.appendAsFollower(records(response), number);
                expected.appendAsFollower(transaction(number), number);
                recycleAndOverwrite();
                assertNull(records(response));
            }
            assertEquals(state(expected), state(log));

            // Any slice that the log, its producers or the client had kept would keep its buffer alive.
            connection.poll(0);
            pool.freeIdle();
            for (int tries = 0; tries < 10 && allocated.stream().anyMatch(each -> each.get() != null); tries++) {
                System.gc();
            }
            assertTrue(allocated.stream().allMatch(each -> each.get() == null));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void queuedAndIncompleteResponsesKeepTheirBuffers(boolean isEncrypted) throws Exception {
        connect(isEncrypted);
        List<ByteBuffer> responses = List.of(ask(0), ask(1), ask(2), ask(3));
        for (ByteBuffer response : responses) {
            leader.write(response, response.remaining() - (response == responses.get(3) ? 100 : 0));
        }
        while (allocated.size() < responses.size()) {
            connection.poll(1);
        }
        for (int number = 0; number < responses.size(); number++) {
            recycleAndOverwrite();
            if (number == 3) {
                leader.write(responses.get(3), 100);
            }
            assertEquals(transaction(number), records(connection.take().response()));
        }
    }

    @Test
    void furtherRequestOfTheSameRoundGetsAnotherBuffer() throws Exception {
        connect(false);
        FetchResponse first = fetch(0);
        assertEquals(transaction(4), records(fetch(4)));
        assertEquals(transaction(0), records(first));
        connection.recycleBuffers();
        fetch(8);
        assertEquals(2, allocated.size());
    }

    @Test
    void closingFreesQueuedAndIncompleteResponses() throws Exception {
        connect(false);
        List<ByteBuffer> responses = List.of(ask(0), ask(1));
        leader.write(responses.get(0), responses.get(0).remaining());
        leader.write(responses.get(1), 100);
        while (allocated.size() < responses.size()) {
            connection.poll(1);
        }
        List<ByteBuffer> uncollected = allocated.stream().map(WeakReference::get).toList();
        connection.close();
        assertEquals(0, pool.bytes(), uncollected.toString());
    }

    @Test
    void heapIsUsedWithoutMemoryOrWithoutTheRule() throws Exception {
        pool = new BufferPool(1 << 20, bytes -> null, time);
        connect(false);
        FetchResponse response = fetch(0);
        connection.recycleBuffers();
        assertEquals(transaction(0), records(response));
        connection.reuseBuffers(new BufferPool(1 << 20, this::allocate, time));
        connection.reuseBuffers(null);
        assertFalse(records(fetch(1)).buffer().isDirect());
    }
}
