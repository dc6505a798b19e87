// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.verify;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** The kinds of damage to one segment of a stopped replica. */
enum Damage {
    CHANGED_BYTE, CHANGED_BASE_OFFSET, CUT_SEGMENT, LOST_SEGMENT, LOST_BATCH, LOST_MARKER, LOST_TRANSACTION_INDEX,
    LOST_MARKER_AND_INDEX, CHANGED_TRANSACTION_INDEX, OTHER_HISTORY;

    /** The position of the low byte of the first offset in an entry of a transaction index. */
    static final int FIRST_OFFSET_BYTE = 17;

    void apply(DiskReplica replica, long segment, Random random) throws IOException {
        Path log = replica.file(segment, ".log");
        Path index = replica.file(segment, ".txnindex");
        switch (this) {
            case CHANGED_BYTE -> flipBit(log, random.nextInt(1 + (int) Files.size(log)), random);
            case CHANGED_BASE_OFFSET -> replaceAny(replica, segment, random, __ -> true, batch -> {
                byte[] bytes = bytes(batch);
                bytes[Long.BYTES - 1] ^= (byte) (1 << random.nextInt(3));
                return bytes;
            });
            case CUT_SEGMENT ->
                Files.write(log, Arrays.copyOf(Files.readAllBytes(log), random.nextInt(1 + (int) Files.size(log))));
            case LOST_SEGMENT -> Files.delete(log);
            case LOST_BATCH -> replaceAny(replica, segment, random, __ -> true, __ -> new byte[0]);
            case LOST_MARKER -> replaceAny(replica, segment, random, RecordBatch::isControlBatch, __ -> new byte[0]);
            case LOST_TRANSACTION_INDEX -> Files.deleteIfExists(index);
            case LOST_MARKER_AND_INDEX -> {
                LOST_MARKER.apply(replica, segment, random);
                LOST_TRANSACTION_INDEX.apply(replica, segment, random);
            }
            case CHANGED_TRANSACTION_INDEX -> flipBit(index, FIRST_OFFSET_BYTE, random);
            case OTHER_HISTORY ->
                replaceAny(replica, segment, random, batch -> !batch.isControlBatch(), batch -> other(batch, random));
        }
    }

    /** Removes the batch at an offset from a segment, and leaves all other files valid. */
    static void loseBatch(DiskReplica replica, long segment, long offset) throws IOException {
        replace(replica, segment, offset, __ -> new byte[0]);
    }

    private static void flipBit(Path file, int position, Random random) throws IOException {
        if (Files.exists(file) && position < Files.size(file)) {
            byte[] bytes = Files.readAllBytes(file);
            bytes[position] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            Files.write(file, bytes);
        }
    }

    private static byte[] other(RecordBatch batch, Random random) {
        SimpleRecord[] records = LongStream.range(batch.baseOffset(), batch.nextOffset())
            .mapToObj(__ -> new SimpleRecord(batch.maxTimestamp(), Utils.utf8("" + random.nextInt(30)), new byte[1]))
            .toArray(SimpleRecord[]::new);
        return bytes(MemoryRecords.withRecords(batch.baseOffset(), Compression.NONE, 0, records).firstBatch());
    }

    private static void replaceAny(DiskReplica replica, long segment, Random random, Predicate<RecordBatch> isEligible,
                                   Function<RecordBatch, byte[]> change) throws IOException {
        List<MutableRecordBatch> eligible = batches(replica, segment).stream().filter(isEligible).toList();
        if (!eligible.isEmpty()) {
            replace(replica, segment, eligible.get(random.nextInt(eligible.size())).baseOffset(), change);
        }
    }

    static void replace(DiskReplica replica, long segment, long offset, Function<RecordBatch, byte[]> change)
            throws IOException {
        ByteArrayOutputStream changed = new ByteArrayOutputStream();
        for (RecordBatch batch : batches(replica, segment)) {
            changed.write(batch.baseOffset() == offset ? change.apply(batch) : bytes(batch));
        }
        Files.write(replica.file(segment, ".log"), changed.toByteArray());
        Files.write(replica.file(segment, ".index"), new byte[0]);
    }

    private static List<MutableRecordBatch> batches(DiskReplica replica, long segment) throws IOException {
        List<MutableRecordBatch> batches = new ArrayList<>();
        MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(replica.file(segment, ".log")))).batches()
            .forEach(batches::add);
        return batches;
    }

    static byte[] bytes(RecordBatch batch) {
        ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
        batch.writeTo(bytes);
        return bytes.array();
    }
}
