// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.utils.ByteBufferUnmapper;
import org.apache.kafka.common.utils.Time;

import com.sun.management.HotSpotDiagnosticMXBean;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;

/**
 * The direct buffers that the fetchers of a broker share. It never waits for memory: a caller that gets no buffer uses
 * the heap. A buffer that is not given back is left to the garbage collector, and counts until it is collected.
 */
final class BufferPool {

    /** Copying a smaller response through the heap costs next to nothing. */
    static final int MIN_BYTES = 8 << 10;
    static final long IDLE_MS = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(BufferPool.class);
    private static final long MAX_BYTES = 256L << 20;
    private static final int HEAP_FRACTION = 16;
    /** Small responses must not keep the large buffers of a burst in use. */
    private static final int MAX_OVERSIZE = 4;
    private static final long NEVER = Long.MAX_VALUE;
    private static final Cleaner CLEANER = Cleaner.create(task -> new Thread(task, "fetch-buffer-cleaner"));
    private static BufferPool shared;

    /** A buffer, and the action that stops counting it. */
    record Block(ByteBuffer memory, Cleaner.Cleanable uncount) {
    }

    private record Idle(Block block, long untilMs) {
    }

    private final long maxBytes;
    private final IntFunction<ByteBuffer> allocator;
    private final Time time;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicBoolean isAnnounced = new AtomicBoolean();
    /** In the order in which they were given back. */
    private final List<Idle> idle = new ArrayList<>();
    private volatile long nextExpiryMs = NEVER;
    private long nextAllocationMs = Long.MIN_VALUE;

    /** @param allocator returns null if memory is short */
    BufferPool(long maxBytes, IntFunction<ByteBuffer> allocator, Time time) {
        this.maxBytes = maxBytes;
        this.allocator = allocator;
        this.time = time;
    }

    /** The pool of this JVM. */
    static synchronized BufferPool shared() {
        if (shared == null) {
            long limit = directMemoryLimit();
            List<BufferPoolMXBean> direct = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct")).toList();
            // At its limit the JVM collects garbage and sleeps for half a second. The sockets need direct memory too.
            IntFunction<ByteBuffer> allocator = size ->
                direct.stream().mapToLong(BufferPoolMXBean::getTotalCapacity).sum() + size <= limit / 2
                    ? ByteBuffer.allocateDirect(size) : null;
            shared = new BufferPool(budget(Runtime.getRuntime().maxMemory(), limit), allocator, Time.SYSTEM);
        }
        return shared;
    }

    static long budget(long heapBytes, long directBytes) {
        return Math.min(MAX_BYTES, Math.min(heapBytes, directBytes) / HEAP_FRACTION);
    }

    private static long directMemoryLimit() {
        try {
            long configured = Long.parseLong(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .getVMOption("MaxDirectMemorySize").getValue());
            return configured > 0 ? configured : Runtime.getRuntime().maxMemory();
        } catch (RuntimeException | LinkageError e) {
            LOG.info("Fetchers do not reuse buffers, because this JVM does not report MaxDirectMemorySize: {}",
                e.toString());
            return 0;
        }
    }

    /** The size of all buffers, whether in use or idle. */
    long bytes() {
        return bytes.get();
    }

    /** A buffer of at least that size with any content, or null. */
    Block take(int size) {
        if (size < MIN_BYTES || size > maxBytes) {
            return null;
        }
        long capacity = Long.highestOneBit(size - 1L) << 1;
        synchronized (this) {
            // The last one used is the likeliest to be in a cache, and the others can then expire.
            for (int i = idle.size() - 1; i >= 0; i--) {
                int found = idle.get(i).block().memory().capacity();
                if (found >= size && found <= MAX_OVERSIZE * capacity) {
                    return idle.remove(i).block();
                }
            }
            if (!reserve(capacity)) {
                return null;
            }
        }
        return allocate((int) capacity);
    }

    /** Takes back a buffer that nothing reads any more. */
    synchronized void give(Block block) {
        idle.add(new Idle(block, time.hiResClockMs() + IDLE_MS));
        nextExpiryMs = idle.get(0).untilMs();
    }

    /** Frees the buffers that have been idle for {@link #IDLE_MS}. */
    void expire() {
        if (nextExpiryMs != NEVER && time.hiResClockMs() >= nextExpiryMs) {
            freeIdleUntil(time.hiResClockMs());
        }
    }

    void freeIdle() {
        freeIdleUntil(NEVER);
    }

    private synchronized void freeIdleUntil(long timeMs) {
        while (!idle.isEmpty() && idle.get(0).untilMs() <= timeMs) {
            free(idle.remove(0).block());
        }
        nextExpiryMs = idle.isEmpty() ? NEVER : idle.get(0).untilMs();
    }

    /** Counts a new buffer, and frees idle ones of other sizes if that makes room for it. */
    private boolean reserve(long capacity) {
        long idleBytes = idle.stream().mapToLong(each -> each.block().memory().capacity()).sum();
        if (time.hiResClockMs() < nextAllocationMs || bytes.get() - idleBytes + capacity > maxBytes) {
            return false;
        }
        while (bytes.get() + capacity > maxBytes) {
            free(idle.remove(0).block());
        }
        bytes.addAndGet(capacity);
        return true;
    }

    private Block allocate(int capacity) {
        ByteBuffer memory = null;
        try {
            memory = allocator.apply(capacity);
        } catch (OutOfMemoryError e) {
            LOG.debug("Could not allocate a direct buffer of {} bytes, so fetchers use the heap", capacity, e);
        }
        if (memory != null) {
            if (!isAnnounced.getAndSet(true)) {
                LOG.info("Fetchers receive large responses in reused direct buffers of at most {} bytes in total.",
                    maxBytes);
            }
            return new Block(memory, CLEANER.register(memory, () -> bytes.addAndGet(-capacity)));
        }
        synchronized (this) {
            bytes.addAndGet(-capacity);
            nextAllocationMs = time.hiResClockMs() + IDLE_MS;
        }
        return null;
    }

    /** A broker may not collect its old generation for hours, so the memory is returned at once. */
    private static void free(Block block) {
        try {
            ByteBufferUnmapper.unmap("a fetch buffer", block.memory());
        } catch (IOException | RuntimeException e) {
            LOG.debug("Could not free a direct buffer, so the garbage collector has to", e);
        }
        block.uncount().clean();
    }
}
