// SPDX-License-Identifier: Apache-2.0
package io.rackspan.protocol;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterConfigsResponse;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.test.KafkaClusterTestKit;
import org.apache.kafka.common.test.TestKitNodes;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.IntegrationTestUtils;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.test.TestUtils;

import kafka.server.BrokerServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;

import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.test.TestUtils.assertFutureThrows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** The protections of SECURITY.md as a client sees them. */
public final class RequestChecksTest {

    private static final String RECORD_LIMIT = "max.decompressed.message.bytes";
    private static final String ALLOWLIST = AbstractConfig.AUTOMATIC_CONFIG_PROVIDERS_PROPERTY;
    private static final ConfigResource DEFAULTS = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final long WAIT_MS = 60_000;

    private static volatile boolean changesDenied;
    private static volatile boolean providerLoaded;
    private static KafkaClusterTestKit cluster;
    private static BrokerServer broker;
    private static Admin admin;

    public static final class SwitchedAuthorizer extends StandardAuthorizer {
        @Override
        public List<AuthorizationResult> authorize(AuthorizableRequestContext context, List<Action> actions) {
            return actions.stream().map(action -> changesDenied && action.operation() == ALTER_CONFIGS
                ? AuthorizationResult.DENIED : AuthorizationResult.ALLOWED).toList();
        }
    }

    public static final class WatchedProvider extends FileConfigProvider {
        public WatchedProvider() {
            providerLoaded = true;
        }
    }

    @BeforeAll
    static void start() throws Exception {
        TestKitNodes nodes = new TestKitNodes.Builder().setNumBrokerNodes(1).setNumControllerNodes(1).build();
        cluster = new KafkaClusterTestKit.Builder(nodes)
            .setConfigProp("authorizer.class.name", SwitchedAuthorizer.class.getName()).build();
        cluster.format();
        cluster.startup();
        cluster.waitForReadyBrokers();
        broker = cluster.brokers().get(0);
        admin = cluster.admin();
    }

    @AfterEach
    void reset() {
        changesDenied = false;
        providerLoaded = false;
        System.clearProperty(ALLOWLIST);
    }

    @AfterAll
    static void stop() throws Exception {
        admin.close();
        cluster.close();
    }

    private static Future<Void> setDefaults(Admin client, Map<String, String> values) {
        return client.incrementalAlterConfigs(Map.of(DEFAULTS, values.entrySet().stream().map(entry ->
            new AlterConfigOp(new ConfigEntry(entry.getKey(), entry.getValue()), AlterConfigOp.OpType.SET)).toList()))
            .all();
    }

    private static Map<String, String> provider(String prefix, Class<?> type) {
        return Map.of(prefix + "config.providers", "p", prefix + "config.providers.p.class", type.getName());
    }

