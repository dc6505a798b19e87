// SPDX-License-Identifier: Apache-2.0
package io.rackspan.recovery;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogReadInfo;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.metadata.recovery.RecoveryRules;

import java.util.Optional;

/**
 * Makes a returning follower without records start at the leader's log start. It has no leader epoch by which Kafka
 * could find a divergence. If it missed an unclean election, it would join the ISR without the records below its own
 * log start, and as the next leader it would make the other replicas delete them.
 */
public final class EmptiedFollower {

    private EmptiedFollower() { }

    /** True if the fetch comes from such a follower, and the partition is protected. */
    public static boolean mustRestart(FetchRequest.PartitionData fetch, int follower, UnifiedLog log,
                                      TopicPartition name, MetadataCache metadata) {
        if (fetch.lastFetchedEpoch.isPresent() || fetch.logStartOffset < fetch.fetchOffset
            || fetch.fetchOffset <= log.logStartOffset()) {
            return false;
        }
        MetadataImage image = metadata instanceof KRaftMetadataCache cache ? cache.currentImage() : null;
        TopicImage topic = image == null ? null : image.topics().getTopic(name.topic());
        PartitionRegistration partition = topic == null ? null : topic.partitions().get(name.partition());
        // An electable replica shares the leader's history, and its log end must not go back.
        return partition != null && RecoveryRules.of(image, name.topic()).isProtected(partition)
            && !RecoveryRules.isHolder(partition, follower);
    }

    /** A diverging epoch, on which a follower of any build truncates to the leader's log start. */
    public static LogReadInfo restart(FetchRequest.PartitionData fetch, UnifiedLog log) {
        long start = log.logStartOffset();
        FetchResponseData.EpochEndOffset diverging =
            new FetchResponseData.EpochEndOffset().setEpoch(0).setEndOffset(start);
        return new LogReadInfo(FetchDataInfo.empty(fetch.fetchOffset), Optional.of(diverging), log.highWatermark(),
            start, log.logEndOffset(), log.lastStableOffset());
    }
}
