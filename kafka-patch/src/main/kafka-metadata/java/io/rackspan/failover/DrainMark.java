// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import java.util.Map;

/**
 * The cluster default that marks a broker as drained. The id is in the name, because Kafka does not describe the value
 * of a setting that it does not know.
 */
public final class DrainMark {

    public static final String PREFIX = "rackspan.drained.";

    /** The value with which an operator lets planned moves discard what only that broker has. */
    public static final String FORCED = "force";

    /** Part of the error message of an election that only a forced drain would make now. */
    public static final String REFUSAL = "other replicas may lack records that the leader has acknowledged with acks=1";

    private DrainMark() {
    }

    public static boolean isForced(Map<String, String> clusterDefaults, int broker) {
        return FORCED.equals(clusterDefaults.get(PREFIX + broker));
    }
}
