// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.config.ServerLogConfigs;
import org.apache.kafka.storage.internals.log.UnifiedLog;

/**
 * Completes a flush that flush.messages required and a crash prevented. The records are still in the page cache, so the
 * replica would confirm them, or acknowledge their retry, without another append and thus without a flush.
 */
final class DueFlush {

    private DueFlush() { }

    static void complete(UnifiedLog log, MetadataImage image) {
        // Kafka can load the logs before it applies a dynamic default.
        String dynamic = image.configs().configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, ""))
            .get(ServerLogConfigs.LOG_FLUSH_INTERVAL_MESSAGES_CONFIG);
        long interval = dynamic != null && dynamic.trim().equals("1") ? 1 : log.config().flushInterval;
        if (log.logEndOffset() - log.recoveryPoint() >= interval) {
            log.flush(false);
        }
    }
}
