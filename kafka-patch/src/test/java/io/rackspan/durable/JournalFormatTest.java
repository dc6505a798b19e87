// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.Uuid;

import io.rackspan.durable.JournalFormat.Entry;
import io.rackspan.durable.JournalFormat.Owner;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

import static io.rackspan.durable.JournalFormat.BLOCK_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class JournalFormatTest {

    private static final Owner OWNER = new Owner(new Token(new Uuid(1, 2)), new Uuid(3, 4), 5);
    private static final int FILE_BYTES = 16 * BLOCK_BYTES;
    private static final int SECTOR_BYTES = 512;

    private static ByteBuffer group(long sequence, List<Entry> entries) {
        ByteBuffer group = ByteBuffer.allocate(4 * BLOCK_BYTES);
        JournalFormat.beginGroup(group);
        for (Entry entry : entries) {
            JournalFormat.beginEntry(group, entry.owner(), entry.endBefore(), entry.epochBefore(),
                entry.batches().limit());
            group.put(entry.batches().duplicate());
        }
        JournalFormat.endGroup(group, sequence);
        return group;
    }

    private static List<Entry> randomEntries(Random random) {
        List<Entry> entries = new ArrayList<>();
        for (int left = 1 + random.nextInt(2); left > 0; left--) {
            byte[] bytes = new byte[1 + random.nextInt(random.nextBoolean() ? 100 : 6000)];
            random.nextBytes(bytes);
            entries.add(new Entry(OWNER, random.nextLong(), random.nextInt(), ByteBuffer.wrap(bytes)));
        }
        return entries;
    }

    /** Later releases have to read these bytes. */
    @Test
    void theBytesOfVersion1() {
        List<Entry> entries = List.of(new Entry(OWNER, 6, 7, ByteBuffer.wrap(new byte[] {8, 9})));
        ByteBuffer group = group(10, entries);
        assertEquals(BLOCK_BYTES, group.limit());
        assertEquals("52534a01" + "7e34d12b" + "0000004a" + "000000000000000a"
            + "00000000000000010000000000000002" + "00000000000000030000000000000004" + "00000005"
            + "0000000000000006" + "00000007" + "00000002" + "0809" + "00",
            HexFormat.of().formatHex(group.array(), 0, 75));
        assertEquals(entries, JournalFormat.read(List.of(group)));
        assertFalse(JournalFormat.hasOtherVersion(group));

        assertTrue(JournalFormat.hasOtherVersion(group.put(3, (byte) 2)));
        assertEquals(List.of(), JournalFormat.read(List.of(group)));
    }

    /** Both files are overwritten in turn. Of the last group, any sectors reach the disk. */
    @Test
    void theReaderReturnsEachCompleteGroupInOrderAndNothingTornOrStale() {
        for (int seed = 0; seed < 1000; seed++) {
            Random random = new Random(seed);
            List<ByteBuffer> files = List.of(ByteBuffer.allocate(FILE_BYTES), ByteBuffer.allocate(FILE_BYTES));
            List<List<Entry>> written = List.of(new ArrayList<>(), new ArrayList<>());
            long sequence = random.nextLong(Long.MAX_VALUE / 2);
            int current = 0;
            int position = 0;
            List<Entry> freed = List.of();
            for (int left = random.nextInt(40); left >= 0; left--) {
                List<Entry> entries = randomEntries(random);
                ByteBuffer group = group(sequence++, entries);
                if (position + group.limit() > FILE_BYTES || random.nextInt(12) == 0) {
                    current = 1 - current;
                    position = 0;
                    freed = List.copyOf(written.get(current));
                    written.get(current).clear();
                }
                if (write(files.get(current), position, group, left > 0 ? 1 : random.nextDouble(1.2), random)) {
                    written.get(current).addAll(entries);
                }
                position += group.limit();
            }
            List<Entry> read = JournalFormat.read(files);
            List<Entry> expected = new ArrayList<>(written.get(1 - current));
            expected.addAll(written.get(current));
            // A file whose first sector is unchanged still begins with its former groups, which are older than all.
            if (written.get(current).isEmpty() && read.size() > expected.size()) {
                expected.addAll(0, freed.subList(0, read.size() - expected.size()));
            }
            assertEquals(expected, read, "seed " + seed);
        }
    }

    /** True if the file has the whole group, apart from its padding. */
    private static boolean write(ByteBuffer file, int position, ByteBuffer group, double share, Random random) {
        for (int at = 0; at < group.limit(); at += SECTOR_BYTES) {
            if (random.nextDouble() < share) {
                file.put(position + at, group, at, SECTOR_BYTES);
            }
        }
        int length = group.getInt(8);
        return file.slice(position, length).equals(group.slice(0, length));
    }

    @Test
    void aCutOrDamagedFileYieldsItsFirstGroups() {
        for (int seed = 0; seed < 1000; seed++) {
            Random random = new Random(seed);
            ByteBuffer file = ByteBuffer.allocate(FILE_BYTES);
            List<Entry> intact = new ArrayList<>();
            int damage = random.nextInt(3) * BLOCK_BYTES + random.nextInt(random.nextBoolean() ? 30 : BLOCK_BYTES);
            boolean isCut = random.nextBoolean();
            boolean hasEnded = false;
            for (int sequence = 0; sequence < 4; sequence++) {
                List<Entry> entries = randomEntries(random);
                ByteBuffer group = group(sequence, entries);
                hasEnded |= damage < file.position() + group.getInt(8) && (isCut || damage >= file.position());
                intact.addAll(hasEnded ? List.of() : entries);
                file.put(group);
            }
            file.put(damage, (byte) (file.get(damage) ^ 1 << random.nextInt(8))).clear();
            assertEquals(intact, JournalFormat.read(List.of(isCut ? file.limit(damage) : file)), "seed " + seed);
        }
    }
}
