// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelMetadataRegistry;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;

import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Receives the responses of a fetcher's leader in buffers of the {@link BufferPool}. Kafka allocates a heap buffer for
 * each response, which the JDK copies once after the socket and once more before the log.
 *
 * <p>The records are the only part of a parsed response that refers to its buffer, and an append keeps only numbers
 * from them. A buffer is lent to the response that was parsed from it, until {@link #recycle}, which the fetcher thread
 * calls between two rounds. That removes the records from the response first. A buffer whose response is unknown, as
 * after a failed poll, is never used again. The client's other connections use the heap.
 *
 * <p>Only the fetcher thread uses this class, and after its end the thread that closes the client.
 */
public final class ReceiveBuffers implements MemoryPool {

    private record Loan(AbstractResponse response, BufferPool.Block block) {
    }

    private final String leader;
    private final List<Loan> loans = new ArrayList<>();
    /** Null until buffers are first reused. */
    private BufferPool pool;
    private boolean isReusing;
    /** The buffer of the response that is arriving, and the part of it that the connection has. Both may be null. */
    private BufferPool.Block arriving;
    private ByteBuffer arrivingPart;

    public ReceiveBuffers(Node leader) {
        this.leader = leader.idString();
    }

    /** Receives the following responses in the buffers of that pool, or on the heap if it is null. */
    void reuseFrom(BufferPool source) {
        isReusing = source != null;
        pool = isReusing ? source : pool;
    }

    /** A builder whose connection to the leader uses these buffers. */
    public ChannelBuilder around(ChannelBuilder builder) {
        return new ChannelBuilder() {
            @Override
            public KafkaChannel buildChannel(String id, SelectionKey key, int maxReceiveSize, MemoryPool heap,
                                             ChannelMetadataRegistry registry) {
                MemoryPool memory = id.equals(leader) ? ReceiveBuffers.this : heap;
                return builder.buildChannel(id, key, maxReceiveSize, memory, registry);
            }

            @Override
            public void configure(Map<String, ?> configs) {
                builder.configure(configs);
            }

            @Override
            public void close() {
                builder.close();
            }
        };
    }

    /** Call it after each poll of the fetcher's client, which completes at most one response of a connection. */
    public List<ClientResponse> polled(Selector selector, List<ClientResponse> responses) {
        if (arriving != null && hasArrived(selector)) {
            for (ClientResponse response : responses) {
                if (response.hasResponse() && response.destination().equals(leader)) {
                    loans.add(new Loan(response.responseBody(), arriving));
                    break;
                }
            }
            forgetArriving();
        }
        return responses;
    }

    private boolean hasArrived(Selector selector) {
        for (NetworkReceive receive : selector.completedReceives()) {
            if (receive.payload() == arrivingPart) {
                return true;
            }
        }
        return false;
    }

    /** Takes back the buffers of all responses but the queued ones. The caller must be done with their records. */
    void recycle(Predicate<AbstractResponse> isQueued) {
        for (int i = loans.size() - 1; i >= 0; i--) {
            if (!isQueued.test(loans.get(i).response())) {
                Loan loan = loans.remove(i);
                if (loan.response() instanceof FetchResponse fetched) {
                    fetched.data().responses()
                        .forEach(topic -> topic.partitions().forEach(partition -> partition.setRecords(null)));
                }
                pool.give(loan.block());
            }
        }
        if (pool != null) {
            pool.expire();
        }
    }

    /** Call it after the client is closed. No other fetcher may be left to free the idle buffers. */
    void close() {
        recycle(response -> false);
        if (pool != null) {
            pool.freeIdle();
        }
    }

    @Override
    public ByteBuffer tryAllocate(int size) {
        arriving = isReusing ? pool.take(size) : null;
        arrivingPart = arriving == null ? null : arriving.memory().slice(0, size);
        return arriving == null ? ByteBuffer.allocate(size) : arrivingPart;
    }

    /** Kafka calls this only for an incomplete response, when it closes the connection. */
    @Override
    public void release(ByteBuffer buffer) {
        if (buffer == arrivingPart) {
            pool.give(arriving);
            forgetArriving();
        }
    }

    private void forgetArriving() {
        arriving = null;
        arrivingPart = null;
    }

    @Override
    public long size() {
        return Long.MAX_VALUE;
    }

    @Override
    public long availableMemory() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean isOutOfMemory() {
        return false;
    }
}
