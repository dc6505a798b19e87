// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import java.util.Locale;

/** Damage in one replica, from one offset up to, but not including, another. */
public record Finding(int broker, Kind kind, long from, long to) {

    public enum Kind {
        CORRUPT("has a wrong checksum, length or offset, or stray bytes"),
        MISSING("lacks records"),
        MISSING_START("lacks its oldest records, which have not expired"),
        DIFFERENT("differs from other replicas"),
        NOT_ABORTED("serves aborted records as committed"),
        EXTRA("has records that most replicas lack, so it may have missed their tombstones");

        private final String text;

        Kind(String text) {
            this.text = text;
        }

        /** Completes a sentence that starts with the replica. */
        public String text() {
            return text;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    boolean overlaps(Finding other) {
        return broker == other.broker && from < other.to && other.from < to;
    }
}
