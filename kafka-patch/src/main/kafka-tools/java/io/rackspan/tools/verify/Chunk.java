// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/** One fetch response: the valid batches at its start, and the bytes that follow them. */
final class Chunk {

    /** A batch starts with its offset and the number of bytes after these two fields. */
    private static final int PREFIX_BYTES = Long.BYTES + Integer.BYTES;

    final Deque<Batch> batches = new ArrayDeque<>();
    final Errors error;
    final long highWatermark;

    private ByteBuffer bytes;
    private int validBytes;
    private boolean hasInvalidBatch;

    /** @param isStable true if the response is to a read_committed fetch */
    Chunk(FetchResponseData.PartitionData data, boolean isStable) {
        error = Errors.forCode(data.errorCode());
        highWatermark = data.highWatermark();
        // Takes the buffer without a copy, and without naming MemoryRecords.
        new ByteBufferAccessor(null) {
            @Override
            public void writeByteBuffer(ByteBuffer records) {
                bytes = records.slice();
            }
        }.writeRecords(FetchResponse.recordsOrFail(data));
        split();
        if (isStable) {
            decide(data.abortedTransactions() == null ? List.of() : data.abortedTransactions());
        }
    }

    private void split() {
        while (size() - validBytes >= PREFIX_BYTES) {
            int length = bytes.getInt(validBytes + Long.BYTES);
            if (length > size() - validBytes - PREFIX_BYTES) {
                return;
            }
            try {
                batches.add(new Batch(bytes.slice(validBytes, PREFIX_BYTES + Math.max(0, length))));
            } catch (KafkaException | IndexOutOfBoundsException e) {
                hasInvalidBatch = true;
                return;
            }
            validBytes += PREFIX_BYTES + length;
        }
    }

    private void decide(List<AbortedTransaction> transactions) {
        var ahead = new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
        ahead.addAll(transactions);
        Map<Long, Long> aborting = new HashMap<>();
        for (Batch batch : batches) {
            while (!ahead.isEmpty() && ahead.peek().firstOffset() < batch.next) {
                AbortedTransaction begun = ahead.poll();
                aborting.put(begun.producerId(), begun.firstOffset());
            }
            if (batch.isAbort) {
                aborting.remove(batch.producerId);
            } else if (batch.state == Batch.State.UNDECIDED) {
                Long firstOffset = batch.isTransactional ? aborting.get(batch.producerId) : null;
                batch.state = firstOffset == null ? Batch.State.COMMITTED : Batch.State.ABORTED;
                batch.abortedFrom = firstOffset == null ? -1 : firstOffset;
            }
        }
    }

    int size() {
        return bytes.limit();
    }

    /** True if damage follows the valid batches. A broker always returns the whole first batch. */
    boolean isDamaged() {
        return error != Errors.NONE || hasInvalidBatch || validBytes == 0 && size() > 0;
    }

    /** The beginning of the batch that did not fit. */
    ByteBuffer rest() {
        return bytes.slice(validBytes, size() - validBytes);
    }

    /** The length that the batch that did not fit claims to have, or 0. */
    int restLength() {
        return size() - validBytes < PREFIX_BYTES ? 0 : bytes.getInt(validBytes + Long.BYTES);
    }

    boolean startsWith(ByteBuffer prefix) {
        return size() >= prefix.remaining() && bytes.slice(0, prefix.remaining()).equals(prefix);
    }
}
