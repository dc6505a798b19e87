// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import java.util.Locale;

/** Why a mate stops copying from a relay for a while. */
enum Fallback {
    /** The relay has sent nothing for too long. */
    SILENT,
    DISCONNECTED,
    /** The relay has answered as an ordinary broker does, or has rejected the request. */
    REFUSED,
    /** The relay has other bytes than the leader. This and the next reason affect only one partition. */
    MISMATCH,
    /** The relay has no such log, cannot read these offsets, or has lacked them for long. */
    MISSING;

    String tag() {
        return name().toLowerCase(Locale.ROOT);
    }
}
