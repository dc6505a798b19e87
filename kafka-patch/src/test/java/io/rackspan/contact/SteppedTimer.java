// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.BrokerState;

import io.rackspan.config.FailoverSettings;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The timer of a {@link ContactReporter} in a simulated broker. It stands still while that broker is paused. */
public final class SteppedTimer extends ScheduledThreadPoolExecutor {

    private final Time time;
    private Runnable periodic = () -> { };
    private long periodMs;
    private long dueMs;

    public SteppedTimer(Time time) {
        super(0);
        this.time = time;
    }

    /** A reporter on this timer. The simulation sends the heartbeats by its own clock. */
    public ContactReporter reporter(int brokerId, FailoverSettings settings, int fetchWaitMs, PeerContacts contacts) {
        return new ContactReporter(brokerId, () -> settings, fetchWaitMs, contacts, () -> BrokerState.RUNNING,
            () -> { }, time, this);
    }

    /** Runs the periodic task if it is due. */
    public void step() {
        if (time.milliseconds() >= dueMs) {
            dueMs = time.milliseconds() + periodMs;
            periodic.run();
        }
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long delay, long period, TimeUnit unit) {
        periodic = task;
        periodMs = unit.toMillis(period);
        return schedule(() -> { }, 1, TimeUnit.DAYS);
    }
}
