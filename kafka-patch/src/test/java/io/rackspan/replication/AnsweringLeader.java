// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

import io.rackspan.protocol.Flag;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A leader's port that serves ordinary fetches and streams of topics with one partition, in leader epoch 1. */
final class AnsweringLeader implements AutoCloseable {

    /** The last report of a topic's follower. */
    record Report(long offset, String clientId, boolean isStreamed) { }

    private static final long WAIT_MS = 10;

    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
    private final Map<Uuid, Long> logEnds = new ConcurrentHashMap<>();
    private final Map<Uuid, Report> reports = new ConcurrentHashMap<>();

    AnsweringLeader() throws IOException {
        new Thread(this::accept).start();
    }

    int port() {
        return server.getLocalPort();
    }

    void append(Uuid topic) {
        logEnds.merge(topic, 1L, Long::sum);
    }

    Report report(Uuid topic) {
        return reports.getOrDefault(topic, new Report(-1, "", false));
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = server.accept();
                socket.setTcpNoDelay(true);
                new Thread(() -> serve(socket)).start();
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private void serve(Socket socket) {
        Map<Uuid, StreamFields.Position> positions = new HashMap<>();
        try (socket; DataInputStream in = new DataInputStream(socket.getInputStream())) {
            while (true) {
                ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(in.readInt()));
                RequestHeader request = RequestHeader.parse(bytes);
                ApiMessage response = request.apiKey() != ApiKeys.FETCH ? new ApiVersionsResponseData() : answer(
                    FetchRequest.parse(new ByteBufferAccessor(bytes), request.apiVersion()).data(), request, positions);
                ResponseHeader header = request.toResponseHeader();
                ByteBuffer body =
                    RequestUtils.serialize(header.data(), header.headerVersion(), response, request.apiVersion());
                socket.getOutputStream()
                    .write(ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array());
            }
        } catch (IOException | InterruptedException closed) {
            // The follower has disconnected.
        }
    }

    private FetchResponseData answer(FetchRequestData request, RequestHeader header,
                                     Map<Uuid, StreamFields.Position> positions) throws InterruptedException {
        StreamFields.Request stream = StreamFields.Request.of(request);
        if (stream == null || stream.sequence() == 0) {
            positions.clear();
        }
        request.forgottenTopicsData().forEach(topic -> positions.remove(topic.topicId()));
        for (FetchRequestData.FetchTopic topic : request.topics()) {
            FetchRequestData.FetchPartition partition = topic.partitions().get(0);
            reports.put(topic.topicId(), new Report(partition.fetchOffset(), header.clientId(), stream != null));
            if (stream == null || Flag.STREAM_START.isIn(partition)) {
                positions.put(topic.topicId(),
                    new StreamFields.Position(stream == null ? 0 : stream.sequence(), partition.fetchOffset()));
            }
        }
        Thread.sleep(WAIT_MS);
        FetchResponseData response = new FetchResponseData();
        positions.replaceAll((topic, from) -> send(topic, from, response));
        if (stream != null) {
            new StreamFields.Response(0).into(response);
        }
        return response;
    }

    /** Adds the next record of the topic if there is one, and returns the position after it. */
    private StreamFields.Position send(Uuid topic, StreamFields.Position from, FetchResponseData response) {
        boolean hasRecord = from.offset() < logEnds.getOrDefault(topic, 0L);
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData().setLogStartOffset(0).setRecords(
            hasRecord ? MemoryRecords.withRecords(from.offset(), Compression.NONE, 1, new SimpleRecord(new byte[1]))
                : MemoryRecords.EMPTY);
        response.responses().add(
            new FetchResponseData.FetchableTopicResponse().setTopicId(topic).setPartitions(List.of(from.into(data))));
        return new StreamFields.Position(from.start(), from.offset() + (hasRecord ? 1 : 0));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
