// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import org.apache.kafka.metadata.ConfigRepository;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.metadata.RackRules;

/**
 * A broker that stopped while moving a replica between its directories, after the controller had accepted the target.
 * Kafka then replaces the source with the copy, although only the source has taken appends and flushes since.
 */
public final class InterruptedMove {

    private InterruptedMove() { }

    /** True if the move has to be resumed instead. A flushed source can have further records in the journal. */
    public static boolean keepsSource(UnifiedLog source, UnifiedLog copy, ConfigRepository repository) {
        return source.logEndOffset() > copy.logEndOffset() || repository instanceof MetadataCache metadata
            && RackRules.of(metadata).isFlushed(source.topicPartition().topic());
    }
}
