// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

/**
 * The pod of a broker or controller.
 *
 * @param uid      tells it from a successor of the same name; empty if the pod is absent
 * @param outdated true if its StatefulSet would now create it differently
 */
record Pod(String name, String uid, int nodeId, boolean isController, boolean outdated, State state) {

    enum State {
        /** It does not exist yet, or is shutting down. */
        ABSENT,
        /** It has not passed its startup probe, so it serves nothing. */
        STARTING,
        /** It has started, but is not ready. */
        UNREADY,
        READY
    }

    boolean hasStarted() {
        return state == State.UNREADY || state == State.READY;
    }
}
