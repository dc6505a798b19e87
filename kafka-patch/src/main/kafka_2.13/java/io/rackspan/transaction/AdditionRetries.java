// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.AddPartitionsToTxnConfig;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.server.config.ServerConfigs;
import org.apache.kafka.server.util.Scheduler;

import io.rackspan.common.Rule;
import io.rackspan.metadata.RackRules;

import java.util.Map;

/**
 * The retries of a leader that adds a partition while the previous transaction is completing. Kafka's defaults give up
 * after 100 ms, before the markers of distant racks are replicated, and leave the offsets partition to the client's
 * backoff. A value that the operator has set takes precedence over the defaults here.
 */
public final class AdditionRetries {

    static final long DEFAULT_LIMIT_MS = 1000;
    static final long FIRST_BACKOFF_MS = 5;

    /** The backoff grows to this share of the time waited, so a blocked transaction causes few requests. */
    private static final int BACKOFF_DIVISOR = 10;

    private final TransactionPipelining pipelining;
    private final MetadataCache metadata;
    private final Scheduler scheduler;
    private final AbstractConfig config;
    private final AddPartitionsToTxnConfig configured;
    private final boolean isLimitSet;
    private final boolean isBackoffSet;

    public AdditionRetries(AbstractConfig config, AddPartitionsToTxnConfig configured, MetadataCache metadata,
                           Scheduler scheduler) {
        this.pipelining = new TransactionPipelining(config, metadata);
        this.metadata = metadata;
        this.scheduler = scheduler;
        this.config = config;
        this.configured = configured;
        Map<String, Object> set = config.originals();
        this.isLimitSet = set.containsKey(AddPartitionsToTxnConfig.ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MAX_MS_CONFIG);
        this.isBackoffSet = set.containsKey(AddPartitionsToTxnConfig.ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MS_CONFIG);
    }

    /** The time after which the client gets the error. Retries hold its connection, so they end before its timeout. */
    public long limitMs(long clientTimeoutMs) {
        int requestTimeoutMs = config.getInt(ServerConfigs.REQUEST_TIMEOUT_MS_CONFIG);
        long limitMs = Math.min(configured.addPartitionsToTxnRetryBackoffMaxMs(), requestTimeoutMs);
        if (isLimitSet || !pipelining.isOn()) {
            return limitMs;
        }
        return Math.max(limitMs, Math.min(DEFAULT_LIMIT_MS, Math.min(clientTimeoutMs, requestTimeoutMs) / 2));
    }

    public long backoffMs(long waitedMs) {
        if (isBackoffSet || !pipelining.isOn()) {
            return configured.addPartitionsToTxnRetryBackoffMs();
        }
        return Math.max(FIRST_BACKOFF_MS, waitedMs / BACKOFF_DIVISOR);
    }

    /**
     * Schedules another addition of the offsets partition, or returns false if the client gets this result. Call it
     * only for transaction version 2, where the epoch fences a retry that outlives its transaction.
     */
    public boolean retryOffsets(Errors result, long waitedMs, Runnable addition) {
        // An offset commit does not carry the client's timeout.
        if (result != Errors.CONCURRENT_TRANSACTIONS || !pipelining.isOn() || waitedMs >= limitMs(Long.MAX_VALUE)) {
            return false;
        }
        scheduler.scheduleOnce("retry-add-offsets-to-txn", addition, backoffMs(waitedMs));
        return true;
    }

    /**
     * Returns the error for an offset commit whose addition or verification has ended with this result. A group
     * coordinator behind a cut link may not know that it was replaced, and Kafka's errors would keep the client there.
     */
    public Errors offsetsError(Errors result, long waitedMs) {
        boolean mayBeCutOff = result == Errors.NETWORK_EXCEPTION
            || result == Errors.CONCURRENT_TRANSACTIONS && waitedMs >= DEFAULT_LIMIT_MS;
        return mayBeCutOff && RackRules.of(metadata).applies(Rule.COORDINATOR_LOOKUP)
            ? Errors.COORDINATOR_NOT_AVAILABLE : result;
    }
}
