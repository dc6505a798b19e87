// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.storage.internals.log.DirectorySpace;
import org.apache.kafka.storage.internals.log.DirectorySpace.State;
import org.apache.kafka.storage.internals.log.DirectorySpace.Use;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.log.XfsPreallocation;

import io.rackspan.common.Rule;
import io.rackspan.config.ReserveConfigs;
import io.rackspan.failover.LowSpace;
import io.rackspan.metadata.RackRules;

import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures the free space of a broker's log directories, and reports it in the log, in metrics and in heartbeats. It
 * does not share the thread of {@link DirectoryWatch}, because a measurement can hang with its disk.
 */
public final class SpaceWatch implements MetadataPublisher {

    private static final int CHECK_MS = 250;
    private static final String FULL = "LogDirectoryFull";
    private static final String WRITABLE = "LogDirectoryWritableBytes";
    private static final String TOTAL = "LogDirectoryTotalBytes";

    private final int brokerId;
    private final AbstractConfig config;
    private final Supplier<RackRules> rules;
    private final Function<String, Uuid> directoryId;
    private final Iterable<UnifiedLog> logs;
    private final Map<String, DirectorySpace> spaces = new TreeMap<>();
    private final Map<String, XfsPreallocation> preallocations = new HashMap<>();
    private final Map<String, Volume> volumes = new HashMap<>();
    private final Map<String, SpaceLog> spaceLogs = new HashMap<>();
    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.log", "LogManager");
    private final ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(ThreadUtils.createThreadFactory("space-watch", true));
    private boolean isStarted;

    /** The settings at the last look for a warning. Null if the operator may have changed them since. */
    private final AtomicReference<DirectorySpace.Settings> reviewed = new AtomicReference<>();
    /** The result of {@link #sizesSet} at that look, which copies all of the broker's settings. */
    private Set<String> reviewedSizes = Set.of();

    /**
     * @param directoryId returns the id of a directory by its absolute path
     * @param logs        iterates over the broker's current logs
     */
    public SpaceWatch(int brokerId, List<String> logDirs, AbstractConfig config, Supplier<RackRules> rules,
                      Function<String, Uuid> directoryId, Iterable<UnifiedLog> logs) {
        this(brokerId, logDirs.stream().map(File::new).collect(Collectors.toMap(Function.identity(), Volume::of,
            (first, same) -> first)), config, rules, directoryId, logs);
    }

    SpaceWatch(int brokerId, Map<File, Volume> directories, AbstractConfig config, Supplier<RackRules> rules,
               Function<String, Uuid> directoryId, Iterable<UnifiedLog> logs) {
        this.logs = logs;
        this.brokerId = brokerId;
        this.config = config;
        this.rules = rules;
        this.directoryId = directoryId;
        directories.forEach((directory, volume) -> {
            String path = directory.getAbsolutePath();
            volumes.put(path, volume);
            spaceLogs.put(path, new SpaceLog(path, volume.type()));
            spaces.put(path, DirectorySpace.watch(directory, this::settings,
                () -> sizesSet().isEmpty() ? storedBytes(path) : DirectorySpace.FULL_RESERVE));
            preallocations.put(path, new XfsPreallocation(directory, spaces.get(path)));
        });
    }

    private DirectorySpace.Settings settings() {
        return new DirectorySpace.Settings(
            RackRules.orNone(rules.get()).applies(Rule.DISK_RESERVE)
                && config.getBoolean(ReserveConfigs.RESERVE_ENABLE),
            config.getLong(ReserveConfigs.RESERVE_BYTES), config.getInt(ReserveConfigs.RESERVE_PERCENT));
    }

    /** The names of the sizes that the operator has set, in a file or dynamically. */
    private Set<String> sizesSet() {
        return Stream.of(ReserveConfigs.RESERVE_BYTES, ReserveConfigs.RESERVE_PERCENT)
            .filter(config.originals()::containsKey).collect(Collectors.toSet());
    }

    /** Counts the whole volume, because a directory with a smaller reserve would use up that of its neighbours. */
    private long storedBytes(String path) {
        Volume volume = volumes.get(path);
        long bytes = 0;
        for (UnifiedLog log : logs) {
            if (volume.equals(volumes.get(log.parentDir()))) {
                bytes += log.sizeWithoutLock();
            }
        }
        return bytes;
    }

    /** An exception must not end the timer, because only it lets a full directory accept writes again. */
    void check() {
        spaces.forEach((path, space) -> {
            SpaceLog log = spaceLogs.get(path);
            try {
                DirectorySpace.Settings now = settings();
                if (!now.equals(reviewed.getAndSet(now))) {
                    reviewedSizes = sizesSet();
                }
                log.settings(now, reviewedSizes, space.measure().totalBytes());
                preallocations.get(path).releaseIfShort(logs);
                log.measured(space.state(), () -> storedBytes(path));
            } catch (RuntimeException e) {
                log.failed(e);
            }
        });
    }

    /** Adds the directories with little space if the request is a heartbeat, from level 1. */
    public void addTo(ApiMessage request) {
        if (request instanceof BrokerHeartbeatRequestData && !RackRules.isOff(rules.get())) {
            LowSpace.into(request, spaces.keySet().stream().flatMap(path -> ifLow(path).stream()).toList());
        }
    }

    private List<LowSpace> ifLow(String path) {
        State now = spaces.get(path).state();
        return !now.isLow() ? List.of() : List.of(new LowSpace(brokerId, path,
            directoryId.apply(path), now.freeBytes(), now.reserveBytes(), now.stopped().contains(Use.CLIENT)));
    }

    @Override
    public String name() {
        return "SpaceWatch";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        if (delta.configsDelta() != null) {
            reviewed.set(null); // A size that is set to its default changes no value.
        }
        if (!isStarted) {
            isStarted = true;
            timer.execute(() -> spaces.forEach(this::addGauges));
            timer.scheduleWithFixedDelay(this::check, 0, CHECK_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Measures first, because a gauge without a measurement would show a full disk. */
    private void addGauges(String path, DirectorySpace space) {
        space.measure();
        Map<String, String> tags = DirectoryWatch.tags(path);
        metrics.newGauge(FULL, () -> space.state().stopped().contains(Use.CLIENT) ? 1 : 0, tags);
        metrics.newGauge(WRITABLE, space::writableBytes, tags);
        metrics.newGauge(TOTAL, () -> space.state().totalBytes(), tags);
    }

    @Override
    public void close() {
        timer.shutdownNow();
        spaces.forEach((path, space) -> {
            space.close();
            List.of(FULL, WRITABLE, TOTAL).forEach(gauge -> metrics.removeMetric(gauge, DirectoryWatch.tags(path)));
        });
    }
}
