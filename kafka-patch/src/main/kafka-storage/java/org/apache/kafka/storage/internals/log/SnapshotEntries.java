// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.storage.internals.log;

import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.server.log.remote.metadata.storage.generated.ProducerSnapshot.ProducerEntry;

import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Reads a producer snapshot in constant memory. Kafka's reader needs about eight times the size of the file, and
 * release 4.3.1-2 wrote up to 20 entries for every producer.
 */
final class SnapshotEntries {

    private static final short VERSION = 1;
    /** The version, the CRC and the number of entries. */
    private static final int HEADER_BYTES = 10;
    private static final int ENTRY_BYTES = 46;
    private static final int CHUNK_BYTES = 1024 * ENTRY_BYTES;

    private SnapshotEntries() {
    }

    /**
     * Passes on the entries that {@link ProducerStateManager#readSnapshot} would return.
     *
     * @throws CorruptSnapshotException before the first entry, if the file is damaged
     */
    static void read(File file, Consumer<ProducerStateEntry> consumer) throws IOException {
        if (file.length() <= CHUNK_BYTES || !verify(file)) {
            ProducerStateManager.readSnapshot(file).forEach(consumer);
            return;
        }
        try (DataInputStream in = open(file)) {
            in.skipNBytes(HEADER_BYTES);
            for (byte[] chunk = in.readNBytes(CHUNK_BYTES); chunk.length > 0; chunk = in.readNBytes(CHUNK_BYTES)) {
                ByteBufferAccessor entries = new ByteBufferAccessor(ByteBuffer.wrap(chunk));
                while (entries.remaining() > 0) {
                    consumer.accept(toState(new ProducerEntry(entries, VERSION)));
                }
            }
        }
    }

    /** Checks the size and the CRC. Returns false if the file has another version. */
    private static boolean verify(File file) throws IOException {
        try (DataInputStream in = open(file)) {
            if (in.readShort() != VERSION) {
                return false;
            }
            long stored = Integer.toUnsignedLong(in.readInt());
            CRC32C computed = new CRC32C();
            DataInputStream body = new DataInputStream(new CheckedInputStream(in, computed));
            long entries = body.readInt();
            long bytes = body.transferTo(OutputStream.nullOutputStream());
            if (bytes != entries * ENTRY_BYTES || stored != computed.getValue()) {
                throw new CorruptSnapshotException("The snapshot declares " + entries + " entries and the CRC " +
                    stored + ", but has " + bytes / ENTRY_BYTES + " entries and the CRC " + computed.getValue());
            }
            return true;
        }
    }

    private static DataInputStream open(File file) throws IOException {
        return new DataInputStream(Files.newInputStream(file.toPath()));
    }

    private static ProducerStateEntry toState(ProducerEntry entry) {
        long transaction = entry.currentTxnFirstOffset();
        ProducerStateEntry state = new ProducerStateEntry(entry.producerId(), entry.epoch(), entry.coordinatorEpoch(),
            entry.timestamp(), transaction < 0 ? OptionalLong.empty() : OptionalLong.of(transaction));
        if (entry.lastOffset() >= 0) {
            state.addBatch(entry.epoch(), entry.lastSequence(), entry.lastOffset(), entry.offsetDelta(),
                entry.timestamp());
        }
        return state;
    }
}
