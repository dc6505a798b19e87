// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

/**
 * A registered broker, a voter of the controller quorum, or both.
 *
 * @param host the host of its advertised listener, which is that of the broker in a combined node; empty if unknown
 * @param rack empty if it has none, or if it is a controller that does not report it
 */
record Member(int id, String host, int port, String rack, boolean isBroker, boolean isController) {

    /** The value of process.roles. */
    String roles() {
        return isBroker && isController ? "broker,controller" : isBroker ? "broker" : "controller";
    }

    @Override
    public String toString() {
        return (isBroker && isController ? "node " : roles() + " ") + id;
    }
}
