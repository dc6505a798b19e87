// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import kafka.cluster.Partition;

import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.durable.DurableLog;
import io.rackspan.metadata.RackRules;

import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicBoolean;

import scala.Option;

/**
 * Has the log of one partition flushed while the metadata says so, and keeps its leader from confirming records beyond
 * the durable end. Each use asks the metadata cache, so a change applies before the broker acts on anything that
 * follows it in the metadata log.
 *
 * <p>Followers usually confirm a record after the leader has flushed it, and a flush then causes no work. A check that
 * is stopped by the durable end asks to be repeated, and then reads that end again, so it misses no flush.
 */
public final class FlushGate {

    private static final Reference<UnifiedLog> NO_LOG = new WeakReference<>(null);

    private final Partition partition;
    private final MetadataCache metadata;
    private final Flushes flushes;
    private final Runnable advance;
    private final AtomicBoolean isQueued = new AtomicBoolean();
    private volatile boolean isAwaited;
    private volatile Reference<UnifiedLog> flushedFuture = NO_LOG;

    /**
     * @param flushes null without a replica manager, in which case the gate neither starts nor stops the flushes
     * @param advance moves the high watermark and completes waiting requests; it is called without any lock
     */
    public FlushGate(Partition partition, MetadataCache metadata, Flushes flushes, Runnable advance) {
        this.partition = partition;
        this.metadata = metadata;
        this.flushes = flushes;
        this.advance = advance;
    }

    /** The lower of a new high watermark and the durable end. */
    public LogOffsetMetadata limit(UnifiedLog log, LogOffsetMetadata highWatermark) {
        DurableLog durable = durable(log);
        if (durable.limit(highWatermark).messageOffset >= highWatermark.messageOffset) {
            return highWatermark;
        }
        isAwaited = true;
        return durable.limit(highWatermark);
    }

    /** True if the leader counts as a holder of the records below the offset. */
    public boolean holds(UnifiedLog log, long offset) {
        DurableLog durable = durable(log);
        if (durable.isDurable(offset)) {
            return true;
        }
        isAwaited = true;
        return durable.isDurable(offset);
    }

    /** Starts or stops the flushes after a change of the metadata or of the log, also on an idle replica. */
    public void update() {
        Option<UnifiedLog> log = partition.log();
        if (log.isDefined()) {
            durable(log.get());
        }
    }

    /**
     * Flushes a future log when it has first caught up, without the partition's lock. The flush that replaces the log
     * holds that lock, and then has little left to do.
     */
    public void beforeMove() {
        Option<UnifiedLog> log = partition.log();
        Option<UnifiedLog> future = partition.futureLog();
        if (log.isDefined() && future.isDefined() && future.get() != flushedFuture.get()) {
            flushedFuture = new WeakReference<>(future.get());
            DurableLog.beforeReplacement(log.get(), future.get());
        }
    }

    /** The durable end has moved, or no longer applies. It does not block. */
    public void flushed() {
        if (isAwaited && isQueued.compareAndSet(false, true)) {
            Option<UnifiedLog> log = partition.log();
            if (flushes == null || log.isEmpty()) {
                checkAgain();
            } else {
                flushes.complete(log.get().parentDir(), this::checkAgain);
            }
        }
    }

    private void checkAgain() {
        isAwaited = false;
        isQueued.set(false);
        if (partition.isLeader()) {
            advance.run();
        }
    }

    DurableLog durable(UnifiedLog log) {
        DurableLog durable = DurableLog.of(log);
        if (flushes != null && durable.isOn() != isFlushed()) {
            turn(log, durable);
        }
        return durable;
    }

    private boolean isFlushed() {
        return RackRules.of(metadata).isFlushed(partition.topic());
    }

    /** It asks again under the monitor, so a thread that has read older metadata cannot undo a newer change. */
    private synchronized void turn(UnifiedLog log, DurableLog durable) {
        if (isFlushed()) {
            flushes.turnOn(log, this::flushed);
        } else {
            durable.turnOff();
        }
        flushed();
    }
}
