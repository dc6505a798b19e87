// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import com.yammer.metrics.core.Meter;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.rackspan.partition.minimums.RefusalLog;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Rejects a coordinator's record while its log lacks the {@link CommitRacks} of the partitions that it is about. The
 * client retries.
 *
 * <p>In the transaction log, that covers every record that lists partitions. A lost addition leaves records without a
 * marker. After a lost abort, the producer's next commit or an earlier, rejected one can commit the aborted records.
 */
public final class StrictCommits {

    public static final String RATE = "StrictCommitRejectionsPerSec";

    private static final Logger LOG = LoggerFactory.getLogger(StrictCommits.class);

    private final ReplicaManager replicas;
    private final CommitRacks racks;
    private final RefusalLog refusalLog = new RefusalLog();
    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.server", "ReplicaManager");
    private final Meter rate = metrics.newMeter(RATE, "commits", TimeUnit.SECONDS);

    public StrictCommits(ReplicaManager replicas, MetadataCache metadata, Time time) {
        this.replicas = replicas;
        this.racks = new CommitRacks(metadata, time);
    }

    /** The checks of one change of a transaction. */
    public final class Change {

        private final TopicPartition log;
        private final boolean isCommit;

        /** A copy, because Kafka shares the set with the transaction, and empties it as markers are written. */
        private final List<TopicPartition> partitions;

        private Change(TopicPartition log, TxnTransitMetadata change) {
            this.log = log;
            this.isCommit = change.txnState() == TransactionState.PREPARE_COMMIT;
            this.partitions = racks.isOn() ? List.copyOf(change.topicPartitions()) : List.of();
        }

        /** True if the change must not be appended. */
        public boolean rejectsAppend() {
            return StrictCommits.this.rejectsAppend(log, partitions) || lacksOffsets();
        }

        /** True if the change must not be acknowledged, although the high watermark has passed it. */
        public boolean rejectsAcknowledgement() {
            return StrictCommits.this.rejectsAcknowledgement(log, partitions) || lacksOffsets();
        }

        /** The group coordinator does not know the topics that a transaction writes, so its ISR is checked here. */
        private boolean lacksOffsets() {
            return isCommit && partitions.stream().filter(each -> each.topic().equals(Topic.GROUP_METADATA_TOPIC_NAME))
                .anyMatch(offsets -> rejects(offsets, Math.max(1, racks.knownSpan(offsets)), partitions));
        }
    }

    public Change of(TopicPartition log, TxnTransitMetadata change) {
        return new Change(log, change);
    }

    public void close() {
        metrics.removeMetric(RATE);
    }

    /** A broker that does not lead the log has its own error for the append. */
    boolean rejectsAppend(TopicPartition log, Collection<TopicPartition> partitions) {
        int inSync = racks.isOn() ? CommitRacks.ledSpan(replicas, log) : 0;
        return inSync > 0 && rejects(log, inSync, partitions);
    }

    /**
     * The ISR can have lost a rack while the append waited. A replica that has joined since then has the record. A
     * broker that has just lost the leadership cannot tell.
     */
    boolean rejectsAcknowledgement(TopicPartition log, Collection<TopicPartition> partitions) {
        if (!racks.isOn()) {
            return false;
        }
        int inSync = CommitRacks.ledSpan(replicas, log);
        return inSync > 0 ? rejects(log, inSync, partitions) : racks.isShort(replicas, log, partitions);
    }

    private boolean rejects(TopicPartition log, int inSync, Collection<TopicPartition> partitions) {
        List<String> strict = racks.stricter(log.topic(), inSync, partitions);
        if (strict.isEmpty()) {
            return false;
        }
        rate.mark();
        long rejected = refusalLog.refused(racks.time().milliseconds());
        if (rejected > 0) {
            LOG.warn("Partition {} is in sync in {} rack(s), but a commit includes topics that require more: {}. " +
                "Such commits are rejected until the partition spans those racks or the topics are degraded. Run " +
                "kafka-racks.sh status for the next step. Rejected {} request(s) since the previous warning.",
                log, inSync, strict, rejected);
        }
        return true;
    }
}
