// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.stale;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;

import org.junit.jupiter.api.Test;

import io.rackspan.partition.ClientRequests;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static org.apache.kafka.common.protocol.Errors.NOT_LEADER_OR_FOLLOWER;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** The leader and the endpoints that responses name beside NOT_LEADER_OR_FOLLOWER. */
final class LeaderHintsTest extends StalledFollowerTest {

    private record Response(Errors error, int leader, List<Integer> endpoints) { }

    private static final Response NO_HINT = new Response(NOT_LEADER_OR_FOLLOWER, -1, List.of());
    private static final Response NAMES_2 = new Response(NOT_LEADER_OR_FOLLOWER, 2, List.of(2));
    private static final int CONSUMER = -1;
    private static final long FENCED_MS = 10_000;

    private Response write(String transactionalId, int acks, int sequence) {
        MemoryRecords records = MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, sequence,
            new SimpleRecord(new byte[1]));
        var request = new ProduceRequestData().setAcks((short) acks).setTransactionalId(transactionalId);
        request.topicData().add(new TopicProduceData().setName(LeaderFixture.TOPIC)
            .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
        ProduceResponseData response = LeaderFixture.<ProduceResponse>now(
            ClientRequests.send(broker, new ProduceRequest(request, (short) 12))).data();
        var partition = response.responses().iterator().next().partitionResponses().get(0);
        return new Response(Errors.forCode(partition.errorCode()), partition.currentLeader().leaderId(),
            response.nodeEndpoints().stream().map(ProduceResponseData.NodeEndpoint::nodeId).toList());
    }

    private Response read(int replicaId) throws Exception {
        var partition = new FetchPartition().setFetchOffset(1).setPartitionMaxBytes(1000);
        var request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(1)
            .setReplicaState(new FetchRequestData.ReplicaState().setReplicaId(replicaId))
            .setTopics(List.of(new FetchTopic().setTopicId(broker.cache.getTopicId(LeaderFixture.TOPIC))
                .setPartitions(List.of(partition))));
        CompletableFuture<FetchResponse> sent = ClientRequests.send(broker, new FetchRequest(request, (short) 16));
        FetchResponseData response = sent.get(30, TimeUnit.SECONDS).data();
        var result = response.responses().get(0).partitions().get(0);
        return new Response(Errors.forCode(result.errorCode()), result.currentLeader().leaderId(),
            response.nodeEndpoints().stream().map(FetchResponseData.NodeEndpoint::nodeId).toList());
    }

    private void loseController() {
        broker.replicas.controllerContact().answered();
        broker.time.sleep(FENCED_MS);
    }

    @Test
    void aLeaderThatMayBeFencedNamesNobodyToATransaction() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.controllerChangesIsr(List.of(1));
        loseController();
        assertEquals(NO_HINT, write("job", -1, 0));
    }

    @Test
    void aLeaderThatDoubtsAGapNamesNobody() {
        lead(TWO_RACKS, 1, 2, 3);
        assertEquals(Errors.NONE, write(null, 1, 0).error());
        pass(FENCED_MS);
        assertEquals(NO_HINT, write(null, 1, 9));
        assertEquals(NO_HINT, write(null, 1, 10));
    }

    @Test
    void aFollowerThatSendsAConsumerBackNamesNobody() throws Exception {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(broker.electing(2));
        loseController();
        assertEquals(NO_HINT, read(CONSUMER));
    }

    @Test
    void aFormerLeaderNamesItsSuccessorToProducersAndFollowers() throws Exception {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(broker.electing(2));
        assertEquals(NAMES_2, write("job", -1, 0));
        assertEquals(2, read(3).leader());
    }

    @Test
    void aBrokerWithoutAReplicaNamesTheLeaderToConsumers() throws Exception {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(assignment(2, 3).setIsr(List.of(2, 3)).setLeader(2));
        assertEquals(NAMES_2, read(CONSUMER));
    }

    @Test
    void aTopicThatRequiresOneRackKeepsEveryHint() {
        lead(Map.of(), 1, 2, 3);
        var hints = new LeaderHints(broker.replicas, broker.cache);
        assertEquals(List.of(false, false),
            List.of(hints.omitsForProducer(LeaderFixture.TP), hints.omitsForConsumer(LeaderFixture.TP)));
    }
}
