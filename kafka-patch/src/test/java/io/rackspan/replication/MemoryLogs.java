// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** The logs of a leader with one record in each batch, and what the leader believes about its follower. */
final class MemoryLogs implements LeaderLogs {

    static final int BATCH_BYTES = batch(0).remaining();

    /** One partition. Compaction removes offsets. */
    static final class Log {
        final TreeSet<Long> offsets = new TreeSet<>();
        long end;
        int epoch;
        long acknowledged;
        long caughtUpMs = -1;
        int sentBytes;
        int reads;

        void append() {
            offsets.add(end++);
        }
    }

    final List<Log> partitions;
    long nowMs;

    MemoryLogs(int count) {
        partitions = IntStream.range(0, count).mapToObj(index -> new Log()).toList();
    }

    private static ByteBuffer batch(long offset) {
        return MemoryRecords.withRecords(offset, Compression.NONE, new SimpleRecord(new byte[1])).buffer();
    }

    @Override
    public List<Result> report(List<Fetch> positions, long brokerEpoch) {
        List<Result> results = read(positions, 0);
        for (int i = 0; i < results.size(); i++) {
            if (!results.get(i).interrupts()) {
                log(positions.get(i).partition()).acknowledged = positions.get(i).data().fetchOffset;
            }
        }
        return results;
    }

    /** Like Kafka, it returns at least one batch, and otherwise cuts the last one off at the limit. */
    @Override
    public List<Result> read(List<Fetch> positions, int maxBytes) {
        List<Result> results = new ArrayList<>();
        int left = maxBytes;
        for (Fetch fetch : positions) {
            Log log = log(fetch.partition());
            log.reads++;
            var data = new FetchResponseData.PartitionData().setPartitionIndex(fetch.partition().partition())
                .setHighWatermark(log.acknowledged).setRecords(MemoryRecords.EMPTY);
            if (fetch.data().currentLeaderEpoch.orElseThrow() != log.epoch) {
                data.setErrorCode(Errors.FENCED_LEADER_EPOCH.code());
            } else {
                int limit = Math.max(left == maxBytes ? BATCH_BYTES : 0, Math.min(left, fetch.data().maxBytes));
                var tail = log.offsets.tailSet(fetch.data().fetchOffset);
                ByteBuffer bytes = ByteBuffer.allocate(tail.size() * BATCH_BYTES);
                tail.forEach(offset -> bytes.put(batch(offset)));
                bytes.flip().limit(limit < BATCH_BYTES ? 0 : Math.min(bytes.limit(), limit));
                left = Math.max(0, left - bytes.remaining());
                data.setRecords(MemoryRecords.readableRecords(bytes));
            }
            results.add(new Result(data, log.end, nowMs));
        }
        return results;
    }

    @Override
    public void sent(TopicIdPartition partition, int bytes) {
        log(partition).sentBytes += bytes;
    }

    @Override
    public void caughtUp(TopicIdPartition partition, long timeMs) {
        log(partition).caughtUpMs = timeMs;
    }

    private Log log(TopicIdPartition partition) {
        return partitions.get(partition.partition());
    }
}
