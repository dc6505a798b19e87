// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.Cleaner;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogToClean;
import org.apache.kafka.storage.internals.log.SkimpyOffsetMap;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.utils.Throttler;

import java.util.ArrayList;
import java.util.List;

/** Writes to a log, compacts it with Kafka's cleaner, and lists its contents. */
final class CompactedLog {

    private static final int EPOCH = 1;
    private static final long PRODUCER = 7;
    private static final long TWO_DAYS_MS = 172_800_000;

    final UnifiedLog log;

    private int sequence;
    private long nowMs = System.currentTimeMillis();

    CompactedLog(UnifiedLog log) {
        this.log = log;
    }

    /** Appends steps such as "key=value", the tombstone "key=", the transactional "T:key=value", COMMIT and ABORT. */
    void write(String steps) throws Exception {
        for (String step : steps.split(" ")) {
            long at = log.logEndOffset();
            String[] parts = step.replace("T:", "").split("=");
            SimpleRecord record = new SimpleRecord(nowMs, Utils.utf8(parts[0]),
                parts.length > 1 ? Utils.utf8(parts[1]) : null);
            MemoryRecords records;
            if (!step.contains("=")) {
                records = MemoryRecords.withEndTransactionMarker(at, nowMs, EPOCH, PRODUCER, (short) 0,
                    new EndTransactionMarker(ControlRecordType.valueOf(step), 0));
            } else if (step.startsWith("T:")) {
                records = MemoryRecords.withTransactionalRecords(at, Compression.NONE, PRODUCER, (short) 0, sequence++,
                    EPOCH, record);
            } else {
                records = MemoryRecords.withRecords(at, Compression.NONE, EPOCH, record);
            }
            log.appendAsFollower(records, EPOCH);
        }
        log.updateHighWatermark(log.logEndOffset());
    }

    /** Cleans for longer than tombstones, markers and producer ids are kept. */
    void compact() throws Exception {
        write("filler=1");
        log.roll();
        for (int pass = 0; pass < 3; pass++) {
            nowMs += TWO_DAYS_MS;
            log.producerStateManager().removeExpiredProducers(nowMs);
            new Cleaner(0, new SkimpyOffsetMap(1 << 16), 1 << 16, 1 << 16, 0.9,
                new Throttler(Double.MAX_VALUE, Long.MAX_VALUE, "cleaner-io", "bytes", Time.SYSTEM), Time.SYSTEM,
                name -> { }).doClean(new LogToClean(log, 0, log.activeSegment().baseOffset(), false), nowMs);
        }
    }

    /** The records, each with its outcome if it is not committed, and the markers. */
    List<String> contents() {
        List<String> found = new ArrayList<>();
        var aborted = log.collectAbortedTransactions(0, log.logEndOffset());
        for (LogSegment segment : log.logSegments()) {
            for (RecordBatch batch : segment.log().batches()) {
                for (Record record : batch) {
                    long at = record.offset();
                    boolean isAborted = batch.isTransactional()
                        && aborted.stream().anyMatch(txn -> txn.firstOffset() <= at && at <= txn.lastOffset());
                    found.add(batch.isControlBatch() ? ControlRecordType.parse(record.key()).name()
                        : (at >= log.lastStableOffset() ? "unreadable:" : isAborted ? "aborted:" : "")
                            + Utils.utf8(record.key()) + "=" + (record.hasValue() ? Utils.utf8(record.value()) : ""));
                }
            }
        }
        return found;
    }
}
