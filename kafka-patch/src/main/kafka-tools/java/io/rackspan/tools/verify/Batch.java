// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.utils.BufferSupplier;
import org.apache.kafka.common.utils.Crc32C;
import org.apache.kafka.common.utils.Utils;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** A record batch with a valid checksum. It names none of Kafka's record classes, whose package depends on the base. */
final class Batch {

    /** How a replica presents a batch to a read_committed consumer, which does not get undecided ones yet. */
    enum State { COMMITTED, ABORTED, UNDECIDED, MARKER }

    /** The hashes of a record's key and of its whole content. */
    record Entry(long key, int content, boolean isTombstone) { }

    private static final short ABORT = 0;

    final long base;
    final long next;
    final int leaderEpoch;
    final long producerId;
    final long timestamp;
    final boolean isEmpty;

    /** True if compaction has removed none of its records. */
    final boolean isWhole;
    final boolean isTransactional;
    final boolean isAbort;
    State state;

    /** Where the transaction of an aborted batch begins, according to the replica's transaction index. */
    long abortedFrom;

    private final ByteBuffer bytes;
    private Map<Long, Entry> entries;

    /** @throws KafkaException if the bytes are not a valid batch */
    Batch(ByteBuffer bytes) {
        var batch = new ByteBufferAccessor(bytes.duplicate()).readRecords(bytes.remaining()).batchIterator().next();
        batch.ensureValid();
        this.bytes = bytes;
        base = batch.baseOffset();
        next = batch.nextOffset();
        producerId = batch.producerId();
        timestamp = batch.maxTimestamp();
        leaderEpoch = batch.partitionLeaderEpoch();
        isEmpty = Objects.equals(batch.countOrNull(), 0);
        isWhole = Objects.requireNonNullElse(batch.countOrNull(), 1) == next - base;
        isTransactional = batch.isTransactional();
        isAbort = batch.isControlBatch() && !isEmpty && markerType(batch.iterator().next().key()) == ABORT;
        state = batch.isControlBatch() ? State.MARKER : State.UNDECIDED;
    }

    int size() {
        return bytes.remaining();
    }

    boolean isCopyOf(Batch other) {
        return other != null && (other == this || bytes.equals(other.bytes));
    }

    /** True if compaction can have made both from the same batch. */
    boolean hasSameOrigin(Batch other) {
        return leaderEpoch == other.leaderEpoch && producerId == other.producerId && entries().entrySet().stream()
            .allMatch(own -> other.entries().getOrDefault(own.getKey(), own.getValue()).equals(own.getValue()));
    }

    /** The records that have a key, by offset. */
    Map<Long, Entry> entries() {
        if (entries == null) {
            entries = new HashMap<>();
            var batch = new ByteBufferAccessor(bytes.duplicate()).readRecords(size()).batchIterator().next();
            try (var records = batch.streamingIterator(BufferSupplier.NO_CACHING)) {
                records.forEachRemaining(record -> {
                    if (record.hasKey()) {
                        long key = (long) Utils.murmur2(Utils.toArray(record.key())) << 32 | crc(record.key());
                        int content =
                            Objects.hash(record.timestamp(), crc(record.value()), Arrays.hashCode(record.headers()));
                        entries.put(record.offset(), new Entry(key, content, !record.hasValue()));
                    }
                });
            }
        }
        return entries;
    }

    /** The key of a marker consists of a version and a type. */
    private static short markerType(ByteBuffer key) {
        return key.getShort(key.position() + Short.BYTES);
    }

    private static long crc(ByteBuffer field) {
        return field == null ? 0 : Crc32C.compute(field, 0, field.remaining());
    }
}
