// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Time;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Closes the idle connection of a job that has added its offsets and does not end its transaction, so that it looks up
 * its group coordinator again. {@link CachedCoordinators} selects the jobs. The transaction stays open.
 *
 * <p>Each network thread has one instance, and only that thread uses it.
 */
public final class StalledJobs {

    static final long STALL_MS = 3000;

    private static final long SCAN_MS = 500;
    private static final Logger LOG = LoggerFactory.getLogger(StalledJobs.class);

    private record Waiting(long sinceMs, BooleanSupplier refreshCheck) { }

    private final Selector selector;
    private final Time time;
    private final Consumer<String> close;
    private final Map<String, Waiting> connections = new HashMap<>();
    private long scannedMs;

    public StalledJobs(Selector selector, Time time, Consumer<String> close) {
        this.selector = selector;
        this.time = time;
        this.close = close;
        this.scannedMs = time.hiResClockMs();
    }

    /** Notes a response. {@code refreshCheck} is null unless the request has added offsets for an affected client. */
    public void sent(String connection, ApiKeys api, BooleanSupplier refreshCheck) {
        if (refreshCheck != null) {
            connections.put(connection, new Waiting(time.hiResClockMs(), refreshCheck));
        } else if (api == ApiKeys.END_TXN || api == ApiKeys.INIT_PRODUCER_ID) {
            connections.remove(connection);
        }
    }

    /** Call it after each poll. */
    public void closeConnections() {
        if (!connections.isEmpty() && time.hiResClockMs() - scannedMs >= SCAN_MS) {
            scannedMs = time.hiResClockMs();
            connections.keySet().removeIf(id -> selector.channel(id) == null);
            connections.forEach(this::closeIfStalled);
        }
    }

    private void closeIfStalled(String connection, Waiting waiting) {
        KafkaChannel channel = selector.channel(connection);
        // A channel is muted while a request is in progress.
        if (scannedMs - waiting.sinceMs() >= STALL_MS && !channel.isMuted() && waiting.refreshCheck().getAsBoolean()) {
            LOG.info("Closing the idle connection {}, so that its librdkafka producer looks up its group coordinator "
                + "again. The transaction stays open.", connection);
            close.accept(connection);
        }
    }
}
