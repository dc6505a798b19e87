// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import org.apache.kafka.storage.internals.log.DirectorySpace.Settings;
import org.apache.kafka.storage.internals.log.DirectorySpace.State;
import org.apache.kafka.storage.internals.log.DirectorySpace.Use;

import io.rackspan.config.ReserveRule;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Set;
import java.util.function.LongSupplier;

import static io.rackspan.config.ReserveConfigs.RESERVE_BYTES;
import static io.rackspan.config.ReserveConfigs.RESERVE_ENABLE;
import static io.rackspan.config.ReserveConfigs.RESERVE_PERCENT;

/** Logs each change in the space of one log directory once. Only one thread may use an instance. */
final class SpaceLog {

    private static final Logger LOG = LoggerFactory.getLogger(SpaceWatch.class);

    /** These subtract a write from their free space before it is flushed. */
    private static final Set<String> PROTECTED = Set.of("ext4", "xfs");

    private final String path;
    private final String fileSystem;
    private boolean wasEnforced;
    private String overruled = "";
    private Set<Use> stopped = Set.of();
    private boolean isFailing;

    SpaceLog(String path, String fileSystem) {
        this.path = path;
        this.fileSystem = fileSystem;
    }

    /**
     * Warns if a reserve that is in force cannot do what the operator expects.
     *
     * @param set the names of the sizes that the operator has set
     */
    void settings(Settings settings, Set<String> set, long totalBytes) {
        if (settings.isEnforced() && !wasEnforced && !PROTECTED.contains(fileSystem)) {
            LOG.warn("Log directory {} is on a file system of type {}, where a full disk can stop the broker despite "
                + "the reserve ({}). {} Use ext4 or XFS, or free space well before it runs out.", path, fileSystem,
                RESERVE_ENABLE, weakness());
        }
        wasEnforced = settings.isEnforced();
        String now = settings.isEnforced() && totalBytes > 0 ? overruled(settings, set, totalBytes) : "";
        if (!now.isEmpty() && !now.equals(overruled)) {
            LOG.warn("The reserve of log directory {} is smaller than {}, because the lesser of {} and {} applies. "
                + "Set both.", path, now, RESERVE_BYTES, RESERVE_PERCENT);
        }
        overruled = now;
    }

    private String weakness() {
        return switch (fileSystem) {
            case "btrfs" -> "Its free space leaves out writes that are not flushed yet.";
            case "overlay" -> "The reserve holds only if the layer below is ext4 or XFS and nothing else fills it.";
            case "tmpfs" -> "Memory can run out before its free space does.";
            default -> "Its free space may leave out writes that are not flushed yet.";
        };
    }

    /** The size that the operator has set, if the default of the other one is smaller. */
    private static String overruled(Settings settings, Set<String> set, long totalBytes) {
        long share = totalBytes / 100 * settings.percent();
        if (set.equals(Set.of(RESERVE_BYTES)) && share < settings.bytes()) {
            return RESERVE_BYTES + "=" + settings.bytes();
        }
        return set.equals(Set.of(RESERVE_PERCENT)) && settings.bytes() < share
            ? RESERVE_PERCENT + "=" + settings.percent() : "";
    }

    /** @param storedBytes returns the size of the broker's logs on the volume */
    void measured(State state, LongSupplier storedBytes) {
        if (!state.stopped().equals(stopped)) {
            if (state.stopped().isEmpty()) {
                LOG.info("Log directory {} accepts writes again. It has {} bytes free.", path, state.freeBytes());
            } else {
                logFull(state, storedBytes.getAsLong());
            }
            stopped = state.stopped();
        }
        isFailing = false;
    }

    private void logFull(State state, long storedBytes) {
        String effect = state.stopped().contains(Use.INTERNAL) ? "rejects all writes and copies no records"
            : state.stopped().contains(Use.COPY) ? "rejects clients' writes and copies only internal topics"
            : "rejects clients' writes";
        String advice = storedBytes < ReserveRule.MIN_BYTES ? "Enlarge the volume, or remove other programs' files."
            : "Enlarge the volume, remove other programs' files, or delete records with Kafka's tools. Do not delete "
                + "segment files.";
        LOG.warn("Log directory {} is full: it has {} bytes free and a reserve of {}. The broker {} until space is "
            + "freed. Its logs take {} of the volume's {} bytes. {} {} and {} set the reserve. With {}=false, the "
            + "broker writes until the directory fails.", path, state.freeBytes(), state.reserveBytes(), effect,
            storedBytes, state.totalBytes(), advice, RESERVE_BYTES, RESERVE_PERCENT, RESERVE_ENABLE);
    }

    /** Logs the first of a series of failed checks. */
    void failed(RuntimeException error) {
        if (!isFailing) {
            LOG.error("Cannot check the free space of log directory {}. The broker keeps trying.", path, error);
        }
        isFailing = true;
    }
}
