// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

/** Something happened that never may. */
final class Violation extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** The kinds of violations, so that a shortened history fails for the same reason. */
    enum Kind { LOST, READ_THEN_LOST, ACKNOWLEDGED_UNDER_MINIMUM, APPENDED_UNDER_MINIMUM, HIGH_WATERMARK_FELL, NOT_ANSWERED, NOT_WRITABLE, NOT_READABLE, NOT_IN_FORCE, NOT_IN_LEDGER, LEDGER_UNSETTLED, NOT_ELECTABLE,
        TOO_FEW_COPIES, NO_LEADER, NOT_ELECTED, STALE_END_OFFSET, NOT_MARKED_TRUNCATED, REMOVED_WRONGLY, REJECTED_AFTER_REMOVAL, NOT_REJOINED,
        DIVERGED, FALSELY_LAGGING, OVER_FETCH_SIZE, DELETED_RETURNED, FAILED }

    final Kind kind;
    /** The terms of the record that is lost; null for other violations. */
    final transient FaultBudget.Terms terms;

    Violation(Kind kind, String text) {
        this(kind, text, null, null);
    }

    Violation(Kind kind, String text, FaultBudget.Terms terms, Throwable cause) {
        super(kind + ": " + text, cause);
        this.kind = kind;
        this.terms = terms;
    }
}
