// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.preflight;

import org.apache.kafka.common.config.TopicConfig;

import io.rackspan.metadata.level.LevelObstacles;
import io.rackspan.tools.racks.common.UsageException;
import io.rackspan.tools.racks.connect.Invocation;
import io.rackspan.tools.racks.connect.StockSettings.Own;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Removes Rackspan's settings and lowers the level to 0, or leaves both as they were. The controller is asked first.
 * If the level cannot be lowered after all, the removed settings are set again.
 */
final class StockRollback {

    /** The operations that a rollback needs. */
    interface Cluster {
        /** The controller's reasons against level 0; empty if there are none. */
        String reasonsAgainst() throws ExecutionException, InterruptedException;

        /** Lowers the level, or returns the reasons against that. */
        String lower() throws ExecutionException, InterruptedException;

        void remove(Own settings) throws ExecutionException, InterruptedException;

        void restore(Own settings) throws ExecutionException, InterruptedException;
    }

    /**
     * @param reasons the reasons why the level was not lowered; empty if it is 0 now
     * @param missing the settings that are gone: all after a success, and otherwise those that could not be set again
     */
    record Outcome(String reasons, List<Own> missing) { }

    private final Cluster cluster;
    private final long waitMs;
    private final Consumer<String> progress;
    private final List<Own> removed = new ArrayList<>();

    /**
     * @param waitMs   the time that electable sets get to empty
     * @param progress receives each value before it is removed, so that it is known even if this process is killed
     */
    StockRollback(Cluster cluster, long waitMs, Consumer<String> progress) {
        this.cluster = cluster;
        this.waitMs = waitMs;
        this.progress = progress;
    }

    Outcome run(List<Own> settings) throws ExecutionException, InterruptedException, UsageException {
        String reasons;
        try {
            reasons = removeAndLower(settings);
        } catch (ExecutionException | InterruptedException | RuntimeException e) {
            restore();
            throw e;
        }
        return new Outcome(reasons, reasons.isEmpty() ? settings : restore());
    }

    private String removeAndLower(List<Own> settings) throws ExecutionException, InterruptedException, UsageException {
        // Brokers need a heartbeat to report that a producer has stopped.
        String reasons = Invocation.await(waitMs / 3,
            () -> LevelObstacles.withoutElectableSets(otherReasons()), String::isEmpty);
        if (!reasons.isEmpty()) {
            return reasons;
        }
        // acks.all.scope keeps electable sets in use, and writes are no less safe without it.
        remove(settings, TopicConfig.ACKS_ALL_SCOPE_CONFIG::equals);
        reasons = Invocation.await(waitMs, this::otherReasons, String::isEmpty);
        if (!reasons.isEmpty()) {
            return reasons;
        }
        remove(settings, name -> !name.equals(TopicConfig.ACKS_ALL_SCOPE_CONFIG));
        return cluster.lower();
    }

    private String otherReasons() throws ExecutionException, InterruptedException {
        return LevelObstacles.withoutSettings(cluster.reasonsAgainst());
    }

    private void remove(List<Own> settings, Predicate<String> names) throws ExecutionException, InterruptedException {
        for (Own own : settings) {
            Own part = own.only(names);
            if (!part.values().isEmpty()) {
                progress.accept("Removing " + part.line());
                // A request that times out may still take effect.
                removed.add(part);
                cluster.remove(part);
            }
        }
    }

    /** Sets the removed values again, and returns those for which that failed. */
    private List<Own> restore() throws InterruptedException {
        List<Own> missing = new ArrayList<>();
        for (Own own : removed) {
            try {
                cluster.restore(own);
                progress.accept("Restored " + own.declared().line());
            } catch (ExecutionException e) {
                progress.accept("Could not restore " + own.line() + ": " + e.getCause().getMessage());
                missing.add(own);
            }
        }
        return missing;
    }
}
