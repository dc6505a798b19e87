// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.utils.ThreadUtils;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs flushes in parallel, so that the file system and the device can merge them. Threads exist only while they are
 * needed. They are never interrupted, because that would close the channel of a segment.
 */
final class Workers implements AutoCloseable {

    interface Step<T> {
        void run(T item) throws IOException;
    }

    /** One step for each of some items. After a failure, the remaining items are skipped. */
    static final class Batch<T> {
        private final List<T> items;
        private final Step<T> step;
        private final AtomicInteger taken = new AtomicInteger();
        private final Semaphore ended = new Semaphore(0);
        private final AtomicReference<Throwable> failure = new AtomicReference<>();

        private Batch(List<T> items, Step<T> step) {
            this.items = items;
            this.step = step;
        }

        private void work() {
            for (int i = taken.getAndIncrement(); i < items.size(); i = taken.getAndIncrement()) {
                try {
                    if (failure.get() == null) {
                        step.run(items.get(i));
                    }
                } catch (Throwable e) {
                    failure.compareAndSet(null, e);
                }
                ended.release();
            }
        }

        /** Takes part in the work, and waits for the rest. Call it once. */
        void finish() throws IOException {
            work();
            ended.acquireUninterruptibly(items.size());
            Throwable first = failure.get();
            if (first != null) {
                throw first instanceof IOException io ? io : new IOException(first);
            }
        }
    }

    private final ExecutorService pool =
        Executors.newCachedThreadPool(ThreadUtils.createThreadFactory("segment-flusher-%d", true));

    <T> Batch<T> start(List<T> items, int threads, Step<T> step) {
        Batch<T> batch = new Batch<>(items, step);
        for (int i = Math.min(threads, items.size()); i > 0 && batch.taken.get() < items.size(); i--) {
            pool.execute(batch::work);
        }
        return batch;
    }

    /** The calling thread is one of the threads, so a single item wakes no other. */
    <T> void run(List<T> items, int threads, Step<T> step) throws IOException {
        start(items, Math.min(threads, items.size()) - 1, step).finish();
    }

    ExecutorService pool() {
        return pool;
    }

    @Override
    public void close() {
        pool.shutdown();
        try {
            pool.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
