// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.common.utils.ProducerIdAndEpoch;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** At every level, the real coordinator skips no marker, and acts on no record that a failover can lose. */
final class MarkerSafetyTest {

    private static final String ID = "job";
    private static final TopicPartition DATA = ClusterMetadata.PARTITIONS.get(0);

    private final ClusterMetadata metadata = new ClusterMetadata();
    private final ReplicatedLog log = new ReplicatedLog();
    private final MockTime time = new MockTime();
    private final Coordinator coordinator =
        new Coordinator(0, new SwitchedConfig(Map.of()), log, metadata.cache, time, null);
    private ProducerIdAndEpoch producer;

    @BeforeEach
    void initializeProducer() {
        coordinator.elect();
        coordinator.loads.runAll();
        coordinator.init(ID, result -> producer = new ProducerIdAndEpoch(result.producerId(), result.producerEpoch()));
        replicate();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void markerWaitsForALeader(int level) {
        metadata.setLevel(level);
        add(DATA);
        replicate();
        metadata.elect(DATA, -1);
        commit();
        replicate();
        assertEquals(List.of(), sentMarkers());
        metadata.elect(DATA, 1);
        assertEquals(List.of(DATA), sentMarkers());
    }

    @Test
    void markerOfADeletedTopicIsSkipped() {
        add(new TopicPartition("deleted", 0));
        replicate();
        commit();
        replicate();
        assertEquals(TransactionState.COMPLETE_COMMIT, coordinator.cached(ID).orElseThrow().state());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 3})
    void markersOfALoadedOutcomeWaitForTheHighWatermark(int level) {
        metadata.setLevel(level);
        add(DATA);
        replicate();
        commit();
        failOver();
        assertEquals(List.of(), sentMarkers());
        log.replicate(log.end());
        assertEquals(List.of(DATA), sentMarkers());
    }

    @Test
    void replicatedOutcomeDoesNotWaitForLaterRecords() {
        add(DATA);
        replicate();
        commit();
        log.replicate(log.end());
        coordinator.init("other", result -> { });
        failOver();
        assertEquals(List.of(DATA), sentMarkers());
    }

    /** Kafka stops reading when the leadership ends, so a later record can have completed that transaction. */
    @Test
    void coordinatorThatLostItsEpochWhileLoadingSendsNoMarkers() {
        metadata.setLevel(0);
        add(DATA);
        replicate();
        commit();
        log.replicate(log.end());
        log.elect(0, 0, 0);
        coordinator.elect();
        log.elect(0, 0, 0);
        coordinator.loads.runAll();
        assertEquals(List.of(), sentMarkers());
    }

    @Test
    void coordinatorThatCannotReadItsWholeLogServesNothing() {
        add(DATA);
        replicate();
        log.unreadable = log.end();
        commit();
        log.replicate(log.end());
        failOver();
        List<Errors> responses = new ArrayList<>();
        coordinator.end(ID, producer, TransactionResult.ABORT, TransactionVersion.TV_2,
            (error, next) -> responses.add(error));
        assertEquals(List.of(Errors.NOT_COORDINATOR), responses);
        log.unreadable = Long.MAX_VALUE;
        failOver();
        assertEquals(List.of(DATA), sentMarkers());
    }

    @Test
    void heldMarkersOfAFormerEpochAreDropped() {
        add(DATA);
        replicate();
        commit();
        failOver();
        log.elect(0, 1, 0);
        coordinator.resignWithoutRemovingMarkers();
        log.replicate(log.end());
        assertEquals(List.of(), sentMarkers());
        assertEquals(0, coordinator.markers.queueForUnknownBroker().totalNumMarkers());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 3})
    void loadedAdditionIsConfirmedOnlyBelowTheHighWatermark(int level) {
        metadata.setLevel(level);
        add(DATA);
        failOver();
        List<Errors> responses = new ArrayList<>();
        coordinator.verify(ID, producer, DATA, responses::add);
        log.replicate(log.end());
        coordinator.verify(ID, producer, DATA, responses::add);
        assertEquals(List.of(Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.NONE), responses);
    }

    @Test
    void outcomeInTooFewRacksIsNeitherAcknowledgedNorMarkedAfterAFailover() {
        add(DATA);
        replicate();
        List<Errors> responses = new ArrayList<>();
        coordinator.end(ID, producer, TransactionResult.COMMIT, TransactionVersion.TV_2,
            (error, next) -> responses.add(error));
        log.isr = Set.of(0);
        replicate();
        assertEquals(List.of(Errors.COORDINATOR_NOT_AVAILABLE), responses);
        failOver();
        assertEquals(List.of(), sentMarkers());
        log.isr = Set.of(0, 1);
        assertEquals(List.of(DATA), sentMarkers());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void additionInTooFewRacksIsNotConfirmed(boolean isLoaded) {
        add(DATA);
        log.isr = Set.of(0);
        replicate();
        if (isLoaded) {
            failOver();
        }
        List<Errors> responses = new ArrayList<>();
        coordinator.verify(ID, producer, DATA, responses::add);
        coordinator.add(ID, producer, Set.of(DATA), TransactionVersion.TV_2, responses::add);
        log.isr = Set.of(0, 1);
        coordinator.verify(ID, producer, DATA, responses::add);
        assertEquals(List.of(Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.COORDINATOR_NOT_AVAILABLE, Errors.NONE),
            responses);
    }

    private void add(TopicPartition partition) {
        coordinator.add(ID, producer, Set.of(partition), TransactionVersion.TV_2, error -> { });
    }

    private void commit() {
        coordinator.end(ID, producer, TransactionResult.COMMIT, TransactionVersion.TV_2, (error, next) -> { });
    }

    private void replicate() {
        log.replicate(log.end());
        List.copyOf(log.waiting).forEach(log::check);
    }

    private void failOver() {
        log.elect(0, 0, 0);
        coordinator.resign();
        coordinator.elect();
        coordinator.loads.runAll();
    }

    private List<TopicPartition> sentMarkers() {
        time.sleep(1000);
        return coordinator.markers.generateRequests().stream()
            .flatMap(sent -> ((WriteTxnMarkersRequest) sent.request.build()).markers().stream())
            .flatMap(marker -> marker.partitions().stream()).toList();
    }
}
