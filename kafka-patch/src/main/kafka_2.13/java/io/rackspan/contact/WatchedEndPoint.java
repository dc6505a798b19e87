// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import kafka.server.KafkaConfig;
import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.server.common.MetadataVersion;

import io.rackspan.replication.StreamConnection;
import io.rackspan.replication.StreamingEndPoint;

import scala.Function0;

/** @deprecated Its parent notes the contacts with the leader. */
@Deprecated
public final class WatchedEndPoint extends StreamingEndPoint {
    public WatchedEndPoint(String logPrefix, StreamConnection connection, FetchSessionHandler session,
                           KafkaConfig config, ReplicaManager replicas, ReplicaQuota quota,
                           Function0<MetadataVersion> metadataVersion, Function0<Object> brokerEpoch) {
        super(logPrefix, connection, session, config, replicas, quota, metadataVersion, brokerEpoch);
    }
}
