// SPDX-License-Identifier: Apache-2.0
package io.rackspan.relay;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

import java.util.Collection;
import java.util.OptionalInt;
import java.util.Set;

/** What a fetcher reads from its broker's settings and metadata. */
interface MateView {

    boolean isEnabled();

    /** The value of replica.early.removal.lag.ms. */
    long lagMs();

    /** The rack of this broker, or null if it has none. */
    String ownRack();

    /** The rack of a broker, or null if it has none. */
    String rackOf(int broker);

    Uuid topicId(String topic);

    /** The epoch in which that broker leads the partition, or nothing if it does not. */
    OptionalInt leaderEpoch(TopicPartition name, int leader);

    /** The other unfenced brokers of this rack with a replica of one of these partitions that can be relayed. */
    Collection<Node> rackMates(Set<TopicPartition> partitions);
}
