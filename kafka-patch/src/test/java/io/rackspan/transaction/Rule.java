// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

/** The rules that a {@link History} can run without, each with the failure that its removal must cause. */
enum Rule {
    SHORTCUT_NEEDS_REPLICATION("hangs", 20),
    VERIFICATION_NEEDS_REPLICATION("hangs", 6),
    LOADED_RECORDS_NEED_REPLICATION("hangs", 199),
    LOADED_OUTCOMES_NEED_REPLICATION("has the outcomes", 0),
    ADDITION_IS_ANSWERED_AFTER_REPLICATION("hangs", 3),
    CALLBACK_CHECKS_COORDINATOR_EPOCH("hangs", 6),
    CALLBACK_KEEPS_LATER_PENDING_STATE("does not have a pending state", 43),
    FAILED_APPEND_APPLIES_NOTHING("is not in the log", 4),
    PREPARE_WAITS_FOR_REPLICATION("has the outcomes", 27),
    INITIALIZATION_WAITS_FOR_REPLICATION("was given out twice", 2),
    MARKERS_ARE_COLLECTED("a second marker request", 5),
    DISCONNECTION_ENDS_COLLECTION("cannot commit", 5),
    DISCONNECTION_REROUTES_MARKERS("a former leader", 133),
    ENTRIES_HANDLE_OWN_RESULTS("while trying to remove partitions", 133);

    final String failure;

    /** The search for that failure starts here. If the histories change, it only takes longer. */
    final int firstSeed;

    Rule(String failure, int firstSeed) {
        this.failure = failure;
        this.firstSeed = firstSeed;
    }
}
