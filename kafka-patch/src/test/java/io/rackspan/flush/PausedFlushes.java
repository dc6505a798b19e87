// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.test.TestUtils;

import io.rackspan.durable.DurableLog;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Stops the real flusher of a log directory between two rounds, so that later appends do not become durable. */
public final class PausedFlushes {

    private record Pause(UnifiedLog log, CompletableFuture<Void> begun, CompletableFuture<Void> ended) { }

    private final Map<String, Pause> pauses = new ConcurrentHashMap<>();

    public PausedFlushes(ReplicaManager replicas) {
        replicas.flushes().flushers().onRound((directory, nanos) -> {
            Pause pause = pauses.get(directory);
            if (pause != null && pause.log.logEndOffset() > 0 && DurableLog.of(pause.log).isDurable(1)) {
                pause.begun.complete(null);
                pause.ended.join();
            }
        });
    }

    /** Pauses the partition's directory once {@code append} has made the first record durable. */
    public void pauseAfter(Partition partition, Runnable append) throws InterruptedException {
        Pause pause = new Pause(partition.localLogOrException(), new CompletableFuture<>(), new CompletableFuture<>());
        pauses.put(partition.localLogOrException().parentDir(), pause);
        append.run();
        TestUtils.waitForCondition(pause.begun::isDone, "no flush has followed the append");
    }

    public void resume() {
        pauses.keySet().forEach(directory -> pauses.remove(directory).ended.complete(null));
    }
}
