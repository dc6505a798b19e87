// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.clients;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.ClusterResourceListeners;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.MockTime;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.apache.kafka.clients.SimulatedBrokers.SPANNING;
import static org.apache.kafka.clients.SimulatedBrokers.node;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A real NetworkClient of {@link SimulatedBrokers}, whose leader is broker 1 in rack a. */
abstract class SimulatedClient {

    private static final int TIMEOUT_MS = 600_000;

    final MockTime time = new MockTime();
    final SimulatedBrokers brokers = new SimulatedBrokers(time);
    final Metadata metadata =
        new Metadata(100, 1_000, 10 * TIMEOUT_MS, new LogContext(), new ClusterResourceListeners());
    final List<ClientRequest> requests = new ArrayList<>();
    final List<ClientResponse> responses = new ArrayList<>();
    NetworkClient client;

    static Map<String, Object> properties(String... settings) {
        Map<String, Object> properties = new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:9001",
            "key.serializer", StringSerializer.class, "value.serializer", StringSerializer.class,
            "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));
        for (String setting : settings) {
            properties.put(setting.split("=")[0], setting.split("=")[1]);
        }
        return properties;
    }

    void startProducer(String... settings) {
        start(new ProducerConfig(properties(settings)));
    }

    void startConsumer(String... settings) {
        start(new ConsumerConfig(properties(settings)));
    }

    private void start(AbstractConfig config) {
        client = new NetworkClient(brokers, metadata, "client", 5, 50, 1_000, -1, -1, TIMEOUT_MS, TIMEOUT_MS,
            TIMEOUT_MS, time, true, new ApiVersions(), new LogContext(), MetadataRecoveryStrategy.REBOOTSTRAP)
            .checkingLeaders(config, metadata);
        metadata.bootstrap(List.of(InetSocketAddress.createUnresolved("127.0.0.1", node(1).port())));
        run(500);
        connect(node(1));
        brokers.connectedTo.clear();
        brokers.askedForMetadata.clear();
    }

    void run(long ms) {
        long end = time.milliseconds() + ms;
        while (time.milliseconds() < end) {
            client.poll(end - time.milliseconds(), time.milliseconds());
        }
    }

    void connect(Node node) {
        for (int i = 0; i < 10 && !client.ready(node, time.milliseconds()); i++) {
            run(1);
        }
    }

    void send(Node node, AbstractRequest.Builder<?> builder) {
        connect(node);
        requests.add(client.newClientRequest(node.idString(), builder, time.milliseconds(), true, TIMEOUT_MS,
            responses::add));
        client.send(requests.get(requests.size() - 1), time.milliseconds());
    }

    void produce(int broker, String topic) {
        ProduceRequestData data = new ProduceRequestData().setAcks((short) -1);
        data.topicData().add(new ProduceRequestData.TopicProduceData().setName(topic)
            .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData().setRecords(null))));
        send(node(broker), new AbstractRequest.Builder<ProduceRequest>(ApiKeys.PRODUCE) {
            @Override
            public ProduceRequest build(short version) {
                return new ProduceRequest(data, version);
            }
        });
    }

    /** An incremental fetch, which names no partition. */
    void fetch(int broker, int maxWaitMs) {
        send(node(broker), FetchRequest.Builder.forConsumer(ApiKeys.FETCH.latestVersion(), maxWaitMs, 1, Map.of()));
    }

    static Node coordinator(int broker) {
        return new Node(Integer.MAX_VALUE - broker, node(broker).host(), node(broker).port());
    }

    /** Rack a goes dark, and the controller reacts after 1.3 s. Returns 2 s after the fault. */
    void loseRackA() {
        brokers.dark.addAll(Set.of(1, 2));
        run(1_300);
        assertEquals(List.of(), responses);
        brokers.fenced.addAll(brokers.dark);
        brokers.elect(3);
        run(700);
    }

    int knownLeader() {
        return metadata.fetch().leaderFor(new TopicPartition(SPANNING, 0)).id();
    }

    void assertAllTimedOutInOrder() {
        assertEquals(requests.stream().map(ClientRequest::correlationId).toList(),
            responses.stream().filter(ClientResponse::wasTimedOut)
                .map(response -> response.requestHeader().correlationId()).toList());
    }

    void assertUndisturbed() {
        assertEquals(List.of(List.of(), List.of(), List.of()),
            List.of(responses, brokers.connectedTo, brokers.askedForMetadata));
    }
}
