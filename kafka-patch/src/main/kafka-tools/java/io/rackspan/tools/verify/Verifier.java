// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.utils.Throttler;

import io.rackspan.common.BlockingClient;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/** Verifies partitions on a few threads, each with its own connections, under one rate limit. */
public final class Verifier {

    public static final int DEFAULT_MAX_KEYS = 100_000;

    private static final int THREADS = 4;
    private static final long PROGRESS_SECONDS = 5;

    private final Time time = Time.SYSTEM;
    private final Backoff silent = new Backoff(time);
    private final AtomicLong bytesRead = new AtomicLong();
    private final Set<Node> unreachable = new HashSet<>();
    private final Map<Integer, Node> brokers;
    private final Supplier<ChannelBuilder> channels;
    private final PartitionCheck.Shared shared;
    private final Throttler throttler;

    /**
     * @param timeoutMs the limit for a response, and for a follower to reach the high watermark
     * @param maxKeys the limit for the keys of a partition that only some replicas have at an offset
     */
    public Verifier(Map<Integer, Node> brokers, Supplier<ChannelBuilder> channels, int timeoutMs, long bytesPerSecond,
                    int maxKeys) {
        this.brokers = brokers;
        this.channels = channels;
        shared = new PartitionCheck.Shared(time, timeoutMs, maxKeys, new Backoff(time));
        throttler = new Throttler(bytesPerSecond, 0, "verify-io", "bytes", time);
    }

    /** Leaves the replicas of brokers behind a cut link unchecked, without a wait. Call it before {@link #verify}. */
    public void skip(Set<Node> nodes) {
        unreachable.addAll(nodes);
    }

    public long bytesRead() {
        return bytesRead.get();
    }

    /** @param progress receives the number of finished partitions every few seconds */
    public List<Result> verify(List<Target> targets, IntConsumer progress)
            throws ExecutionException, InterruptedException {
        Result[] results = new Result[targets.size()];
        AtomicInteger taken = new AtomicInteger();
        AtomicInteger finished = new AtomicInteger();
        Runnable work = () -> {
            try (BlockingClient client = new BlockingClient(channels.get(), shared.timeoutMs())) {
                for (int i = taken.getAndIncrement(); i < results.length; i = taken.getAndIncrement()) {
                    results[i] = verify(targets.get(i), client);
                    finished.incrementAndGet();
                }
            }
        };
        ExecutorService pool = Executors.newCachedThreadPool(ThreadUtils.createThreadFactory("verify-%d", true));
        try {
            CompletionService<Void> workers = new ExecutorCompletionService<>(pool);
            int running = Math.min(THREADS, results.length);
            for (int i = 0; i < running; i++) {
                workers.submit(work, null);
            }
            while (running > 0) {
                Future<Void> ended = workers.poll(PROGRESS_SECONDS, TimeUnit.SECONDS);
                if (ended == null) {
                    progress.accept(finished.get());
                } else {
                    ended.get();
                    running--;
                }
            }
        } finally {
            pool.shutdownNow();
        }
        return List.of(results);
    }

    private Result verify(Target target, BlockingClient client) {
        return new PartitionCheck(target,
            broker -> new RemoteReplica(target.id(), request -> send(client, broker, request), this::count, time),
            shared).run();
    }

    private void count(int bytes) {
        bytesRead.addAndGet(bytes);
        throttler.maybeThrottle(bytes);
    }

    /** Tries twice, because a broker closes idle connections. */
    private ApiMessage send(BlockingClient client, int broker, AbstractRequest.Builder<?> request) throws IOException {
        Node node = brokers.get(broker);
        if (node == null) {
            throw new IOException("the broker is not running");
        }
        if (unreachable.contains(node)) {
            throw new IOException("this host cannot reach " + node.host() + ":" + node.port());
        }
        IOException failure = null;
        for (int attempt = 0; attempt < 2 && !silent.isActive(broker); attempt++) {
            long began = time.hiResClockMs();
            try {
                return client.send(InetSocketAddress.createUnresolved(node.host(), node.port()), request);
            } catch (IOException e) {
                failure = e;
                long waitedMs = time.hiResClockMs() - began;
                if (waitedMs >= shared.timeoutMs() / 10 && attempt > 0) {
                    silent.waitedInVain(broker, 2 * waitedMs);
                }
            }
        }
        boolean isRejected = failure != null && failure.getCause() != null;
        throw isRejected ? failure : new IOException("no response from " + node.host() + ":" + node.port());
    }
}
