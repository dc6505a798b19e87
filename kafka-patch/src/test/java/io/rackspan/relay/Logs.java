// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;

/** Real logs whose bytes depend only on what a test appends. */
final class Logs implements AutoCloseable {

    static final Uuid TOPIC = new Uuid(1, 2);
    static final int LARGE = 8 << 20;

    private final Path folder;
    private final List<UnifiedLog> opened = new ArrayList<>();

    Logs(Path folder) {
        this.folder = folder;
    }

    UnifiedLog open() throws IOException {
        opened.add(UnifiedLog.create(folder.resolve("t-" + opened.size()).toFile(), new LogConfig(Map.of()), 0, 0,
            mock(Scheduler.class, RETURNS_MOCKS), new BrokerTopicStats(), Time.SYSTEM, 1000,
            new ProducerStateManagerConfig(1000, false), 1000, new LogDirFailureChannel(1), true, Optional.empty()));
        return opened.get(opened.size() - 1);
    }

    /** Appends a batch of two records. The first has this many bytes, all of this value. */
    static void append(UnifiedLog log, int bytes, int value) throws IOException {
        append(log, bytes, value, 0);
    }

    static void append(UnifiedLog log, int bytes, int value, int leaderEpoch) throws IOException {
        byte[] content = new byte[bytes];
        Arrays.fill(content, (byte) value);
        log.appendAsLeader(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, content),
            new SimpleRecord(1, new byte[1])), leaderEpoch);
    }

    static FetchResponseData.PartitionData read(UnifiedLog log, long offset, int maxBytes) throws IOException {
        return new FetchResponseData.PartitionData()
            .setRecords(log.read(offset, maxBytes, FetchIsolation.LOG_END, false).records);
    }

    static ByteBuffer bytes(FetchResponseData.PartitionData data) {
        ByteBuffer bytes = ByteBuffer.allocate(FetchResponse.recordsSize(data));
        try {
            RecordBytes.read(data, bytes::put);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.flip();
    }

    @Override
    public void close() {
        opened.forEach(UnifiedLog::close);
    }
}
