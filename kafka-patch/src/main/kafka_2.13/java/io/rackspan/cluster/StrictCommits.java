// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import io.rackspan.metadata.RackRules;

import com.yammer.metrics.core.Meter;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.TimeUnit;

import scala.Option;

/**
 * Gives a commit the guarantee of the strictest topic in its transaction. A degrade of the transaction log lets its
 * records be acknowledged in fewer racks. A commit on a topic that still requires more fails as it would without that
 * degrade, and the client retries. It never needs more racks than the transaction log has without the degrade.
 */
public final class StrictCommits {

    public static final String RATE = "StrictCommitRejectionsPerSec";

    private static final Logger LOG = LoggerFactory.getLogger(StrictCommits.class);

    private final ReplicaManager replicas;
    private final MetadataCache metadata;
    private final Time time;
    private final RefusalLog refusalLog = new RefusalLog();
    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.server", "ReplicaManager");
    private final Meter rate = metrics.newMeter(RATE, "commits", TimeUnit.SECONDS);

    public StrictCommits(ReplicaManager replicas, MetadataCache metadata, Time time) {
        this.replicas = replicas;
        this.metadata = metadata;
        this.time = time;
    }

    /** True if the change must not be appended. Without a degrade, the partition's own gates decide. */
    public boolean rejectsAppend(TopicPartition log, TxnTransitMetadata change) {
        RackGates gates = gatesOfCommit(log, change);
        return gates != null && gates.isDegraded() && rejects(log, gates, change);
    }

    /**
     * True if the change must not be acknowledged, although the high watermark has passed it. The ISR can have lost a
     * rack while the append waited. A replica that has joined since then has the record.
     */
    public boolean rejectsAcknowledgement(TopicPartition log, TxnTransitMetadata change) {
        RackGates gates = gatesOfCommit(log, change);
        return gates != null && rejects(log, gates, change);
    }

    public void close() {
        metrics.removeMetric(RATE);
    }

    private RackGates gatesOfCommit(TopicPartition log, TxnTransitMetadata change) {
        if (change.txnState() != TransactionState.PREPARE_COMMIT || RackRules.isOff(metadata.rackRules())) {
            return null;
        }
        Option<Partition> partition = replicas.onlinePartition(log);
        return partition.isDefined() ? partition.get().rackGates() : null;
    }

    private boolean rejects(TopicPartition log, RackGates gates, TxnTransitMetadata change) {
        // A partition that has just lost its leadership has an empty ISR.
        int inSync = Math.max(1, gates.span().span(gates.partition().state().isr()));
        if (inSync >= gates.required(gates.declaredRacks())) {
            return false;
        }
        RackRules rules = metadata.rackRules();
        List<String> strict = change.topicPartitions().stream().map(TopicPartition::topic).distinct().sorted()
            .filter(name -> metadata.contains(name) && rules.minRacksUnder(rules.degrade(name, time), name) > inSync)
            .toList();
        if (strict.isEmpty()) {
            return false;
        }
        rate.mark();
        long rejected = refusalLog.refused(time.milliseconds());
        if (rejected > 0) {
            LOG.warn("Partition {} is in sync in {} rack(s), but the transaction of producer {} includes topics that " +
                "require more: {}. Its commit is retried until the racks return or those topics are degraded too. " +
                "Rejected {} commit(s) since the previous warning.",
                log, inSync, change.producerId(), strict, rejected);
        }
        return true;
    }
}
