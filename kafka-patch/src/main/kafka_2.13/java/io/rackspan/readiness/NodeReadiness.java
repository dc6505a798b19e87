// SPDX-License-Identifier: Apache-2.0
package io.rackspan.readiness;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Publishes whether this node has recovered from its start, so that the next node may be restarted. A ready node stays
 * ready until it shuts down, because an outage elsewhere must not take healthy nodes out of service. The state is in a
 * gauge, and in a file if the environment names one.
 */
public final class NodeReadiness implements AutoCloseable {

    static final String VARIABLE = "RACKSPAN_READINESS_FILE";
    static final String GAUGE = "NodeReady";

    private static final String READY = "ready";
    private static final String NOT_READY = "not ready: ";
    private static final long PERIOD_MS = 500;
    private static final long LOG_PERIOD_MS = 30_000;
    private static final Logger LOG = LoggerFactory.getLogger(NodeReadiness.class);

    private final Supplier<Optional<String>> obstacle;
    private final Time time;
    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.server", "Readiness");
    private final ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(ThreadUtils.createThreadFactory("node-readiness", true));

    /** Null if no file is wanted. */
    private ReadinessFile file;
    private volatile String state = NOT_READY + "the node is starting";
    private boolean isClosed;
    private boolean hasWriteFailed;
    private long loggedMs;

    /** @param obstacle returns the reason why the node is not ready, if there is one */
    public NodeReadiness(Supplier<Optional<String>> obstacle, Time time) {
        this.obstacle = obstacle;
        this.time = time;
    }

    /** Call it before the node's roles start. It fails if the file cannot be written. */
    public void start() {
        open(System.getenv(VARIABLE));
        timer.scheduleWithFixedDelay(this::update, PERIOD_MS, PERIOD_MS, TimeUnit.MILLISECONDS);
    }

    synchronized void open(String path) {
        if (path != null && !path.isEmpty()) {
            try {
                ReadinessFile opened = new ReadinessFile(Path.of(path));
                opened.write(state);
                file = opened;
            } catch (IOException e) {
                throw new KafkaException("Cannot write the readiness file " + path + ": " + e + ". Set " + VARIABLE
                    + " to a file in a writable directory of a Linux system, or unset it.");
            }
        }
        loggedMs = time.hiResClockMs();
        metrics.newGauge(GAUGE, () -> state.equals(READY) ? 1 : 0);
    }

    synchronized void update() {
        if (isClosed) {
            return;
        }
        if (!state.equals(READY)) {
            state = evaluate();
            if (state.equals(READY) || time.hiResClockMs() - loggedMs >= LOG_PERIOD_MS) {
                LOG.info("This node is {}.", state);
                loggedMs = time.hiResClockMs();
            }
        }
        publish();
        if (file == null && state.equals(READY)) {
            timer.shutdown(); // There is no file to restore, and the state is final.
        }
    }

    private String evaluate() {
        try {
            return obstacle.get().map(NOT_READY::concat).orElse(READY);
        } catch (RuntimeException e) {
            // An exception would cancel the timer's task.
            LOG.debug("Cannot check the readiness of this node.", e);
            return NOT_READY + "the check failed with " + e.toString().replace('\n', ' ');
        }
    }

    private void publish() {
        try {
            if (file != null) {
                file.write(state);
            }
            hasWriteFailed = false;
        } catch (IOException e) {
            if (!hasWriteFailed) {
                LOG.warn("Cannot write the file that {} names: {}. Probes fail until its directory is writable and "
                    + "has space.", VARIABLE, e.toString());
            }
            hasWriteFailed = true;
        }
    }

    /** Call it when the shutdown begins. */
    @Override
    public synchronized void close() {
        isClosed = true;
        timer.shutdown();
        state = NOT_READY + "the node is shutting down";
        publish();
        metrics.removeMetric(GAUGE);
    }
}
