// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.common.utils.Time;

import io.rackspan.config.FailoverTimes;

/** When the active controller last accepted a heartbeat of this broker. One thread writes it, and any may read it. */
public final class ControllerContact {

    private static final long LOST_MS = FailoverTimes.SESSION_MS / 2;
    private static final long NEVER = Long.MIN_VALUE;

    private final Time time;
    private volatile long answeredMs = NEVER;
    private volatile long regainedMs = NEVER;
    private volatile boolean isUncleanByDefault;

    public ControllerContact(Time time) {
        this.time = time;
    }

    public void answered() {
        long nowMs = time.hiResClockMs();
        if (silentMs() > LOST_MS) {
            regainedMs = nowMs;
        }
        answeredMs = nowMs;
    }

    public void setUncleanByDefault(boolean isUnclean) {
        isUncleanByDefault = isUnclean;
    }

    /** True if the last answer said that topics without a value of their own may have unclean elections. */
    public boolean isUncleanByDefault() {
        return isUncleanByDefault;
    }

    /** 0 until the first answer. */
    public long silentMs() {
        return answeredMs == NEVER ? 0 : time.hiResClockMs() - answeredMs;
    }

    /** True if several heartbeats are unanswered, or were less than this time ago. */
    public boolean wasLostWithin(long ms) {
        return silentMs() > LOST_MS || regainedMs > time.hiResClockMs() - ms;
    }
}
