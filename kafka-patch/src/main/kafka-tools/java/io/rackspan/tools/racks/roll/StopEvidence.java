// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.roll.RollCluster.Fetches;
import io.rackspan.tools.racks.roll.RollCluster.Port;

/**
 * Decides whether a node has stopped since its command began. A closed port proves that. Firewalls often hide the ports
 * of controllers, and a gap in the node's metadata fetches must then do, although a long pause looks the same.
 */
final class StopEvidence {

    /** Three missed fetches, and less than the time in which a JVM starts Kafka. */
    static final long GAP_MS = 1_500;

    private final int id;
    private final Port port;
    private final boolean wasActiveController;
    private final boolean wasDown;
    private boolean hasGap;
    private long epoch = -1;
    private long epochSeenMs;

    StopEvidence(int id, Port port, Observation before) {
        this.id = id;
        this.port = port;
        wasActiveController = before.activeController() == id;
        wasDown = !port.wasOpen() && before.trouble(id) != null;
    }

    void add(Fetches fetches) {
        if (fetches.epoch() != epoch) { // A new active controller knows nothing of earlier fetches.
            epoch = fetches.epoch();
            epochSeenMs = fetches.nowMs();
        }
        hasGap |= fetches.nowMs() - fetches.lastFetchMs().getOrDefault(id, epochSeenMs) >= GAP_MS;
        // The brokers may need longer to find its successor than it needs to restart.
        hasGap |= wasActiveController && fetches.activeController() != id;
    }

    boolean hasStopped() {
        return wasDown || port.hasClosed() || hasGap && (!port.wasOpen() || port.hasDisconnected());
    }

    /** True while the port shows that the node has not started yet. */
    boolean isPortClosed() {
        return port.wasOpen() && !port.isOpen();
    }
}
