// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;

import io.rackspan.durable.DurableLog;
import io.rackspan.flush.PendingFlushes;

import java.util.concurrent.CompletableFuture;

/**
 * The flush rounds of one replica, in place of GroupFlusher and its journal. It sets the durable end, which the real
 * FlushGate and HeldFetches read. A round follows each change of the log, unless the broker's flushes are slow and so
 * wait for a step.
 */
final class Flusher implements PendingFlushes {

    private final World world;
    private final HostedReplica replica;
    private boolean isOpen;
    private boolean isOn;
    private int end;
    private CompletableFuture<Void> round = new CompletableFuture<>();

    Flusher(World world, HostedReplica replica) {
        this.world = world;
        this.replica = replica;
    }

    /** A partition is opening its log, so no round may run yet. */
    void opened(MemoryLog log) {
        log.setDurable(durableEnd(log));
        isOpen = true;
        isOn = false;
        turn();
    }

    void closed() {
        isOpen = false;
        isOn = false;
    }

    /** The broker's metadata cache has changed. */
    void update() {
        if (isOpen && turn() && !isOn) {
            endRound();
        }
        changed();
    }

    /** Returns true if the flushes have started or stopped. */
    private boolean turn() {
        if (isOn == replica.broker.cache().rackRules().isFlushed(replica.set.name.topic())) {
            return false;
        }
        isOn = !isOn;
        end = world.isBroken(Rule.FLUSH_FOUND) ? replica.disk.entries.size() : 0;
        return true;
    }

    /** The log may have grown, or been truncated. */
    void changed() {
        if (isOn) {
            if (!world.isBroken(Rule.FLUSH_TRUNCATED)) {
                end = Math.min(end, replica.disk.entries.size());
            }
            if (!replica.broker.hasSlowFlushes) {
                flush();
            }
        }
    }

    /** Runs a round. Returns false if there is nothing to flush. */
    boolean flush() {
        if (!isOn || end == replica.disk.entries.size() && replica.disk.flushed == end) {
            return false;
        }
        replica.disk.flush();
        end = replica.disk.flushed;
        endRound();
        return true;
    }

    private void endRound() {
        round.complete(null);
        round = new CompletableFuture<>();
        replica.fetcher.flushed();
        replica.partition().flushGate().flushed();
    }

    /** What the log shows to its partition. */
    private DurableLog durableEnd(MemoryLog of) {
        return new DurableLog(of, of) {
            @Override
            public LogOffsetMetadata limit(LogOffsetMetadata logEnd) {
                return isDurable(logEnd.messageOffset) ? logEnd : new LogOffsetMetadata(end, 0, end);
            }

            @Override
            public boolean isDurable(long offset) {
                return !lacks(offset) || world.isBroken(Rule.FLUSH_LIMIT);
            }
        };
    }

    boolean isBehind() {
        return lacks(Long.MAX_VALUE);
    }

    private boolean lacks(long offset) {
        return isOn && end < Math.min(offset, replica.disk.entries.size());
    }

    @Override
    public boolean isOn() {
        return isOn;
    }

    @Override
    public Flush before(TopicPartition partition, long offset) {
        return lacks(offset) && !world.isBroken(Rule.FLUSH_HOLD) ? new Flush(directory(partition), round) : null;
    }

    @Override
    public String directory(TopicPartition partition) {
        return "memory";
    }
}
