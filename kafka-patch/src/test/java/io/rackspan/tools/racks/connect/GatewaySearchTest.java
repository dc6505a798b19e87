// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.connect;

import org.apache.kafka.clients.ClientRequest;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.MockClient;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.requests.RequestTestUtils;
import org.apache.kafka.common.utils.MockTime;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.function.IntToLongFunction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Brokers 0 and 1 have fetched the whole metadata log. A hung disk can keep one from applying it. */
final class GatewaySearchTest {

    private static final int CONTROLLER = 101;

    private final MockTime time = new MockTime(0, 0, 0);

    /** The log grows by a record every 500 ms. */
    private long highWatermark() {
        return 100 + time.milliseconds() / 500;
    }

    private AbstractResponse response(ClientRequest request, IntToLongFunction applied) {
        return switch (request.apiKey()) {
            case METADATA -> RequestTestUtils.metadataUpdateWith(2, Map.of());
            case API_VERSIONS -> new ApiVersionsResponse(new ApiVersionsResponseData()
                .setFinalizedFeaturesEpoch(applied.applyAsLong(Integer.parseInt(request.destination()))));
            default -> new DescribeQuorumResponse(new DescribeQuorumResponseData().setTopics(List.of(new TopicData()
                .setPartitions(List.of(new PartitionData().setLeaderId(CONTROLLER).setHighWatermark(highWatermark())
                    .setCurrentVoters(List.of(caughtUp(CONTROLLER)))
                    .setObservers(List.of(caughtUp(0), caughtUp(1))))))));
        };
    }

    private ReplicaState caughtUp(int id) {
        return new ReplicaState().setReplicaId(id).setLastCaughtUpTimestamp(time.milliseconds());
    }

    /** @param applied the last offset that a broker has applied */
    private Node find(IntToLongFunction applied) throws InterruptedException {
        MockClient client = new MockClient(time) {
            @Override
            public List<ClientResponse> poll(long timeoutMs, long nowMs) {
                List.copyOf(requests()).forEach(request -> respondToRequest(request, response(request, applied)));
                time.sleep(10);
                return super.poll(0, nowMs);
            }
        };
        try (GatewaySearch search = new GatewaySearch(client, List.of(new Node(-1, "localhost", 1969)), 60_000, time)) {
            return search.find();
        }
    }

    @Test
    void aHealthyBrokerIsChosenAtOnce() throws Exception {
        assertEquals(0, find(id -> highWatermark() - 1).id());
        assertTrue(time.milliseconds() < 100, time.milliseconds() + " ms");
    }

    @Test
    void aBrokerThatDoesNotApplyMetadataIsPassedOver() throws Exception {
        assertEquals(1, find(id -> id == 0 ? 98 : highWatermark() - 1).id());
    }

    @Test
    void aBrokerThatIsAlwaysSecondsBehindStillQualifies() throws Exception {
        assertEquals(0, find(id -> id == 0 ? highWatermark() - 15 : 0).id());
    }

    @Test
    void withoutAnotherBrokerTheSearchFails() {
        assertTrue(assertThrows(KafkaException.class, () -> find(id -> 98)).getMessage()
            .startsWith("Brokers [0, 1] have not applied"));
    }
}
