// SPDX-License-Identifier: Apache-2.0
package io.rackspan.disk;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.storage.internals.log.DirectoryAppends;

import io.rackspan.common.RackspanVersion;
import io.rackspan.failover.BadDirectory;
import io.rackspan.failover.FlushStall;
import io.rackspan.failover.SlowDirectory;

import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Reports a broker's failed, stalled and slow log directories in its heartbeats, from level 1. It neither touches a
 * disk nor logs, because either could hang too.
 */
public final class DirectoryWatch implements MetadataPublisher {

    static final int CHECK_MS = 250;

    /** Stalls are reported early, so that the controller can tell whether other brokers' disks hang as well. */
    private static final int REPORTED_MS = 1000;
    private static final String GAUGE = "LogDirectoryHung";
    private static final String SLOW = "LogDirectorySlowPercent";

    private final int brokerId;
    private final Predicate<String> isOffline;
    private final Map<String, DirectoryAppends> appends = new TreeMap<>();
    private final Map<String, Integer> stalledMs = new ConcurrentHashMap<>();
    private final Map<String, SlowShare> slow = new TreeMap<>();
    private final Map<String, FlushStalls> flushes = new TreeMap<>();
    private final KafkaMetricsGroup metrics = new KafkaMetricsGroup("kafka.log", "LogManager");
    private final ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(ThreadUtils.createThreadFactory("directory-watch", true));
    private volatile ToLongFunction<String> flushStalledNanos = path -> 0;
    private boolean isStarted;
    private volatile boolean isReporting;
    private volatile boolean isHung;

    public DirectoryWatch(int brokerId, List<String> logDirs, String metadataLogDir, Predicate<String> isOffline) {
        this.brokerId = brokerId;
        this.isOffline = isOffline;
        logDirs.forEach(this::watch);
        watch(metadataLogDir);
    }

    private void watch(String directory) {
        String path = new File(directory).getAbsolutePath();
        appends.computeIfAbsent(path, DirectoryAppends::watch);
        stalledMs.put(path, 0);
        flushes.put(path, new FlushStalls(() -> TimeUnit.NANOSECONDS.toMillis(flushStalledNanos.applyAsLong(path))));
        metrics.newGauge(GAUGE, () -> stalledMs(path) >= BadDirectory.HUNG_MS ? 1 : 0, tags(path));
        SlowShare share = slow.computeIfAbsent(path, added -> new SlowShare(SlowDirectory.WINDOW_MS / CHECK_MS));
        metrics.newGauge(SLOW, share::percent, tags(path));
    }

    /** A stalled flush counts like a stalled append, even while the page cache takes further appends. */
    public void watchFlushes(ToLongFunction<String> stalledNanos) {
        flushStalledNanos = stalledNanos;
    }

    private int stalledMs(String path) {
        return Math.max(stalledMs.get(path), flushes.get(path).stall().currentMs());
    }

    FlushStall flushStall() {
        return flushes.keySet().stream().filter(isOffline.negate()).map(path -> flushes.get(path).stall())
            .reduce(FlushStall.NONE, (one, other) -> new FlushStall(Math.max(one.currentMs(), other.currentMs()),
                Math.max(one.earlierMs(), other.earlierMs())));
    }

    static Map<String, String> tags(String path) {
        return Map.of("logDirectory", path);
    }

    /** Counts checks instead of reading a clock, so time in which the process did not run is not blamed on the disk. */
    void check() {
        appends.forEach((path, counted) -> stalledMs.put(path,
            counted.checkStalled() ? Math.min(stalledMs.get(path), Integer.MAX_VALUE - CHECK_MS) + CHECK_MS : 0));
        flushes.values().forEach(FlushStalls::check);
        isHung = stalledMs.values().stream().anyMatch(ms -> ms >= BadDirectory.HUNG_MS)
            || flushStall().currentMs() >= REPORTED_MS;
    }

    /**
     * Takes a sample of each directory. It is slow if an append that is pending now is still pending when
     * {@code afterWait} runs the second look. A pause of the process therefore counts as one sample at most.
     */
    void sample(Executor afterWait) {
        appends.forEach((path, counted) -> {
            long begun = counted.begun();
            if (counted.isPending(begun)) {
                afterWait.execute(() -> slow.get(path).add(counted.isPending(begun)));
            } else {
                slow.get(path).add(false);
            }
        });
    }

    List<SlowDirectory> slowDirectories() {
        return slow.keySet().stream().map(path -> new SlowDirectory(brokerId, path, slow.get(path).percent()))
            .filter(directory -> directory.percent() > 0).toList();
    }

    List<BadDirectory> badDirectories() {
        return appends.keySet().stream()
            .map(path -> new BadDirectory(brokerId, path,
                isOffline.test(path) ? BadDirectory.FAILED : stalledMs(path)))
            .filter(directory -> directory.isFailed() || directory.stalledMs() >= REPORTED_MS).toList();
    }

    /** True while the heartbeats report a stall for which the controller may fence the broker. */
    public boolean reportsHang() {
        return isHung && isReporting;
    }

    /** Adds the report if the request is a heartbeat. */
    public void addTo(ApiMessage request) {
        if (isReporting && request instanceof BrokerHeartbeatRequestData) {
            BadDirectory.into(request, badDirectories());
            SlowDirectory.into(request, slowDirectories());
            flushStall().into(request);
        }
    }

    @Override
    public String name() {
        return "DirectoryWatch";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        isReporting = RackspanVersion.levelIn(image.features().finalizedVersions()) > 0;
        if (!isStarted) {
            isStarted = true;
            timer.scheduleWithFixedDelay(() -> {
                check();
                sample(look -> timer.schedule(look, SlowDirectory.WAIT_MS, TimeUnit.MILLISECONDS));
            }, CHECK_MS, CHECK_MS, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        appends.values().forEach(DirectoryAppends::close);
        appends.keySet().forEach(path -> List.of(GAUGE, SLOW).forEach(name -> metrics.removeMetric(name, tags(path))));
    }
}
