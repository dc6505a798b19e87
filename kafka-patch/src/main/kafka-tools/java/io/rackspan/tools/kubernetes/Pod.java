// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.kubernetes;

/**
 * The pod of a broker or controller.
 *
 * @param uid       tells it from a successor of the same name; empty if the pod is absent
 * @param outdated  true if its StatefulSet would now create it differently
 * @param createdMs when Kubernetes created it
 * @param hasFailed true if its container does not run, or has been restarted
 */
record Pod(String name, String uid, int nodeId, boolean isController, boolean outdated, State state, long createdMs,
           boolean hasFailed) {

    enum State {
        /** It does not exist yet, or is shutting down. */
        ABSENT,
        /** It has not passed its startup probe, so it serves nothing. */
        STARTING,
        /** It has started, but is not ready. */
        UNREADY,
        READY
    }

    /** A pod that is still to be created counts as the youngest. */
    Pod(String name, String uid, int nodeId, boolean isController, boolean outdated, State state) {
        this(name, uid, nodeId, isController, outdated, state, Long.MAX_VALUE, state == State.ABSENT);
    }

    boolean isReady() {
        return state == State.READY;
    }

    boolean hasStarted() {
        return state == State.UNREADY || state == State.READY;
    }
}
