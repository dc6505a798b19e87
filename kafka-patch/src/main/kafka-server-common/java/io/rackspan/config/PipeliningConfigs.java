// SPDX-License-Identifier: Apache-2.0
package io.rackspan.config;

import org.apache.kafka.common.config.ConfigDef;

/** The broker settings of read-ahead, fetch streams, the relay and pipelined transactions. */
public final class PipeliningConfigs {

    public static final String READ_AHEAD_ENABLE = "produce.read.ahead.enable";
    public static final String READ_AHEAD_NON_IDEMPOTENT_ENABLE = "produce.read.ahead.non.idempotent.enable";
    public static final String FETCH_STREAM_ENABLE = "replica.fetch.stream.enable";
    public static final String FETCH_STREAM_MIN_RTT_MS = "replica.fetch.stream.min.rtt.ms";
    public static final String RELAY_ENABLE = "replica.fetch.relay.enable";
    public static final String TRANSACTION_PIPELINING_ENABLE = "transaction.pipelining.enable";

    private static final String SCOPE =
        " It applies from level 3 of <code>rackspan.version</code>, where <code>min.insync.racks</code> is above 1.";

    public static final ConfigDef CONFIG_DEF = new ConfigDef()
        .define(READ_AHEAD_ENABLE, ConfigDef.Type.BOOLEAN, true, ConfigDef.Importance.LOW,
            "Whether the broker appends the next request of an idempotent producer while earlier requests wait for " +
            "replication. Appends and responses keep their order." + SCOPE)
        .define(READ_AHEAD_NON_IDEMPOTENT_ENABLE, ConfigDef.Type.BOOLEAN, false, ConfigDef.Importance.LOW,
            "Whether <code>" + READ_AHEAD_ENABLE + "</code> also covers producers without idempotence. After a " +
            "leader change or a disconnection, their retries can then duplicate up to 32 requests instead of one.")
        .define(FETCH_STREAM_ENABLE, ConfigDef.Type.BOOLEAN, true, ConfigDef.Importance.LOW,
            "Whether a follower keeps several fetch requests waiting at a distant leader, so that new records are " +
            "sent at once. Both brokers must enable it, and <code>replica.fetch.min.bytes</code> must be 1." + SCOPE)
        .define(FETCH_STREAM_MIN_RTT_MS, ConfigDef.Type.INT, 4, ConfigDef.Range.atLeast(0), ConfigDef.Importance.LOW,
            "The round-trip time to a leader from which a follower uses a fetch stream. It returns to ordinary " +
            "fetches below half of this time. See <code>" + FETCH_STREAM_ENABLE + "</code>.")
        .define(RELAY_ENABLE, ConfigDef.Type.BOOLEAN, false, ConfigDef.Importance.MEDIUM,
            "Whether a follower copies records from a replica in its own rack when the leader is in another, so " +
            "that each record enters a rack once. All three brokers must enable it, and the leader needs <code>" +
            EarlyRemovalConfigs.EARLY_REMOVAL_ENABLE + "</code>." + SCOPE)
        .define(TRANSACTION_PIPELINING_ENABLE, ConfigDef.Type.BOOLEAN, true, ConfigDef.Importance.LOW,
            "Whether the transaction coordinator accepts the next change of a transaction while the previous one is " +
            "being replicated, and combines markers. Leaders then also retry adding a partition sooner and for up to " +
            "a second, unless <code>add.partitions.to.txn.retry.backoff.ms</code> or its maximum is set. It applies " +
            "from level 3 of <code>rackspan.version</code>, once any topic requires several racks.");

    private PipeliningConfigs() {
    }
}
