// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.metadata.MetadataRecordType;
import org.apache.kafka.common.utils.ByteUtils;
import org.apache.kafka.server.common.OffsetAndEpoch;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the records of the metadata log whose loss matters. The others are Raft's control records, no-ops, and those
 * that only tell which nodes run: nodes register again, and the effects on partitions have their own records. A change
 * of an ISR does matter, because its loss makes a replica electable that lacks acknowledged records.
 */
final class MetadataChanges {

    /** Bounds a search on the Raft thread. An idle cluster writes this many batches in about 17 minutes. */
    static final int MAX_BATCHES = 2000;

    private static final Logger LOG = LoggerFactory.getLogger(MetadataChanges.class);
    private static final Set<Integer> HARMLESS = Stream.of(
        MetadataRecordType.NO_OP_RECORD,
        MetadataRecordType.REGISTER_BROKER_RECORD,
        MetadataRecordType.UNREGISTER_BROKER_RECORD,
        MetadataRecordType.FENCE_BROKER_RECORD,
        MetadataRecordType.UNFENCE_BROKER_RECORD,
        MetadataRecordType.BROKER_REGISTRATION_CHANGE_RECORD,
        MetadataRecordType.REGISTER_CONTROLLER_RECORD
    ).map(type -> (int) type.id()).collect(Collectors.toUnmodifiableSet());

    private MetadataChanges() {
    }

    /**
     * The last record of the last batch with a change, among the offsets from {@code start} to before {@code end}. If
     * the search ends early, the oldest batch that it has read stands for the changes before it.
     */
    static Optional<OffsetAndEpoch> last(MetadataGuard.Log log, long start, long end) {
        long first = Math.max(start, log.startOffset().getAsLong());
        OffsetAndEpoch oldest = null;
        long offset = end - 1;
        try {
            for (int count = 0; offset >= first && count < MAX_BATCHES; count++) {
                var batches = log.read().apply(offset).records.batches().iterator();
                var batch = batches.hasNext() ? batches.next() : null;
                if (batch == null || batch.baseOffset() > offset) {
                    break; // A snapshot covers this gap.
                }
                oldest = new OffsetAndEpoch(batch.lastOffset(), batch.partitionLeaderEpoch());
                if (!batch.isControlBatch()) {
                    for (var record : batch) {
                        if (isChange(record.value())) {
                            return Optional.of(oldest);
                        }
                    }
                }
                offset = batch.baseOffset() - 1;
            }
        } catch (KafkaException | UncheckedIOException e) {
            LOG.warn("Cannot read offset {} of the metadata log: {}", offset, e.toString());
        }
        return offset < first ? Optional.empty() : Optional.ofNullable(oldest);
    }

    /** A value starts with the version of its frame and the type of the record. */
    private static boolean isChange(ByteBuffer value) {
        ByteUtils.readUnsignedVarint(value);
        return !HARMLESS.contains(ByteUtils.readUnsignedVarint(value));
    }
}
