// SPDX-License-Identifier: Apache-2.0
package io.rackspan.clients;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;

/** The producer and consumer setting that controls whether the client leaves an unreachable leader early. */
public final class LeaderCheckConfig {

    public static final String ENABLE_CONFIG = "unreachable.leader.check.enable";

    private static final String ENABLE_DOC =
        "When a broker leaves a request or a connection attempt unanswered for a second, ask other brokers for " +
        "metadata. If the broker has been replaced as leader or fenced, close the connection and retry without " +
        "waiting for <code>request.timeout.ms</code>. A producer without idempotence sends new records to the new " +
        "leader, but keeps waiting for the requests that it has already sent. This applies from level 3 of " +
        "<code>rackspan.version</code>, to clients of a topic whose <code>min.insync.racks</code> is above 1.";

    private LeaderCheckConfig() {
    }

    /** Adds the setting to the definition of a client's configuration. */
    public static void define(ConfigDef definition) {
        definition.define(ENABLE_CONFIG, ConfigDef.Type.BOOLEAN, true, ConfigDef.Importance.LOW, ENABLE_DOC);
    }

    /** False if the setting is off, or if this kind of client does not have it. */
    public static boolean isEnabled(AbstractConfig config) {
        return config.values().containsKey(ENABLE_CONFIG) && config.getBoolean(ENABLE_CONFIG);
    }

    /** True for a producer whose retries cannot duplicate records. */
    public static boolean isIdempotent(AbstractConfig config) {
        return Boolean.TRUE.equals(config.values().get("enable.idempotence"));
    }
}
