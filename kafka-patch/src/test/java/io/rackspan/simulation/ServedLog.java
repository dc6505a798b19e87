// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.LogOffsetsListener;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.objenesis.ObjenesisStd;
import org.objenesis.instantiator.ObjectInstantiator;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** A log of one segment as a relay reads it. Unlike in a {@link MemoryLog}, lengths are in bytes. */
final class ServedLog extends UnifiedLog {

    private static final ObjectInstantiator<ServedLog> NEW = new ObjenesisStd().getInstantiatorOf(ServedLog.class);

    private List<Disk.Entry> entries;
    private int start;

    private ServedLog() throws IOException {
        super(0, null, null, 0, null, null, Optional.empty(), false, LogOffsetsListener.NO_OP_OFFSETS_LISTENER);
    }

    /** The log follows later changes of the list. */
    static ServedLog of(List<Disk.Entry> entries, int start) {
        ServedLog log = NEW.newInstance();
        log.entries = entries;
        log.start = start;
        return log;
    }

    @Override
    public long logEndOffset() {
        return entries.size();
    }

    @Override
    public FetchDataInfo read(long offset, int maxLength, FetchIsolation isolation, boolean minOneMessage) {
        if (offset < start || offset > entries.size()) {
            throw new OffsetOutOfRangeException("offset " + offset);
        }
        ByteBuffer bytes = MemoryLog.batches(entries, (int) offset, entries.size());
        return new FetchDataInfo(new LogOffsetMetadata(offset, 0, 0),
            MemoryRecords.readableRecords(bytes.limit(Math.min(maxLength, bytes.limit()))));
    }

    @Override
    public List<LogSegment> logSegments() {
        return List.of();
    }
}