    private static void create(String topic, Map<String, String> settings) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(settings))).all().get();
    }

    private static Future<?> send(String topic, String codec, int bytes) {
        Map<String, Object> settings = Map.of("bootstrap.servers", cluster.bootstrapServers(),
            "compression.type", codec, "max.request.size", 10_000_000, "enable.idempotence", false);
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            return producer.send(new ProducerRecord<>(topic, new byte[bytes]));
        }
    }

    @ParameterizedTest
    @CsvSource({"gzip,producer", "zstd,producer", "lz4,gzip", "snappy,uncompressed"})
    void compressedRecordsAreLimited(String codec, String storedCodec) throws Exception {
        create(codec, Map.of(RECORD_LIMIT, "1007", "compression.type", storedCodec)); // 7 bytes besides the value
        assertFutureThrows(InvalidRecordException.class, send(codec, codec, 1001));
        send(codec, codec, 1000).get();
        send(codec, "none", 2000).get();
    }

    @Test
    void loweredDefaultRejectsNewRecordsAndKeepsStoredOnesReadable() throws Exception {
        var partition = new TopicPartition("large", 0);
        create("large", Map.of("max.message.bytes", "10000000"));
        send("large", "gzip", 5_000_000).get();
        setDefaults(admin, Map.of(RECORD_LIMIT, "100")).get();
        TestUtils.waitForCondition(
            () -> broker.replicaManager().localLogOrException(partition).config().getInt(RECORD_LIMIT) == 100,
            WAIT_MS, "the default did not reach the log");
        assertFutureThrows(InvalidRecordException.class, send("large", "gzip", 5_000_000));
        send("large", "none", 5_000_000).get();
        var found = admin.listOffsets(Map.of(partition, OffsetSpec.forTimestamp(1))).partitionResult(partition).get();
        assertEquals(0, found.offset());
    }

    private static Future<Void> grow(int one, int other) {
        return admin.createPartitions(
            Map.of("one", NewPartitions.increaseTo(one), "other", NewPartitions.increaseTo(other)),
            new CreatePartitionsOptions().validateOnly(true)).values().get("one");
    }

    @Test
    void addedPartitionsAreLimitedPerRequest() throws Exception {
        create("one", Map.of());
        create("other", Map.of());
        grow(5001, 5001).get();
        assertFutureThrows(PolicyViolationException.class, grow(5001, 5002));
        assertFutureThrows(PolicyViolationException.class, grow(10_002, Integer.MIN_VALUE));
        assertFutureThrows(PolicyViolationException.class, grow(Integer.MAX_VALUE, Integer.MAX_VALUE));
    }

    @Test
    void partitionsOfNewTopicsCannotOverflowTheLimit() {
        assertFutureThrows(PolicyViolationException.class, admin.createTopics(
            List.of(new NewTopic("a", Integer.MAX_VALUE, (short) 2), new NewTopic("b", 1, (short) 2))).all());
    }

    private static Future<Void> setQuota(String key, Double value) {
        var entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "tenant"));
        return admin.alterClientQuotas(
            List.of(new ClientQuotaAlteration(entity, List.of(new ClientQuotaAlteration.Op(key, value))))).all();
    }

    @ParameterizedTest
    @CsvSource({"producer_byte_rate,NaN", "request_percentage,NaN", "controller_mutation_rate,Infinity"})
    void quotasMustBeFinite(String key, double value) throws Exception {
        assertFutureThrows(InvalidRequestException.class, setQuota(key, value));
        setQuota(key, 100.0).get();
        setQuota(key, null).get();
    }

    @Test
    void unauthorizedChangeLoadsNoProvider() {
        changesDenied = true;
        assertFutureThrows(ClusterAuthorizationException.class,
            setDefaults(admin, provider("", WatchedProvider.class)));
        assertFalse(providerLoaded);
    }

    @Test
    void unauthorizedLegacyChangeLoadsNoProvider() throws Exception {
        changesDenied = true;
        var resource = new AlterConfigsRequestData.AlterConfigsResource().setResourceType(DEFAULTS.type().id());
        provider("", WatchedProvider.class).forEach((name, value) ->
            resource.configs().add(new AlterConfigsRequestData.AlterableConfig().setName(name).setValue(value)));
        var request = new AlterConfigsRequestData();
        request.resources().add(resource);
        AlterConfigsResponse response = IntegrationTestUtils.connectAndReceive(
            new AlterConfigsRequest(request, (short) 2), broker.boundPort(cluster.nodes().brokerListenerName()));
        assertEquals(Map.of(Errors.CLUSTER_AUTHORIZATION_FAILED, 1), response.errorCounts());
        assertFalse(providerLoaded);
    }

    @Test
    void allowlistAppliesToNewProvidersOnly() throws Exception {
        System.setProperty(ALLOWLIST, "some.Other, " + FileConfigProvider.class.getName());
        try (Admin controller = Admin.create(Map.of("bootstrap.controllers", cluster.bootstrapControllers()))) {
            for (String prefix : List.of("", "listener.name.external.")) {
                Map<String, String> unlisted = provider(prefix, WatchedProvider.class);
                assertFutureThrows(InvalidRequestException.class, setDefaults(admin, unlisted));
                assertFutureThrows(InvalidConfigurationException.class, setDefaults(controller, unlisted));
            }
        }
        assertFalse(providerLoaded);
        setDefaults(admin, provider("", FileConfigProvider.class)).get();
        TestUtils.waitForCondition(
            () -> broker.metadataCache().config(DEFAULTS).containsKey("config.providers.p.class"),
            WAIT_MS, "the provider did not reach the broker");
        System.setProperty(ALLOWLIST, "none");
        setDefaults(admin, Map.of("log.retention.ms", "86400000")).get();
    }
}
