// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import kafka.network.RequestChannel;
import kafka.network.SocketServer;
import kafka.server.KafkaConfig;

import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.ServerSocketFactory;
import org.apache.kafka.server.SimpleApiVersionManager;
import org.apache.kafka.server.common.FinalizedFeatures;
import org.apache.kafka.server.common.MetadataVersion;

import org.junit.jupiter.api.function.Executable;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Properties;

import scala.Option;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

/** A real socket server with one network thread. The test plays the clients and the request handlers. */
final class ServerFixture implements AutoCloseable {

    private static final int PATIENCE_MS = 60_000;
    private static final int PROBE = -7;

    private final Metrics metrics = new Metrics();
    private final SocketServer server;
    private final Client probe;

    ServerFixture() throws Exception {
        Properties settings = new Properties();
        settings.putAll(Map.of("process.roles", "broker", "node.id", "1", "listeners", "PLAINTEXT://127.0.0.1:0",
            "controller.listener.names", "CONTROLLER", "controller.quorum.voters", "9@127.0.0.1:1",
            "num.network.threads", "1", "socket.send.buffer.bytes", "4096"));
        server = new SocketServer(new KafkaConfig(settings, false), metrics, Time.SYSTEM,
            new CredentialProvider(ScramMechanism.mechanismNames(), null),
            new SimpleApiVersionManager(ApiMessageType.ListenerType.BROKER, true,
                () -> FinalizedFeatures.fromKRaftVersion(MetadataVersion.latestProduction())),
            ServerSocketFactory.INSTANCE, CollectionConverters.asScala(List.of()));
        server.enableRequestProcessing(CollectionConverters.asScala(Map.of())).get();
        probe = new Client();
    }

    RequestChannel handlers() {
        return server.dataPlaneRequestChannel();
    }

    /** The number of requests that the network thread has read from its sockets. */
    long readRequests() {
        return total("response-total");
    }

    long polls() {
        return total("select-total");
    }

    private long total(String name) {
        return metrics.metrics().entrySet().stream().filter(metric -> metric.getKey().name().equals(name))
            .mapToLong(metric -> ((Number) metric.getValue().metricValue()).longValue()).sum();
    }

    /** The number of connections that count against the quotas, including the fixture's own. */
    int connections() {
        return server.connectionQuotas().get(InetAddress.getLoopbackAddress());
    }

    /** Takes the next request, which must have this correlation id. */
    RequestChannel.Request expect(int correlationId) {
        var request = assertInstanceOf(RequestChannel.Request.class, handlers().receiveRequest(PATIENCE_MS));
        assertEquals(correlationId, request.header().correlationId());
        return request;
    }

    /** Shows that no request is read: the network thread serves several rounds of another connection instead. */
    void expectNoRequest() throws IOException {
        for (int round = 0; round < 4; round++) {
            probe.send(PROBE, ReadAheadTest.metadata());
            respond(expect(PROBE));
            assertEquals(PROBE, probe.receive());
        }
    }

    void respond(RequestChannel.Request request) {
        AbstractRequest body = request.body(scala.reflect.ClassTag.apply(AbstractRequest.class));
        handlers().sendResponse(request,
            body.getErrorResponse(0, Errors.REQUEST_TIMED_OUT.exception()), Option.empty());
    }

    /** Runs an action on the network thread, so that the next poll sees all of its effects at once. */
    void betweenPolls(Executable action) throws IOException {
        probe.send(PROBE, ReadAheadTest.metadata());
        RequestChannel.Request request = expect(PROBE);
        var response = ReadAheadTest.metadata().getErrorResponse(Errors.REQUEST_TIMED_OUT.exception());
        handlers().sendResponse(request, response, Option.apply(send -> {
            assertDoesNotThrow(action);
            return BoxedUnit.UNIT;
        }));
        assertEquals(PROBE, probe.receive());
    }

    @Override
    public void close() throws IOException {
        probe.close();
        server.shutdown();
        metrics.close();
    }

    /** A connection with a small receive buffer. */
    final class Client implements AutoCloseable {

        private final Socket socket = new Socket();

        Client() throws IOException {
            socket.setReceiveBufferSize(4096);
            socket.setSoTimeout(PATIENCE_MS);
            socket.setTcpNoDelay(true);
            socket.connect(new InetSocketAddress("127.0.0.1", server.boundPort(ListenerName.normalised("PLAINTEXT"))));
        }

        void send(int correlationId, AbstractRequest request) throws IOException {
            ByteBuffer bytes =
                request.serializeWithHeader(new RequestHeader(request.apiKey(), request.version(), "", correlationId));
            socket.getOutputStream().write(ByteBuffer.allocate(4 + bytes.remaining()).putInt(bytes.remaining())
                .put(bytes).array());
        }

        /** Sends a produce request that ends after its API key. */
        void sendMalformed() throws IOException {
            socket.getOutputStream().write(new byte[] {0, 0, 0, 2, 0, 0});
        }

        void reset() throws IOException {
            socket.setSoLinger(true, 0);
            socket.close();
        }

        void closeOutput() throws IOException {
            socket.shutdownOutput();
        }

        /** The correlation id of the next response. */
        int receive() throws IOException {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            return ByteBuffer.wrap(in.readNBytes(in.readInt())).getInt();
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
