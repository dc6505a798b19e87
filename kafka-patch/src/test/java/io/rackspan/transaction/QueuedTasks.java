// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.server.util.Scheduler;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ScheduledFuture;

/** A scheduler whose tasks run when the test says so. */
final class QueuedTasks implements Scheduler {

    private final Queue<Runnable> tasks = new ArrayDeque<>();

    boolean hasTasks() {
        return !tasks.isEmpty();
    }

    void runAll() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Override
    public ScheduledFuture<?> schedule(String name, Runnable task, long delayMs, long periodMs) {
        tasks.add(task);
        return null;
    }

    @Override
    public void startup() {
    }

    @Override
    public void shutdown() {
    }

    @Override
    public void resizeThreadPool(int newSize) {
    }
}
