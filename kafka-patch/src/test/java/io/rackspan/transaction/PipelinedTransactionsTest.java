// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.common.utils.ProducerIdAndEpoch;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The waits that the real coordinator saves, and the cases in which it must behave as Kafka does. */
final class PipelinedTransactionsTest {

    private static final String ID = "job";
    private static final List<TopicPartition> PARTITIONS = ClusterMetadata.PARTITIONS;

    private final ClusterMetadata metadata = new ClusterMetadata();
    private final ReplicatedLog log = new ReplicatedLog();
    private final Coordinator coordinator =
        new Coordinator(0, new SwitchedConfig(Map.of()), log, metadata.cache, new MockTime(), null);
    private final List<Errors> responses = new CopyOnWriteArrayList<>();
    private ProducerIdAndEpoch producer;

    @BeforeEach
    void initializeProducer() {
        coordinator.elect();
        coordinator.loads.runAll();
        coordinator.init(ID, result -> producer = new ProducerIdAndEpoch(result.producerId(), result.producerEpoch()));
        replicate();
    }

    @Test
    void additionsShareOneReplication() {
        PARTITIONS.forEach(this::add);
        assertEquals(List.of(), responses);
        replicate();
        assertEquals(List.of(Errors.NONE, Errors.NONE, Errors.NONE), responses);

        int end = log.end();
        add(PARTITIONS.get(0));
        assertEquals(4, responses.size(), "a replicated partition is confirmed at once");
        assertEquals(end, log.end());
    }

    @Test
    void additionWaitsForAnotherThreadsLocalAppend() throws InterruptedException {
        Thread other = new Thread(() -> add(PARTITIONS.get(1)));
        log.duringAppend = change -> {
            log.duringAppend = next -> { };
            other.start();
            while (other.isAlive() && !isWaitingForItsTurn(other)) {
                Thread.yield();
            }
        };
        add(PARTITIONS.get(0));
        other.join();
        replicate();
        assertEquals(List.of(Errors.NONE, Errors.NONE), responses);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void completionDoesNotWaitForReplication(boolean isOn) {
        coordinator.config.isOn = isOn;
        // An empty transaction has no markers, so its Complete record follows directly.
        coordinator.end(ID, producer, TransactionResult.ABORT, TransactionVersion.TV_2, (error, next) -> { });
        replicate();
        assertEquals(1, log.unsafe());
        assertEquals(isOn ? TransactionState.COMPLETE_ABORT : TransactionState.PREPARE_ABORT,
            coordinator.cached(ID).orElseThrow().state());
    }

    @Test
    void completionWaitsForALoadedOutcomeThatIsNotReplicated() {
        coordinator.end(ID, producer, TransactionResult.ABORT, TransactionVersion.TV_2, (error, next) -> { });
        coordinator.resign();
        log.elect(0, 0, 0);
        coordinator.elect();
        coordinator.loads.runAll();
        assertEquals(TransactionState.PREPARE_ABORT, coordinator.cached(ID).orElseThrow().state());
        replicate();
        assertEquals(TransactionState.COMPLETE_ABORT, coordinator.cached(ID).orElseThrow().state());
    }

    @ParameterizedTest
    @ValueSource(strings = {"switch", "level", "upgraded brokers", "racks"})
    void secondAdditionIsRejectedAsInKafkaWithout(String condition) {
        switch (condition) {
            case "switch" -> coordinator.config.isOn = false;
            case "level" -> metadata.setLevel(2);
            case "upgraded brokers" -> metadata.rollBack(2);
            default -> metadata.setMinRacks(1);
        }
        add(PARTITIONS.get(0));
        add(PARTITIONS.get(1));
        assertEquals(List.of(Errors.CONCURRENT_TRANSACTIONS), responses);
    }

    @Test
    void unreplicatedAdditionIsNotConfirmedAfterPipeliningEnds() {
        add(PARTITIONS.get(0));
        coordinator.config.isOn = false;
        metadata.setLevel(0);
        coordinator.verify(ID, producer, PARTITIONS.get(0), responses::add);
        add(PARTITIONS.get(0));
        assertEquals(List.of(Errors.COORDINATOR_LOAD_IN_PROGRESS), responses);

        replicate();
        coordinator.verify(ID, producer, PARTITIONS.get(0), responses::add);
        assertEquals(List.of(Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.NONE, Errors.NONE, Errors.NONE), responses);
    }

    private static boolean isWaitingForItsTurn(Thread thread) {
        StackTraceElement[] stack = thread.getStackTrace();
        return thread.getState() == Thread.State.BLOCKED && stack.length > 0
            && stack[0].getMethodName().equals("inTurn");
    }

    private void add(TopicPartition partition) {
        coordinator.add(ID, producer, Set.of(partition), TransactionVersion.TV_2, responses::add);
    }

    private void replicate() {
        log.replicate(log.end());
        List.copyOf(log.waiting).forEach(log::check);
    }
}
