// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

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

import io.rackspan.common.RackspanVersion;
import io.rackspan.common.ReserveConfigs;
import io.rackspan.failover.LowSpace;
import io.rackspan.metadata.RackRules;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Measures the free space of a broker's log directories, and reports it in the log, in metrics and in heartbeats. It
 * does not share the thread of {@link DirectoryWatch}, because a measurement can hang with its disk.
 */
public final class SpaceWatch implements MetadataPublisher {

    private static final Logger LOG = LoggerFactory.getLogger(SpaceWatch.class);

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
    private final Map<String, Set<Use>> logged = new HashMap<>();
    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.log", "LogManager");
    private final ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(ThreadUtils.createThreadFactory("space-watch", true));
    private boolean isStarted;

    /**
     * @param directoryId returns the id of a directory by its absolute path
     * @param logs        iterates over the broker's current logs
     */
    public SpaceWatch(int brokerId, List<String> logDirs, AbstractConfig config, Supplier<RackRules> rules,
                      Function<String, Uuid> directoryId, Iterable<UnifiedLog> logs) {
        this.logs = logs;
        this.brokerId = brokerId;
        this.config = config;
        this.rules = rules;
        this.directoryId = directoryId;
        logDirs.stream().map(File::new).forEach(directory ->
            spaces.put(directory.getAbsolutePath(), DirectorySpace.watch(directory, this::settings)));
        spaces.forEach((path, space) -> preallocations.put(path, new XfsPreallocation(new File(path), space)));
    }

    private DirectorySpace.Settings settings() {
        return new DirectorySpace.Settings(
            RackspanVersion.hasDiskReserve(level()) && config.getBoolean(ReserveConfigs.RESERVE_ENABLE),
            config.getLong(ReserveConfigs.RESERVE_BYTES), config.getInt(ReserveConfigs.RESERVE_PERCENT));
    }

    private short level() {
        RackRules current = rules.get();
        return current == null ? 0 : current.level();
    }

    private void check() {
        spaces.forEach((path, space) -> {
            space.measure();
            preallocations.get(path).releaseIfShort(logs);
            State now = space.state();
            if (!now.stopped().equals(logged.getOrDefault(path, Set.of()))) {
                logged.put(path, now.stopped());
                log(path, now);
            }
        });
    }

    private static void log(String path, State state) {
        if (state.stopped().isEmpty()) {
            LOG.info("Log directory {} accepts writes again. It has {} bytes free.", path, state.freeBytes());
            return;
        }
        String effect = state.stopped().contains(Use.INTERNAL) ? "rejects all writes and copies no records"
            : state.stopped().contains(Use.COPY) ? "rejects clients' writes and copies only internal topics"
            : "rejects clients' writes";
        LOG.warn("Log directory {} is full: it has {} bytes free and a reserve of {}. The broker {} until space is "
            + "freed. Enlarge the volume, or delete records with Kafka's tools. Do not delete segment files.", path,
            state.freeBytes(), state.reserveBytes(), effect);
    }

    /** Adds the directories with little space if the request is a heartbeat, from level 1. */
    public void addTo(ApiMessage request) {
        if (request instanceof BrokerHeartbeatRequestData && level() > 0) {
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
        metrics.newGauge(WRITABLE, () -> writableBytes(space.state()), tags);
        metrics.newGauge(TOTAL, () -> space.state().totalBytes(), tags);
    }

    private static long writableBytes(State state) {
        return Math.max(0, state.freeBytes() - (state.isEnforced() ? state.reserveBytes() : 0));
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
