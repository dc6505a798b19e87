// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import kafka.server.KafkaConfig;
import kafka.server.ReplicaManager;
import kafka.server.ReplicaQuota;

import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.common.MetadataVersion;

import io.rackspan.network.Handshakes;
import io.rackspan.replication.StreamConnection;
import io.rackspan.replication.StreamingEndPoint;

import java.util.Map;
import java.util.Objects;

import scala.Function0;

/** A fetcher's connection to its leader that notes each fetch and response in the {@link PeerContacts}. */
public final class WatchedEndPoint extends StreamingEndPoint {

    private final PeerContacts.Peer leader;

    public WatchedEndPoint(String logPrefix, StreamConnection connection, FetchSessionHandler session,
                           KafkaConfig config, ReplicaManager replicas, ReplicaQuota quota,
                           Function0<MetadataVersion> metadataVersion, Function0<Object> brokerEpoch) {
        super(logPrefix, connection, session, config, replicas, quota, metadataVersion, brokerEpoch);
        // Kafka's tests pass a mocked replica manager, which has no contacts.
        this.leader = Objects.requireNonNullElseGet(replicas.peerContacts(), () -> new PeerContacts(Time.SYSTEM))
            .peer(connection.brokerEndPoint().id());
        leader.probeWith(new Handshakes(connection.brokerEndPoint())::succeed);
        connection.receipts().onSlowBytes(() -> {
            leader.heard();
            replicas.stallWatch().foundNarrow(connection.brokerEndPoint().id());
        });
    }

    @Override
    public Map<TopicPartition, FetchResponseData.PartitionData> fetch(FetchRequest.Builder request) {
        leader.asked();
        try {
            Map<TopicPartition, FetchResponseData.PartitionData> response = super.fetch(request);
            leader.answered();
            return response;
        } catch (Exception e) { // Kafka's Scala code throws undeclared checked exceptions.
            leader.failed();
            throw e;
        }
    }

    @Override
    public void close() {
        leader.abandoned();
        super.close();
    }
}
