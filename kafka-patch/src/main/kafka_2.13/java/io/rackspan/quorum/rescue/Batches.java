// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import org.apache.kafka.common.message.KRaftVersionRecord;
import org.apache.kafka.common.message.VotersRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.utils.BufferSupplier;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.internals.RecordsIterator;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.KRaftVersion;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Predicate;

/**
 * Reads and encodes batches of the metadata log. Kafka's own log would repair the files that it opens. The record
 * classes are never named, because their package differs between Kafka versions.
 */
final class Batches {

    /** The offset and the length that start a batch. */
    private static final int PREFIX_BYTES = Long.BYTES + Integer.BYTES;
    private static final int MAX_BYTES = 2 * KafkaRaftClient.MAX_BATCH_SIZE_BYTES;
    private static final LogContext CONTEXT = new LogContext();

    /**
     * @param bytes     the length of the valid start of a file
     * @param isDamaged true if more follows than a cut-off batch or zeros, which a power cut leaves
     */
    record Valid(long bytes, boolean isDamaged) { }

    private Batches() {
    }

    /** Passes the batches of a file to the visitor, up to the first that is invalid or that the visitor rejects. */
    static Valid read(Path file, Predicate<Batch<ApiMessageAndVersion>> visitor) throws IOException {
        long position = 0;
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
            for (byte[] prefix; (prefix = in.readNBytes(PREFIX_BYTES)).length == PREFIX_BYTES;) {
                int length = ByteBuffer.wrap(prefix).getInt(Long.BYTES);
                if (length <= 0 || length > MAX_BYTES) {
                    return new Valid(position, length != 0 || !hasOnlyZeros(in));
                }
                byte[] bytes = Arrays.copyOf(prefix, PREFIX_BYTES + length);
                if (in.readNBytes(bytes, PREFIX_BYTES, length) < length) {
                    break;
                }
                Batch<ApiMessageAndVersion> batch = decode(bytes);
                if (batch == null || !visitor.test(batch)) {
                    return new Valid(position, true);
                }
                position += bytes.length;
            }
        }
        return new Valid(position, false);
    }

    private static boolean hasOnlyZeros(InputStream in) throws IOException {
        int next = 0;
        while (next == 0) {
            next = in.read();
        }
        return next < 0;
    }

    /** Null unless the checksum matches and this build can read every record. */
    private static Batch<ApiMessageAndVersion> decode(byte[] bytes) {
        try (var batches = new RecordsIterator<>(new ByteBufferAccessor(ByteBuffer.wrap(bytes))
                .readRecords(bytes.length), MetadataRecordSerde.INSTANCE, BufferSupplier.NO_CACHING, MAX_BYTES, true,
                CONTEXT)) {
            return batches.next();
        } catch (RuntimeException e) {
            return null;
        }
    }

    /** The control records that make the quorum dynamic and replace its voters. */
    @SuppressWarnings("static")
    static byte[] newQuorum(long offset, int epoch, long nowMs, VotersRecord voters) {
        var records = new ByteBufferAccessor(ByteBuffer.allocate(0)).readRecords(0);
        KRaftVersion dynamic = KRaftVersion.KRAFT_VERSION_1;
        ByteBuffer first = records.withKRaftVersionRecord(offset, nowMs, epoch, ByteBuffer.allocate(256),
            new KRaftVersionRecord().setVersion(dynamic.kraftVersionRecordVersion())
                .setKRaftVersion(dynamic.featureLevel())).buffer();
        ByteBuffer second =
            records.withVotersRecord(offset + 1, nowMs, epoch, ByteBuffer.allocate(4096), voters).buffer();
        return ByteBuffer.allocate(first.remaining() + second.remaining()).put(first).put(second).array();
    }
}
