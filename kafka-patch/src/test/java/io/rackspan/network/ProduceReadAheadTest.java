// SPDX-License-Identifier: Apache-2.0
package io.rackspan.network;

import kafka.network.RequestChannel;
import kafka.server.ClientRequestQuotaManager;
import kafka.server.QuotaFactory.QuotaManagers;

import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.Quota;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.TopicsImage;
import org.apache.kafka.network.Session;
import org.apache.kafka.server.config.ClientQuotaManagerConfig;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.server.quota.ClientQuotaManager;
import org.apache.kafka.server.quota.QuotaType;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import io.rackspan.config.PipeliningConfigs;
import io.rackspan.metadata.RackRules;

import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** The requests after which a broker reads ahead, with Kafka's own quota managers. */
final class ProduceReadAheadTest {

    private static final TopicIdPartition RACKS = new TopicIdPartition(Uuid.ONE_UUID, 0, "racks");
    private static final TopicIdPartition PLAIN = new TopicIdPartition(Uuid.randomUuid(), 0, "plain");
    private static final Session SESSION = new Session(KafkaPrincipal.ANONYMOUS, InetAddress.getLoopbackAddress());
    private static final long HANDLER_NANOS = 40_000_000;
    private static final long LONG_WAIT_NANOS = 5 * Crowding.OVERLOAD_NANOS;
    private static final int NEVER = Integer.MAX_VALUE;
    private static final RackRules LEVEL_3 = rules(3);

    private final MockTime time = new MockTime();
    private final Metrics metrics = new Metrics(time);
    private final ClientQuotaManager bytes =
        new ClientQuotaManager(new ClientQuotaManagerConfig(), metrics, QuotaType.PRODUCE, time, "");
    private final ClientRequestQuotaManager handlerTime =
        new ClientRequestQuotaManager(new ClientQuotaManagerConfig(), metrics, time, "", Optional.empty());
    private final Set<String> enabled = new HashSet<>(Set.of(PipeliningConfigs.READ_AHEAD_ENABLE));
    private final KafkaMetricsGroup group = new KafkaMetricsGroup("test", "ProduceReadAhead");
    private final ProduceReadAhead readAhead = new ProduceReadAhead(enabled::contains,
        new QuotaManagers(null, bytes, handlerTime, null, null, null, null, Optional.empty()), time, group);

    @AfterEach
    void stop() {
        bytes.shutdown();
        handlerTime.shutdown();
        metrics.close();
        group.removeMetric(ProduceReadAhead.RATE);
    }

    private static RackRules rules(int level) {
        return rules(level, Map.of("min.insync.racks", "2"));
    }

