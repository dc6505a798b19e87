// SPDX-License-Identifier: Apache-2.0
package io.rackspan.storage;

import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogSegment;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;

/** Checks a log's leader epoch cache against its batches. Log comparison relies on that cache. */
public final class LogEpochs {

    private static final Logger LOG = LoggerFactory.getLogger(LogEpochs.class);

    private LogEpochs() { }

    /**
     * The offset from which the cache is exact, as far as its latest entries are concerned. A follower never learns the
     * epochs of records that its leader had already compacted, and attributes their offsets to the preceding epoch.
     */
    public static long exactFrom(UnifiedLog log, int entries) throws IOException {
        List<Long> starts = log.leaderEpochCache().epochEntries().stream().map(entry -> entry.startOffset())
            .filter(start -> start > log.logStartOffset() && start < log.logEndOffset())
            .sorted(Comparator.reverseOrder()).limit(entries).toList();
        for (long start : starts) {
            var batches = readBatch(log, start - 1).records.batches().iterator();
            if (!batches.hasNext() || batches.next().baseOffset() >= start) {
                return start;
            }
        }
        return log.logStartOffset();
    }

    /**
     * Rebuilds the end of the cache if it contradicts the last batch. Kafka stores the cache some time after a
     * truncation, so a crash can bring back an epoch whose offsets now hold other records.
     */
    public static void repair(UnifiedLog log) throws IOException {
        long last = log.logEndOffset() - 1;
        long start = Math.max(log.logStartOffset(), log.localLogStartOffset());
        LeaderEpochFileCache cache = log.leaderEpochCache();
        int epoch = last < start ? -1 : epochAt(log, last);
        if (epoch < 0 || epoch == cache.epochForOffset(last).orElse(-1)) {
            return;
        }
        LOG.warn("The leader epoch checkpoint in {} does not match the log. It is rebuilt.", log.dir());
        for (LogSegment segment : log.logSegments(Math.min(last, log.recoveryPoint()), Long.MAX_VALUE)) {
            for (var batch : segment.log().batches()) {
                if (batch.partitionLeaderEpoch() >= 0 && batch.lastOffset() >= start) {
                    long offset = Math.max(start, batch.baseOffset());
                    dropLaterEpochs(cache, batch.partitionLeaderEpoch());
                    cache.assign(batch.partitionLeaderEpoch(), offset);
                }
            }
        }
    }

    /** Unlike an assignment, this keeps the start offset that the cache has for the epoch itself. */
    private static void dropLaterEpochs(LeaderEpochFileCache cache, int epoch) {
        while (cache.latestEpoch().orElse(-1) > epoch) {
            cache.truncateFromEndAsyncFlush(cache.latestEntry().orElseThrow().startOffset());
        }
    }

    private static int epochAt(UnifiedLog log, long offset) throws IOException {
        var batches = readBatch(log, offset).records.batches().iterator();
        return batches.hasNext() ? batches.next().partitionLeaderEpoch() : -1;
    }

    /** Does not return the batch itself, whose package differs between Kafka versions. */
    private static FetchDataInfo readBatch(UnifiedLog log, long offset) throws IOException {
        return log.read(offset, 1, FetchIsolation.LOG_END, true);
    }
}
