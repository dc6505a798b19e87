// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.server.util.Scheduler;

import io.rackspan.partition.isr.StallWatch;

import java.util.concurrent.ScheduledFuture;

/** The real {@link StallWatch} of one process, whose rounds run only when a step says so. Otherwise it is paused. */
final class WatchRounds implements Scheduler {

    static final long ROUND_MS = 50;
    static final long THRESHOLD_MS = 250;
    static final long STARTUP_MS = 3_000;

    final StallWatch watch;

    private Runnable next;

    WatchRounds(World world) {
        var settings = new StallWatch.Settings(true, THRESHOLD_MS, STARTUP_MS, SimulatedPartition.LAG_MS);
        watch = new StallWatch(settings, this, world.time, () -> { });
    }

    /** Lets the time of one round pass on all brokers. Returns false, without doing so, if none has a round due. */
    static boolean run(World world) {
        if (world.brokers.stream().noneMatch(broker -> broker.isRunning() && broker.rounds().next != null)) {
            return false;
        }
        world.time.sleep(ROUND_MS);
        for (Broker broker : world.brokers) {
            Runnable round = broker.isRunning() ? broker.rounds().next : null;
            if (round != null) {
                broker.rounds().next = null;
                broker.replicas.forEach(replica -> replica.removals.beforeRound());
                EarlyRemovalKnockout.during(world, broker, round);
                broker.replicas.forEach(replica -> replica.removals.afterRound());
            }
        }
        world.check();
        return true;
    }

    @Override
    public ScheduledFuture<?> schedule(String name, Runnable task, long delayMs, long periodMs) {
        next = task;
        return null;
    }

    @Override
    public void startup() { }

    @Override
    public void shutdown() { }

    @Override
    public void resizeThreadPool(int newSize) { }
}
