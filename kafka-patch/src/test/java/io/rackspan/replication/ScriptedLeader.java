// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.test.TestSslUtils;
import org.apache.kafka.test.TestUtils;

import io.rackspan.contact.Receipt;

import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.KeyPair;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** A leader's port. The test writes the responses of the first connection, and later ones are answered at once. */
final class ScriptedLeader implements AutoCloseable {

    private static final String PASSWORD = "password";

    private final File keyStore;
    private final ServerSocket server;
    private final List<Socket> connections = new CopyOnWriteArrayList<>();
    private final BlockingQueue<RequestHeader> fetches = new LinkedBlockingQueue<>();
    private final BlockingQueue<Receipt> receipts = new LinkedBlockingQueue<>();
    private final AtomicInteger emptyFetches = new AtomicInteger();

    ScriptedLeader(boolean isEncrypted) throws Exception {
        keyStore = isEncrypted ? TestUtils.tempFile() : null;
        ServerSocketFactory factory = isEncrypted ? encrypting() : ServerSocketFactory.getDefault();
        server = factory.createServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
        new Thread(this::accept).start();
    }

    private ServerSocketFactory encrypting() throws Exception {
        KeyPair keys = TestSslUtils.generateKeyPair("EC");
        Password password = new Password(PASSWORD);
        TestSslUtils.createKeyStore(keyStore.getPath(), password, password, "leader", keys.getPrivate(),
            TestSslUtils.generateCertificate("CN=leader", keys, 1, "SHA256withECDSA"));
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(KeyStore.getInstance(keyStore, PASSWORD.toCharArray()), PASSWORD.toCharArray());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        return context.getServerSocketFactory();
    }

    Map<String, String> followerSettings() {
        return keyStore == null ? Map.of("listeners", "PLAINTEXT://127.0.0.1:0")
            : Map.of("listeners", "SSL://127.0.0.1:0", "security.inter.broker.protocol", "SSL",
                "ssl.truststore.location", keyStore.getPath(), "ssl.truststore.password", PASSWORD,
                "ssl.endpoint.identification.algorithm", "",
                "listener.security.protocol.map", "SSL:SSL,CONTROLLER:SSL");
    }

    int port() {
        return server.getLocalPort();
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = server.accept();
                socket.setTcpNoDelay(true);
                connections.add(socket);
                new Thread(() -> serve(socket)).start();
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private void serve(Socket socket) {
        try (socket; DataInputStream in = new DataInputStream(socket.getInputStream())) {
            while (true) {
                ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(in.readInt()));
                RequestHeader header = RequestHeader.parse(bytes);
                if (socket == connections.get(0)) {
                    fetches.add(header);
                    continue;
                }
                FetchRequest request = FetchRequest.parse(new ByteBufferAccessor(bytes), header.apiVersion());
                Receipt receipt = Receipt.in(request.data());
                if (receipt != null) {
                    receipts.add(receipt);
                } else {
                    emptyFetches.incrementAndGet();
                }
                socket.getOutputStream().write(response(header, 0).array());
            }
        } catch (IOException closed) {
            // The follower has disconnected.
        }
    }

    private static ByteBuffer response(RequestHeader request, int padding) {
        FetchResponseData data = new FetchResponseData();
        data.unknownTaggedFields().add(new RawTaggedField(999, new byte[padding]));
        return response(request, data);
    }

    private static ByteBuffer response(RequestHeader request, FetchResponseData data) {
        ResponseHeader header = request.toResponseHeader();
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), data, request.apiVersion());
        return ByteBuffer.allocate(Integer.BYTES + body.remaining()).putInt(body.remaining()).put(body).flip();
    }

    boolean hasFetch() {
        return !fetches.isEmpty();
    }

    /** The bytes of a response to the oldest fetch, of at least that size. */
    ByteBuffer responseOf(int bytes) {
        return response(fetches.remove(), bytes);
    }

    /** The bytes of that response to the oldest fetch. */
    ByteBuffer responseOf(FetchResponseData data) {
        return response(fetches.remove(), data);
    }

    /** Sends the next bytes of a response. */
    void write(ByteBuffer response, int bytes) throws IOException {
        byte[] part = new byte[bytes];
        response.get(part);
        connections.get(0).getOutputStream().write(part);
    }

    List<Receipt> takeReceipts() {
        List<Receipt> taken = new ArrayList<>();
        receipts.drainTo(taken);
        return taken;
    }

    /** The number of requests on later connections that had no receipt. */
    int emptyFetches() {
        return emptyFetches.get();
    }

    long openConnections() {
        return connections.stream().filter(socket -> !socket.isClosed()).count();
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
