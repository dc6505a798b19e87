// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.MetadataCache;

import io.rackspan.metadata.RackRules;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** One job on one connection. Its group coordinator has moved once, unless a test says otherwise. */
final class StalledJobsTest {

    private static final String CONNECTION = "connection";
    private static final TopicPartition OFFSETS = new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, 0);

    private final MockTime time = new MockTime();
    private final MetadataCache metadata = mock(MetadataCache.class);
    private final Selector selector = mock(Selector.class);
    private final KafkaChannel channel = mock(KafkaChannel.class);
    private final List<String> closed = new ArrayList<>();
    private final CachedCoordinators coordinators = new CachedCoordinators(metadata);
    private final StalledJobs jobs = new StalledJobs(selector, time, closed::add);

    @BeforeEach
    void connect() {
        when(selector.channel(CONNECTION)).thenReturn(channel);
        configure(1, 2);
        moveCoordinator(2, 1);
    }

    private void configure(int level, int racks) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        delta.replay(new FeatureLevelRecord().setName("rackspan.version").setFeatureLevel((short) level));
        delta.replay(new ConfigRecord().setResourceType(ConfigResource.Type.BROKER.id()).setResourceName("")
            .setName("min.insync.racks").setValue(Integer.toString(racks)));
        MetadataImage image = delta.apply(MetadataProvenance.EMPTY);
        when(metadata.rackRules()).thenReturn(RackRules.NONE.updated(image.features(), image.configs()));
    }

    private void moveCoordinator(int leader, int epoch) {
        when(metadata.getLeaderAndIsr(OFFSETS.topic(), OFFSETS.partition()))
            .thenReturn(Optional.of(new LeaderAndIsr(leader, epoch, List.of(), LeaderRecoveryState.RECOVERED, 0)));
    }

    private void addOffsets(String client) {
        jobs.sent(CONNECTION, ApiKeys.ADD_OFFSETS_TO_TXN,
            coordinators.refreshCheck(new ClientInformation(client, "1.0"), "job", OFFSETS));
    }

    private int closingsAfter(long ms) {
        time.sleep(ms);
        jobs.closeConnections();
        return closed.size();
    }

    @Test
    void closesOnceForEachNewCoordinator() {
        addOffsets("librdkafka");
        assertEquals(0, closingsAfter(StalledJobs.STALL_MS - 1));
        assertEquals(1, closingsAfter(StalledJobs.STALL_MS));
        addOffsets("librdkafka");
        assertEquals(1, closingsAfter(StalledJobs.STALL_MS));
        moveCoordinator(-1, 2);
        assertEquals(1, closingsAfter(StalledJobs.STALL_MS));
        moveCoordinator(3, 3);
        assertEquals(2, closingsAfter(StalledJobs.STALL_MS));
    }

    @Test
    void closesAgainIfTheOffsetsWereAddedBeforeTheMove() {
        addOffsets("librdkafka");
        moveCoordinator(3, 2);
        assertEquals(1, closingsAfter(StalledJobs.STALL_MS));
        for (int transaction = 0; transaction < 2; transaction++) {
            addOffsets("librdkafka");
            assertEquals(2, closingsAfter(StalledJobs.STALL_MS));
        }
    }

    @ParameterizedTest
    @CsvSource({"confluent-kafka-go, 1, 2, 1, 1", "rust-rdkafka, 3, 2, 1, 1", "apache-kafka-java, 3, 2, 1, 0",
        "librdkafka, 0, 2, 1, 0", "librdkafka, 3, 1, 1, 0", "librdkafka, 3, 2, 0, 0"})
    void needsLibrdkafkaALevelRacksAndAMove(String client, int level, int racks, int epoch, int closings) {
        configure(level, racks);
        moveCoordinator(2, epoch);
        addOffsets(client);
        assertEquals(closings, closingsAfter(StalledJobs.STALL_MS));
    }

    @ParameterizedTest
    @CsvSource({"END_TXN, 0", "INIT_PRODUCER_ID, 0", "ADD_PARTITIONS_TO_TXN, 1"})
    void onlyTheEndOfTheTransactionShowsProgress(ApiKeys next, int closings) {
        addOffsets("librdkafka");
        jobs.sent(CONNECTION, next, null);
        assertEquals(closings, closingsAfter(StalledJobs.STALL_MS));
    }

    @Test
    void waitsForARequestInProgress() {
        addOffsets("librdkafka");
        when(channel.isMuted()).thenReturn(true, false);
        assertEquals(0, closingsAfter(StalledJobs.STALL_MS));
        assertEquals(1, closingsAfter(StalledJobs.STALL_MS));
    }

    @Test
    void forgetsAConnectionThatTheClientClosed() {
        addOffsets("librdkafka");
        when(selector.channel(CONNECTION)).thenReturn(null);
        assertEquals(0, closingsAfter(StalledJobs.STALL_MS));
    }
}
