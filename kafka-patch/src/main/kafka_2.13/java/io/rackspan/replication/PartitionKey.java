// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import org.apache.kafka.common.Uuid;

/** A partition as fetch requests and responses name it. */
record PartitionKey(Uuid topicId, int partition) {
}
