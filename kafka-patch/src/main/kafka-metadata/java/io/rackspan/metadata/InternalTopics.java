// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata;

import org.apache.kafka.common.internals.Topic;

import java.util.List;
import java.util.Map;

/** The topics that Kafka creates for itself. A cluster of one broker must work with their defaults. */
public final class InternalTopics {

    /** Its name is in a module that the controller does not depend on. */
    static final String REMOTE_LOG_METADATA = "__remote_log_metadata";

    /** Those in which coordinators keep the state of groups and transactions, and tiered storage that of segments. */
    public static final List<String> NAMES = List.of(Topic.GROUP_METADATA_TOPIC_NAME,
        Topic.TRANSACTION_STATE_TOPIC_NAME, Topic.SHARE_GROUP_STATE_TOPIC_NAME, REMOTE_LOG_METADATA);

    private InternalTopics() {
    }

    /** The most racks that commits need in an internal topic with these settings: its own minimum, ignoring a degrade. */
    public static int commitRacksLimit(Map<String, String> topicConfig) {
        return RackRules.declaredRacks(topicConfig, Map.of(LevelSettings.MIN_RACKS, String.valueOf(Integer.MAX_VALUE)));
    }

    /** True for a topic that Kafka creates for itself. */
    public static boolean contains(String topic) {
        return Topic.isInternal(topic) || topic.equals(REMOTE_LOG_METADATA);
    }
}
