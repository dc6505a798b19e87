// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.AddPartitionsToTxnConfig;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class AdditionRetriesTest {

    private static final long CLIENT_TIMEOUT_MS = 30_000;

    private final ClusterMetadata metadata = new ClusterMetadata();
    private final QueuedTasks scheduler = new QueuedTasks();

    @Test
    void retriesStartSoonAndOutlastDistantMarkers() {
        AdditionRetries retries = retries(Map.of());
        assertEquals(List.of(5L, 20L, 90L),
            List.of(retries.backoffMs(0), retries.backoffMs(200), retries.backoffMs(900)));
        assertEquals(1000, retries.limitMs(CLIENT_TIMEOUT_MS));
    }

    @Test
    void retriesEndBeforeRequestsTimeOut() {
        assertEquals(300, retries(Map.of()).limitMs(600));
        assertEquals(400, retries(Map.of("request.timeout.ms", "800")).limitMs(CLIENT_TIMEOUT_MS));
    }

    @Test
    void configuredValuesTakePrecedence() {
        AdditionRetries retries = retries(Map.of(
            "add.partitions.to.txn.retry.backoff.ms", "20", "add.partitions.to.txn.retry.backoff.max.ms", "0"));
        assertEquals(20, retries.backoffMs(0));
        assertEquals(0, retries.limitMs(CLIENT_TIMEOUT_MS));
        assertFalse(retries.retryOffsets(Errors.CONCURRENT_TRANSACTIONS, 0, () -> { }));
    }

    @Test
    void offsetsAreRetriedOnlyWhileThePreviousTransactionCompletes() {
        AdditionRetries retries = retries(Map.of());
        assertFalse(retries.retryOffsets(Errors.NONE, 0, () -> { }));
        assertFalse(retries.retryOffsets(Errors.INVALID_PRODUCER_EPOCH, 0, () -> { }));
        assertFalse(retries.retryOffsets(Errors.CONCURRENT_TRANSACTIONS, 1000, () -> { }));
        assertFalse(scheduler.hasTasks());
        assertTrue(retries.retryOffsets(Errors.CONCURRENT_TRANSACTIONS, 999, () -> { }));
        assertTrue(scheduler.hasTasks());
    }

    @Test
    void clientsLeaveAGroupCoordinatorThatMayBeCutOff() {
        AdditionRetries retries = retries(Map.of());
        assertEquals(Errors.COORDINATOR_NOT_AVAILABLE, retries.offsetsError(Errors.NETWORK_EXCEPTION, 0));
        assertEquals(Errors.COORDINATOR_NOT_AVAILABLE, retries.offsetsError(Errors.CONCURRENT_TRANSACTIONS, 1000));
        assertEquals(Errors.CONCURRENT_TRANSACTIONS, retries.offsetsError(Errors.CONCURRENT_TRANSACTIONS, 999));
        assertEquals(Errors.NONE, retries.offsetsError(Errors.NONE, 5000));
        metadata.setLevel(0);
        assertEquals(Errors.NETWORK_EXCEPTION, retries.offsetsError(Errors.NETWORK_EXCEPTION, 0));
    }

    @Test
    void kafkasDefaultsApplyBelowLevel3() {
        AdditionRetries retries = retries(Map.of());
        metadata.setLevel(2);
        assertEquals(List.of(20L, 100L), List.of(retries.backoffMs(900), retries.limitMs(CLIENT_TIMEOUT_MS)));
        assertFalse(retries.retryOffsets(Errors.CONCURRENT_TRANSACTIONS, 0, () -> { }));
    }

    private AdditionRetries retries(Map<String, String> settings) {
        SwitchedConfig config = new SwitchedConfig(settings);
        return new AdditionRetries(config, new AddPartitionsToTxnConfig(config), metadata.cache, scheduler);
    }
}
