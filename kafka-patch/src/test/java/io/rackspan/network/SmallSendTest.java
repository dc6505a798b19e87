// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.network.Send;
import org.apache.kafka.common.protocol.SendBuilder;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.record.internal.UnalignedFileRecords;
import org.apache.kafka.common.requests.ByteBufferChannel;
import org.apache.kafka.common.requests.ResponseHeader;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

class SmallSendTest {

    private static final short VERSION = 12;

    private FileRecords file;

    @BeforeEach
    void fill(@TempDir Path folder) throws IOException {
        file = FileRecords.open(folder.resolve("0.log").toFile());
        byte[] value = new byte[2 * SmallSend.MAX_BYTES];
        new Random(1).nextBytes(value);
        file.append(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(value)));
    }

    @AfterEach
    void close() throws IOException {
        file.close();
    }

    @Test
    void theRecordsOfSeveralPartitionsTakeOneWrite() throws IOException {
        Socket stock = new Socket(response(), Integer.MAX_VALUE);
        Socket ours = new Socket(SmallSend.of(response()), Integer.MAX_VALUE);
        assertEquals(stock.drain(), ours.drain());
        assertEquals(List.of(5, 1), List.of(stock.writes, ours.writes));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 1000})
    void aFullSocketGetsTheSameBytes(int bytesPerWrite) throws IOException {
        assertEquals(new Socket(response(), Integer.MAX_VALUE).drain(),
            new Socket(SmallSend.of(response()), bytesPerWrite).drain());
    }

    @Test
    void aLargeResponseIsNotCopied() {
        Send large = send(new FetchResponseData.PartitionData().setRecords(file.slice(0, SmallSend.MAX_BYTES)));
        assertSame(large, SmallSend.of(large));
    }

    @Test
    void nothingIsSentOfALogThatWasTruncatedMeanwhile() throws IOException {
        Socket checked = new Socket(SmallSend.of(response()), Integer.MAX_VALUE);
        Socket unchecked = new Socket(SmallSend.of(send(new FetchResponseData.PartitionData()
            .setRecords(new UnalignedFileRecords(file.channel(), 0, 3000)))), Integer.MAX_VALUE);
        file.truncateTo(2500);
        assertThrows(KafkaException.class, checked::drain);
        assertThrows(EOFException.class, unchecked::drain);
        assertEquals(0, checked.writes + unchecked.writes);
    }

    private Send response() {
        return send(new FetchResponseData.PartitionData().setRecords(file.slice(0, 1000)),
            new FetchResponseData.PartitionData().setPartitionIndex(1).setRecords(MemoryRecords.EMPTY),
            new FetchResponseData.PartitionData().setPartitionIndex(2).setRecords(file.slice(2000, 3000)));
    }

    private static Send send(FetchResponseData.PartitionData... partitions) {
        FetchResponseData data = new FetchResponseData().setResponses(List.of(
            new FetchResponseData.FetchableTopicResponse().setTopic("orders").setPartitions(List.of(partitions))));
        return SendBuilder.buildResponseSend(new ResponseHeader(1, (short) 1), data, VERSION);
    }

    /** Counts the writes of a send, and takes a limited number of bytes in each. */
    private static final class Socket extends ByteBufferChannel {

        private final Send send;
        private final int bytesPerWrite;
        private int writes;

        Socket(Send send, int bytesPerWrite) {
            super(send.size());
            this.send = send;
            this.bytesPerWrite = bytesPerWrite;
        }

        ByteBuffer drain() throws IOException {
            while (!send.completed()) {
                send.writeTo(this);
            }
            assertEquals(send.size(), buffer().position());
            return buffer().flip();
        }

        @Override
        public long write(ByteBuffer[] sources, int offset, int length) {
            writes++;
            int count = 0;
            for (int i = offset; i < offset + length; i++) {
                for (; sources[i].hasRemaining() && count < bytesPerWrite; count++) {
                    buffer().put(sources[i].get());
                }
            }
            return count;
        }

        @Override
        public long transferFrom(FileChannel source, long position, long count) throws IOException {
            ByteBuffer bytes = ByteBuffer.allocate((int) count);
            source.read(bytes, position);
            return write(new ByteBuffer[] {bytes.flip()}, 0, 1);
        }
    }
}
