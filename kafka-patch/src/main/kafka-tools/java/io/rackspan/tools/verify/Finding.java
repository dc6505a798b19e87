// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import java.util.Locale;

/** Damage or a difference in one replica, from one offset up to, but not including, another. */
public record Finding(int broker, Kind kind, long from, long to) {

    public enum Kind {
        CORRUPT("has a wrong checksum, length or offset, or stray bytes"),
        MISSING("lacks records"),
        MISSING_START("lacks its oldest records, which have not expired"),
        MISSING_MARKER("lacks the marker that ends a transaction"),
        NOT_ABORTED("serves aborted records as committed"),
        NOT_COMMITTED("hides committed records as aborted"),
        DIFFERENT("differs from other replicas"),
        CONTRADICTED("agrees with most replicas, which can all be copies of a damaged one"),
        EXTRA("has records that other replicas have either lost or rightly removed");

        private final String text;

        Kind(String text) {
            this.text = text;
        }

        /** Completes a sentence that starts with the replica. */
        public String text() {
            return text;
        }

        /** True if the logs do not show which side of the difference is right. */
        boolean isAmbiguous() {
            return this == DIFFERENT || this == CONTRADICTED || this == EXTRA;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    boolean overlaps(Finding other) {
        return broker == other.broker && from < other.to && other.from < to;
    }

    boolean confirms(Finding earlier) {
        return kind == earlier.kind && overlaps(earlier);
    }
}
