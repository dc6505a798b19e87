// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import java.util.BitSet;

/** The share of the most recent samples in which a directory was slow. One thread adds samples, and any may read. */
final class SlowShare {

    private final int samples;
    private final BitSet slow = new BitSet();
    private int next;
    private volatile int percent;

    SlowShare(int samples) {
        this.samples = samples;
    }

    void add(boolean isSlow) {
        slow.set(next, isSlow);
        next = (next + 1) % samples;
        percent = 100 * slow.cardinality() / samples;
    }

    int percent() {
        return percent;
    }
}