    private static RackRules rules(int level, Map<String, String> settings) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        delta.replay(new FeatureLevelRecord().setName("rackspan.version").setFeatureLevel((short) level));
        settings.forEach((name, value) -> delta.replay(new ConfigRecord().setResourceName(RACKS.topic())
            .setResourceType(ConfigResource.Type.TOPIC.id()).setName(name).setValue(value)));
        MetadataImage image = delta.apply(MetadataProvenance.EMPTY);
        return RackRules.NONE.updated(image.features(), image.configs());
    }

    private ProduceReadAhead.Appended append(int size, boolean idempotent, TopicIdPartition... partitions) {
        return readAhead.decide(request("busy", size, 0), List.of(partitions), idempotent, LEVEL_3);
    }

    private RequestChannel.Request request(String connection, int size, long waitNanos) {
        RequestHeader header = new RequestHeader(ApiKeys.PRODUCE, (short) 9, "tenant", 1);
        RequestChannel.Request request = mock(RequestChannel.Request.class);
        when(request.context()).thenReturn(new RequestContext(header, connection, null, null, null, null, null, false));
        when(request.startTimeNanos()).thenReturn(time.nanoseconds() - HANDLER_NANOS - waitNanos);
        when(request.sizeInBytes()).thenReturn(size);
        when(request.session()).thenReturn(SESSION);
        when(request.header()).thenReturn(header);
        when(request.apiLocalCompleteTimeNanos()).thenReturn(-1L);
        when(request.requestDequeueTimeNanos()).thenReturn(time.nanoseconds() - HANDLER_NANOS);
        return request;
    }

    private boolean write(String connection, TopicIdPartition partition, long waitNanos) {
        var appended = readAhead.decide(request(connection, 100, waitNanos), List.of(partition), true, LEVEL_3);
        appended.complete(true);
        return appended.readsAhead();
    }

    /** A busy producer writes for 5 s, beside another with this gap. Returns how often it was not read ahead. */
    private int suspensions(long waitNanos, int otherGapMs) {
        int suspended = 0;
        for (int ms = 100; ms <= 5000; ms += 100) {
            time.sleep(100);
            if (ms % otherGapMs == 0) {
                write("other", PLAIN, waitNanos);
            }
            suspended += write("busy", RACKS, waitNanos) ? 0 : 1;
        }
        return suspended;
    }

    @Test
    void anOverloadedBrokerYieldsToALightProducerUntilItLeaves() {
        suspensions(LONG_WAIT_NANOS, 500);
        assertEquals(50, suspensions(LONG_WAIT_NANOS, 500));
        suspensions(LONG_WAIT_NANOS, NEVER);
        assertEquals(0, suspensions(LONG_WAIT_NANOS, NEVER));
    }

    @Test
    void aDegradeKeepsReadAheadAndTheRecentBatchesThatItNeeds() {
        RackRules degraded = rules(3, Map.of("min.insync.racks", "1", "min.insync.racks.degrade",
            "to=1,from=2,since=2026-01-01T00:00:00Z,until=2999-01-01T00:00:00Z,by=User:a,reason=test"));
        assertTrue(readAhead.decide(request("busy", 100, 0), List.of(RACKS), true, degraded).readsAhead());
        assertTrue(ProduceReadAhead.needsRecentBatches(degraded, MetadataImage.EMPTY.topics(), RACKS.topic()));
    }

    @Test
    void overloadEndsAtHalfOfItsThreshold() {
        suspensions(LONG_WAIT_NANOS, 500);
        for (int period = 0; period < 5; period++) {
            assertEquals(50, suspensions(Crowding.OVERLOAD_NANOS * 3 / 4, 500));
        }
        assertTrue(suspensions(0, 500) > suspensions(0, 500));
        assertEquals(0, suspensions(0, 500));
    }

    @Test
    void overloadAloneSuspendsNothing() {
        assertEquals(0, suspensions(LONG_WAIT_NANOS, 100), "both producers are busy");
        time.sleep(1000);
        assertEquals(0, suspensions(LONG_WAIT_NANOS, NEVER), "a producer does not yield to its own pause");
    }

    @Test
    void shortWaitsAndOnePauseOfTheBrokerAreNoOverload() {
        assertEquals(0, suspensions(Crowding.OVERLOAD_NANOS / 2, 500));
        write("busy", RACKS, 100 * LONG_WAIT_NANOS);
        write("other", PLAIN, 100 * LONG_WAIT_NANOS);
        assertEquals(0, suspensions(Crowding.OVERLOAD_NANOS / 2, 500));
    }

    /** Kafka allows a burst of ten times the rate, which two and a half requests use up. */
    private void assertThirdRequestWaits(ClientQuotaManager quota, double rate) {
        quota.updateQuota(Optional.empty(), Optional.of(new ClientQuotaManager.ClientIdEntity("tenant")),
            Optional.of(Quota.upperBound(rate)));
        var waiting = Stream.generate(() -> append(4000, true, RACKS)).limit(3).toList();
        assertEquals(List.of(true, true, false), waiting.stream().map(ProduceReadAhead.Appended::readsAhead).toList());
        waiting.forEach(appended -> appended.complete(true));
        assertEquals(500, quota.recordAndGetThrottleTimeMs(SESSION, "tenant", 10.5 * rate, time.milliseconds()),
            "only the charge at the response counts in the end");
    }

    @Test
    void unansweredRequestsCountAgainstTheByteRate() {
        assertThirdRequestWaits(bytes, 1000);
    }

    @Test
    void unansweredRequestsCountAgainstTheRequestRate() {
        assertThirdRequestWaits(handlerTime, 1);
    }

    @Test
    void theSettingsSelectTheProducersAtOnce() {
        assertTrue(append(100, true, RACKS).readsAhead());
        assertFalse(append(100, false, RACKS).readsAhead());
        enabled.add(PipeliningConfigs.READ_AHEAD_NON_IDEMPOTENT_ENABLE);
        assertTrue(append(100, false, RACKS).readsAhead());
        enabled.remove(PipeliningConfigs.READ_AHEAD_ENABLE);
        assertFalse(append(100, true, RACKS).readsAhead());
    }

    @Test
    void everyTopicOfTheRequestMustKeepRecentBatches() {
        assertTrue(ProduceReadAhead.needsRecentBatches(rules(3), TopicsImage.EMPTY, RACKS.topic()));
        assertTrue(ProduceReadAhead.needsRecentBatches(rules(2), TopicsImage.EMPTY, RACKS.topic()));
        assertFalse(ProduceReadAhead.needsRecentBatches(rules(0), TopicsImage.EMPTY, RACKS.topic()));
        assertFalse(ProduceReadAhead.needsRecentBatches(rules(3), TopicsImage.EMPTY, PLAIN.topic()));
        assertFalse(append(100, true, RACKS, PLAIN).readsAhead());
        assertFalse(append(100, true).readsAhead());
    }

    @Test
    void allProducersOfAPartitionShareItsWindow() {
        ProduceReadAhead.Appended bulk = append(1 << 20, false, RACKS);
        assertFalse(append(100, true, RACKS).readsAhead());
        assertTrue(append(100, true, new TopicIdPartition(RACKS.topicId(), 1, RACKS.topic())).readsAhead());
        bulk.complete(false);
        assertTrue(append(100, true, RACKS).readsAhead());
    }
}
