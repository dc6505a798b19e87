// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.TopicConfig;

import java.util.List;
import java.util.concurrent.TimeUnit;

/** A partition to verify. Its leader is -1 if it has none. */
public record Target(TopicIdPartition id, int leader, List<Integer> replicas, List<Integer> isr, Cleanup cleanup,
                     int maxBatchBytes) {

    /** The settings by which each replica removes records at its own pace. A negative retention is unlimited. */
    public record Cleanup(boolean isCompacted, long retentionMs, long retentionBytes, boolean isTiered) {

        private static final long CLOCK_SKEW_MS = TimeUnit.MINUTES.toMillis(5);
        private static final double SIZE_MARGIN = 0.9;

        public static Cleanup of(Config config, boolean wasCompacted) {
            String policy = config.get(TopicConfig.CLEANUP_POLICY_CONFIG).value();
            boolean deletes = policy.contains(TopicConfig.CLEANUP_POLICY_DELETE);
            return new Cleanup(wasCompacted || policy.contains(TopicConfig.CLEANUP_POLICY_COMPACT),
                deletes ? number(config, TopicConfig.RETENTION_MS_CONFIG) : -1,
                deletes ? number(config, TopicConfig.RETENTION_BYTES_CONFIG) : -1,
                Boolean.parseBoolean(config.get(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG).value().trim()));
        }

        private static long number(Config config, String name) {
            return Long.parseLong(config.get(name).value().trim());
        }

        boolean hasExpired(long ageMs) {
            return retentionMs >= 0 && ageMs > retentionMs;
        }

        /** True if a log may start after a batch of this age. A compacted log may have been of any size before. */
        boolean mayHaveExpired(long ageMs) {
            return isTiered || hasExpired(ageMs + CLOCK_SKEW_MS) || isCompacted && retentionBytes >= 0;
        }

        /** True if retention keeps nothing older than a log of this size. */
        boolean isFull(long bytes) {
            return retentionBytes >= 0 && bytes >= retentionBytes;
        }

        /** True if retention may have left a log of this estimated size. */
        boolean mayHaveLeft(double bytes) {
            return retentionBytes >= 0 && bytes >= SIZE_MARGIN * retentionBytes;
        }
    }
}
