// SPDX-License-Identifier: Apache-2.0
package io.rackspan.durable;

import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.durable.JournalFormat.Entry;
import io.rackspan.storage.LogEpochs;
import io.rackspan.storage.LogObserver;
import io.rackspan.storage.ValidGaps;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Appends the journal's entries to one log as a follower would, which also rebuilds epochs, producers and indexes. */
final class LogReplay implements LogObserver {

    private static final Logger LOG = LoggerFactory.getLogger(LogReplay.class);

    private final UnifiedLog log;
    private final Disk disk;
    private final ValidGaps gaps;
    private boolean hasBegun;

    LogReplay(UnifiedLog log, Disk disk) {
        this.log = log;
        this.disk = disk;
        this.gaps = new ValidGaps(log);
    }

    /** After another power cut, the log must have no hole and no gap that looks like one. */
    @Override
    public void beforeRoll(long nextBaseOffset) throws IOException {
        gaps.beforeRoll(nextBaseOffset);
        disk.flush(log.activeSegment());
    }

    void append(List<Entry> entries) throws IOException {
        long before = log.logEndOffset();
        LogObserver former = log.observer();
        log.setObserver(this);
        try {
            for (Entry entry : entries) {
                if (!append(entry)) {
                    warn("they do not continue the log, whose files were probably cut or restored");
                    break;
                }
            }
        } catch (CorruptRecordException | InvalidRecordException e) {
            warn(e.toString());
        } finally {
            log.setObserver(former);
        }
        if (log.logEndOffset() > before) {
            LOG.info("Restored offsets {} to {} of {} from the journal.", before, log.logEndOffset() - 1,
                log.topicPartition());
        }
    }

    private void warn(String reason) {
        LOG.warn("The journal's records behind offset {} of {} are not replayed: {}. They are fetched from other "
            + "replicas.", log.logEndOffset() - 1, log.dir(), reason);
    }

    /** Appends the batches behind the log's end. Returns false if they belong to another history, or leave a hole. */
    private boolean append(Entry entry) throws IOException {
        long end = log.logEndOffset();
        if (entry.endBefore() > end) {
            return false;
        }
        ByteBuffer bytes = entry.batches();
        long endBefore = entry.endBefore();
        int epochBefore = entry.epochBefore();
        int known = 0;
        for (RecordBatch batch : MemoryRecords.readableRecords(bytes.slice()).batches()) {
            if (batch.lastOffset() >= end) {
                MemoryRecords missing = MemoryRecords.readableRecords(bytes.slice(known, bytes.limit() - known));
                return (hasBegun || begin(endBefore, epochBefore)) && append(missing, batch.baseOffset());
            }
            known += batch.sizeInBytes();
            endBefore = batch.nextOffset();
            epochBefore = batch.partitionLeaderEpoch();
        }
        return true;
    }

    /** False if the log's last batch is not the one that preceded the entry. It may have been compacted or deleted. */
    private boolean begin(long endBefore, int epochBefore) throws IOException {
        long last = log.logEndOffset() - 1;
        for (LogSegment segment : log.logSegments(last, last + 1)) {
            FetchDataInfo read = segment.read(last, 1, Optional.of((long) segment.size()), true);
            RecordBatch batch = read == null ? null : read.records.batchIterator().peek();
            if (batch != null && (batch.nextOffset() != endBefore
                || batch.magic() >= RecordBatch.MAGIC_VALUE_V2 && batch.partitionLeaderEpoch() != epochBefore)) {
                return false;
            }
        }
        // An append would hide an outdated end of the epoch cache from the later check.
        LogEpochs.repair(log);
        hasBegun = true;
        return true;
    }

    private boolean append(MemoryRecords missing, long baseOffset) throws IOException {
        long end = log.logEndOffset();
        if (baseOffset >= end) {
            log.appendAsFollower(missing, Integer.MAX_VALUE);
            return true;
        }
        if (log.size() > 0) {
            return false;
        }
        // The log start was beyond the recovered end, so Kafka has begun an empty log there, inside this batch.
        long start = log.logStartOffset();
        log.truncateFullyAndStartAt(baseOffset, Optional.of(Math.min(start, baseOffset)));
        log.appendAsFollower(missing, Integer.MAX_VALUE);
        log.updateHighWatermark(start);
        log.maybeIncrementLogStartOffset(start, LogStartOffsetIncrementReason.LeaderOffsetIncremented);
        return true;
    }
}
