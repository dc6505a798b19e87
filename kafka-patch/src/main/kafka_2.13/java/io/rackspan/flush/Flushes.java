// SPDX-License-Identifier: Apache-2.0
package io.rackspan.flush;

import kafka.cluster.Partition;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.utils.ThreadUtils;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.UnifiedLog;

import io.rackspan.durable.DurableLog;
import io.rackspan.durable.Flushers;
import io.rackspan.metadata.RackRules;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import scala.Option;

/** The flushers of one replica manager. It has no thread until a topic is flushed. */
public final class Flushes implements PendingFlushes {

    /** The fetchers of flushed topics have ids from here, so that other topics never wait for a held fetch. */
    public static final int FIRST_FETCHER_ID = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(Flushes.class);

    /** Stands for the flush of a log that went offline, which may never have happened. */
    private static final Flush OFFLINE = new Flush("an offline directory",
        CompletableFuture.failedFuture(new KafkaStorageException("The log is offline.")));

    /** Implemented by the ISR listener of a partition, whose constructor has to stay as it is. */
    public interface Provider {
        Flushes flushes();
    }

    private final Flushers flushers;
    private final MetadataCache metadata;
    private final Function<TopicPartition, Partition> online;
    /** Completing a request can read a log or wait for a lock, which must not delay a flush or another directory. */
    private final Map<String, ExecutorService> completers = new ConcurrentHashMap<>();
    private FlushMetrics metrics;
    private boolean flushedAny;

    /** @param online returns a partition, or null if it is not online here */
    public Flushes(LogDirFailureChannel failures, MetadataCache metadata, Function<TopicPartition, Partition> online) {
        this.flushers = new Flushers(failures);
        this.metadata = metadata;
        this.online = online;
    }

    /** The flushes of this ISR listener, or null if it has none. */
    public static Flushes of(Object listener) {
        return listener instanceof Provider provider ? provider.flushes() : null;
    }

    /** What is added to Kafka's fetcher id of the topic's partitions. */
    public static int firstFetcherId(MetadataCache metadata, String topic) {
        return RackRules.of(metadata).isFlushed(topic) ? FIRST_FETCHER_ID : 0;
    }

    public Flushers flushers() {
        return flushers;
    }

    public void addMetrics(List<String> logDirs) {
        metrics = new FlushMetrics(flushers, logDirs);
    }

    /** Applies a change of the level or of settings. Returns true if partitions may belong to other fetchers now. */
    public boolean settingsChanged(Iterator<Partition> partitions) {
        boolean flushedBefore = flushedAny;
        flushedAny = isOn();
        if (!flushedAny && !flushedBefore) {
            return false;
        }
        partitions.forEachRemaining(partition -> partition.flushGate().update());
        return true;
    }

    @Override
    public boolean isOn() {
        return RackRules.of(metadata).flushesAny();
    }

    @Override
    public Flush before(TopicPartition name, long offset) {
        if (!RackRules.of(metadata).isFlushed(name.topic())) {
            return null;
        }
        Partition partition = online.apply(name);
        UnifiedLog log = log(partition);
        if (log == null) {
            return OFFLINE;
        }
        DurableLog durable = partition.flushGate().durable(log);
        return durable.isDurable(offset) ? null : new Flush(log.parentDir(), durable.pending());
    }

    @Override
    public String directory(TopicPartition name) {
        UnifiedLog log = log(online.apply(name));
        return log == null ? null : log.parentDir();
    }

    private static UnifiedLog log(Partition partition) {
        Option<UnifiedLog> log = partition == null ? Option.empty() : partition.log();
        return log.isEmpty() ? null : log.get();
    }

    void turnOn(UnifiedLog log, Runnable afterFlush) {
        flushers.turnOn(log, afterFlush);
    }

    /** Runs a check of a partition in that directory on another thread. */
    void complete(String directory, Runnable check) {
        completers.computeIfAbsent(directory, added -> completer())
            .execute(() -> Utils.swallow(LOG, Level.WARN, "Failed to complete requests after a flush", check::run));
    }

    private static ExecutorService completer() {
        ThreadPoolExecutor completer = new ThreadPoolExecutor(1, 1, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(),
            ThreadUtils.createThreadFactory("flush-completer", true), new ThreadPoolExecutor.DiscardPolicy());
        completer.allowCoreThreadTimeOut(true);
        return completer;
    }

    /** Call it after the last append, and before the logs are closed. */
    public void close() {
        Utils.closeQuietly(flushers, "flushers");
        completers.values().forEach(each -> ThreadUtils.shutdownExecutorServiceQuietly(each, 5, TimeUnit.SECONDS));
        if (metrics != null) {
            metrics.remove();
        }
    }
}
