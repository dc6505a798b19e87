// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import kafka.cluster.Partition;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import com.sun.management.ThreadMXBean;

import org.junit.jupiter.api.Test;

import io.rackspan.partition.minimums.ProduceAcks;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Work is counted in allocated bytes, which do not depend on the load of the machine. */
final class WideRequestTest extends LeaderTest {
    private static final List<Integer> REPLICAS = List.of(1, 2, 3);
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    WideRequestTest() {
        super("a", "b", "c");
    }

    /** The median, because the last acknowledgement also builds the response. */
    private long bytesPerAcknowledgement(List<Partition> partitions) {
        var response = broker.produceTo(ProduceAcks.MIN_INSYNC_REPLICAS, AppendOrigin.CLIENT, 600_000,
            partitions.stream().map(Partition::topicPartition).toArray(TopicPartition[]::new));
        long[] bytes = partitions.stream().mapToLong(partition -> {
            long before = THREADS.getCurrentThreadAllocatedBytes();
            broker.fetch(partition, 2, partition.localLogOrException().logEndOffset());
            return THREADS.getCurrentThreadAllocatedBytes() - before;
        }).sorted().toArray();
        assertEquals(partitions.size(), LeaderFixture.now(response).size());
        return bytes[bytes.length / 2];
    }

    @Test
    void acknowledgingOnePartitionVisitsNoOther() {
        broker.lead(REPLICAS, Map.of("min.insync.replicas", "2"));
        List<Partition> partitions =
            IntStream.rangeClosed(1, 100).mapToObj(id -> broker.addPartition(id, REPLICAS)).toList();
        bytesPerAcknowledgement(partitions);
        long narrow = bytesPerAcknowledgement(partitions.subList(0, 10));
        long wide = bytesPerAcknowledgement(partitions);
        assertTrue(wide < narrow + 500, wide + " bytes among 100 partitions, and " + narrow + " among 10");
    }
}
