// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Crc32C;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The bytes of a journal file, which docs/durability.md describes. It is a series of groups with consecutive sequence
 * numbers. Each starts at a block, so a torn write cannot damage an earlier one.
 */
final class JournalFormat {

    static final int BLOCK_BYTES = 4096;
    static final int GROUP_HEADER_BYTES = 20;
    static final int ENTRY_HEADER_BYTES = 52;

    /** The letters RSJ, which the version follows in one byte. */
    private static final int MAGIC = 0x52534a00;
    private static final int VERSION = 1;

    private static final int CHECKSUM = 4;
    private static final int LENGTH = 8;
    private static final int SEQUENCE = 12;
    private static final byte[] PADDING = new byte[BLOCK_BYTES];

    /** The log that an entry belongs to. */
    record Owner(Token token, Uuid topicId, int partition) { }

    /** Batches that were appended when the log had this end offset, and its last batch had this leader epoch. */
    record Entry(Owner owner, long endBefore, int epochBefore, ByteBuffer batches) { }

    private JournalFormat() { }

    static int padded(int bytes) {
        return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    }

    static void beginGroup(ByteBuffer group) {
        group.clear().position(GROUP_HEADER_BYTES);
    }

    /** The batches have to follow. */
    static void beginEntry(ByteBuffer group, Owner owner, long endBefore, int epochBefore, int bytes) {
        put(group, owner.token().id());
        put(group, owner.topicId());
        group.putInt(owner.partition()).putLong(endBefore).putInt(epochBefore).putInt(bytes);
    }

    private static void put(ByteBuffer group, Uuid id) {
        group.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }

    /** Leaves the buffer ready to be written. */
    static void endGroup(ByteBuffer group, long sequence) {
        int length = group.position();
        group.putInt(0, MAGIC | VERSION).putInt(LENGTH, length).putLong(SEQUENCE, sequence);
        group.putInt(CHECKSUM, checksum(group.slice(0, length))).put(PADDING, 0, padded(length) - length).flip();
    }

    private static int checksum(ByteBuffer group) {
        return (int) Crc32C.compute(group, LENGTH, group.limit() - LENGTH);
    }

    static boolean hasOtherVersion(ByteBuffer file) {
        return file.limit() >= Integer.BYTES && (file.getInt(0) & ~0xff) == MAGIC && file.get(3) != VERSION;
    }

    /** The entries of a directory's files, oldest first. */
    static List<Entry> read(List<ByteBuffer> files) {
        List<Entry> entries = new ArrayList<>();
        files.stream().map(JournalFormat::groups).filter(groups -> !groups.isEmpty())
            .sorted(Comparator.comparingLong(groups -> groups.get(0).getLong(SEQUENCE)))
            .flatMap(List::stream).forEach(group -> readEntries(group, entries));
        return entries;
    }

    /** Stops at a torn group, at zeros, and at what is left from the file's previous use. */
    private static List<ByteBuffer> groups(ByteBuffer file) {
        List<ByteBuffer> groups = new ArrayList<>();
        int start = 0;
        while (file.limit() - start >= GROUP_HEADER_BYTES && file.getInt(start) == (MAGIC | VERSION)) {
            int length = file.getInt(start + LENGTH);
            if (length < GROUP_HEADER_BYTES || length > file.limit() - start) {
                break;
            }
            ByteBuffer group = file.slice(start, length);
            if (group.getInt(CHECKSUM) != checksum(group)
                || group.getLong(SEQUENCE) != file.getLong(SEQUENCE) + groups.size()) {
                break;
            }
            groups.add(group);
            start += padded(length);
        }
        return groups;
    }

    private static void readEntries(ByteBuffer group, List<Entry> entries) {
        group.position(GROUP_HEADER_BYTES);
        while (group.hasRemaining()) {
            Owner owner = new Owner(new Token(uuid(group)), uuid(group), group.getInt());
            long endBefore = group.getLong();
            int epochBefore = group.getInt();
            int bytes = group.getInt();
            entries.add(new Entry(owner, endBefore, epochBefore, group.slice(group.position(), bytes)));
            group.position(group.position() + bytes);
        }
    }

    private static Uuid uuid(ByteBuffer group) {
        return new Uuid(group.getLong(), group.getLong());
    }
}
