// SPDX-License-Identifier: Apache-2.0
package io.rackspan.metadata.settings;

import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Limits the partitions that one request adds, before the controller allocates memory to place them. */
public final class PartitionLimit {

    private static final int MAX_PER_REQUEST = 10_000;

    private PartitionLimit() {
    }

    /** Checks a CreatePartitions request. Topics that do not exist or would not grow get Kafka's own errors later. */
    public static void check(List<CreatePartitionsTopic> topics, Function<String, Optional<Integer>> partitionCount) {
        long added = 0;
        for (CreatePartitionsTopic topic : topics) {
            added += Math.max(0, (long) topic.count() - partitionCount.apply(topic.name()).orElse(topic.count()));
        }
        if (added > MAX_PER_REQUEST) {
            throw new PolicyViolationException("The request adds " + added + " partitions, but the limit is "
                + MAX_PER_REQUEST + ". Add them in several requests.");
        }
    }

    /** Returns the request, or throws the same error as Kafka's own check, whose 32-bit sum can overflow. */
    public static CreateTopicsRequestData checked(CreateTopicsRequestData request) {
        long added = request.topics().stream().filter(topic -> topic.assignments().isEmpty())
            .mapToLong(topic -> Math.max(0, topic.numPartitions())).sum();
        if (added > MAX_PER_REQUEST) {
            throw new PolicyViolationException("Excessively large number of partitions per request.");
        }
        return request;
    }
}
