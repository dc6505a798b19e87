// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.metadata.ConfigRepository;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogReadInfo;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.metadata.recovery.RecoveryRules;
import io.rackspan.storage.Purges;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Connects a log's {@link Purges} to the metadata and to the fetches of its followers. It applies at every level. */
public final class StaleFollower {

    private static final Logger LOG = LoggerFactory.getLogger(StaleFollower.class);

    private StaleFollower() { }

    /** Call it for each log that is loaded or created. A broker's repository of settings is its metadata cache. */
    public static void protect(UnifiedLog log, ConfigRepository repository) {
        if (repository instanceof KRaftMetadataCache metadata) {
            Purges.track(log, () -> outOfSync(LocalLogs.partition(log, metadata.currentImage())), replica -> {
                PartitionRegistration partition = LocalLogs.partition(log, metadata.currentImage());
                return partition == null || RecoveryRules.isHolder(partition, replica);
            });
        }
    }

    private static List<Integer> outOfSync(PartitionRegistration partition) {
        return partition == null ? List.of()
            : Arrays.stream(partition.replicas).filter(id -> !Replicas.contains(partition.isr, id)).boxed().toList();
    }

    /** @param isReport false if the leader only reads for a position that it has counted before */
    public static void beforeRead(FetchRequest.PartitionData fetch, boolean isReport, int follower, int leaderEpoch,
                                  UnifiedLog log) {
        if (isReport && isEmpty(fetch)) {
            Purges.of(log).followerStarts(follower, leaderEpoch);
        } else if (isReport) {
            Purges.of(log).followerHas(follower, fetch.fetchOffset);
        }
    }

    /**
     * Returns what was read, or a diverging epoch on which a follower of any build deletes all its records. Offset 0
     * also ends the transactions that the follower has open below the leader's log start.
     */
    public static LogReadInfo afterRead(LogReadInfo read, FetchRequest.PartitionData fetch, int follower,
                                        int leaderEpoch, UnifiedLog log) {
        if (isEmpty(fetch) || !Purges.of(log).mayBeMissedBy(follower, fetch.fetchOffset, leaderEpoch)) {
            return read;
        }
        LOG.warn("Broker {} has to copy {} again. Its log ends at offset {}, and compaction may have removed later "
            + "tombstones or transaction markers that its records need.", follower, log.topicPartition(),
            fetch.fetchOffset);
        return new LogReadInfo(FetchDataInfo.empty(fetch.fetchOffset),
            Optional.of(new FetchResponseData.EpochEndOffset().setEpoch(0).setEndOffset(0)), read.highWatermark(),
            read.logStartOffset(), read.logEndOffset(), read.lastStableOffset());
    }

    private static boolean isEmpty(FetchRequest.PartitionData fetch) {
        return fetch.fetchOffset <= Math.max(0, fetch.logStartOffset);
    }
}
