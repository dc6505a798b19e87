// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.raft.LogFetchInfo;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.server.common.OffsetAndEpoch;

import io.rackspan.common.RackspanVersion;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * Stops a node whose quorum has lost committed metadata, before the node applies the other history and truncates or
 * deletes logs. Raft never replaces a committed record, and only a replacement stops the node. A controller that is
 * merely behind does not. Active from level 1.
 */
public final class MetadataGuard implements MetadataPublisher {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataGuard.class);

    /** The queries of the local metadata log, whose type differs between Kafka versions. */
    public record Log(LongSupplier startOffset, IntSupplier lastEpoch, IntFunction<OffsetAndEpoch> endOfEpoch,
                      LongFunction<LogFetchInfo> read) { }

    private final Log log;
    private final String clusterId;
    private final CommitFile file;

    /** The last record that is known to be committed, or null. */
    private OffsetAndEpoch committed;
    private volatile boolean isActive;

    public MetadataGuard(String metadataLogDir, String clusterId, Log log) {
        this.log = log;
        this.clusterId = clusterId;
        file = new CommitFile(Path.of(metadataLogDir), clusterId);
        committed = file.read().orElse(null);
        isActive = committed != null;
    }

    /** The log for the Raft client, whose thread halts the process on an exception. The Raft module is not patched. */
    public <T> T guarded(Class<T> type, T raftLog) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            switch (method.getName()) {
                case "truncateToEndOffset" -> {
                    return InvocationHandler.invokeDefault(proxy, method, args); // Calls truncateTo.
                }
                case "truncateTo" -> beforeTruncation((Long) args[0]);
                case "updateHighWatermark" -> beforeCommit(((LogOffsetMetadata) args[0]).offset());
                default -> { }
            }
            try {
                return method.invoke(raftLog, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    private synchronized void beforeTruncation(long offset) {
        if (isComparable() && offset <= committed.offset() && hasCommittedRecord()) {
            throw wentBack("the active controller's log differs from offset " + offset);
        }
    }

    private synchronized void beforeCommit(long highWatermark) {
        // A broker's own log can lack the record after a power cut. The record has to arrive again.
        if (isComparable() && !hasCommittedRecord()
                && highWatermark > Math.min(committed.offset(), log.endOfEpoch.apply(committed.epoch()).offset())) {
            throw wentBack("the controllers have committed other records in its place");
        }
        int epoch = log.lastEpoch.getAsInt();
        boolean isInLastEpoch = epoch > 0 && log.endOfEpoch.apply(epoch - 1).offset() < highWatermark;
        if (isInLastEpoch && (committed == null || highWatermark - 1 > committed.offset())) {
            committed = new OffsetAndEpoch(highWatermark - 1, epoch);
            if (isActive) {
                file.write(committed);
            }
        }
    }

    /** A snapshot does not tell which records it has replaced. */
    private boolean isComparable() {
        return isActive && committed != null && log.startOffset.getAsLong() <= committed.offset();
    }

    private boolean hasCommittedRecord() {
        OffsetAndEpoch end = log.endOfEpoch.apply(committed.epoch());
        return end.epoch() == committed.epoch() && end.offset() > committed.offset();
    }

    /**
     * Compares the committed record with the active controller's, if there is one now. Raft compares only offsets and
     * epochs, and a quorum that has lost metadata uses the same epochs again. Call it before the Raft client starts.
     */
    public synchronized void compareWithQuorum(KafkaConfig config, Collection<InetSocketAddress> controllers) {
        if (!isComparable() || !hasCommittedRecord()) {
            return;
        }
        try (ControllerProbe probe = new ControllerProbe(config, clusterId)) {
            for (InetSocketAddress controller : controllers) {
                try {
                    int epoch = probe.leader(controller).leaderEpoch();
                    if (epoch >= committed.epoch() && compare(probe.fetch(controller, epoch, committed))) {
                        return;
                    } else if (epoch > 0 && epoch < committed.epoch()) {
                        LOG.warn("Controller {} is in epoch {}, but this node has seen epoch {}. If this node fails to "
                            + "start, the controllers may have lost metadata. {}", controller, epoch, committed.epoch(),
                            instructions());
                    }
                } catch (IOException e) {
                    LOG.debug("Cannot compare the metadata log with controller {}.", controller, e);
                }
            }
        }
    }

    /** Returns false unless the response is from a leader that has committed a record of its own epoch. */
    boolean compare(PartitionData response) {
        if (response.errorCode() != Errors.NONE.code() || response.highWatermark() < 0) {
            return false;
        }
        var theirs = FetchResponse.recordsOrFail(response).batches().iterator();
        var ours = log.read.apply(committed.offset()).records.batches().iterator();
        if (response.divergingEpoch().epoch() >= 0
                || theirs.hasNext() && ours.hasNext() && theirs.next().checksum() != ours.next().checksum()) {
            throw wentBack("the active controller does not have that record");
        }
        return true;
    }

    private KafkaException wentBack(String observed) {
        return new KafkaException("The controller quorum has lost committed metadata. This node saw offset "
            + committed.offset() + " of epoch " + committed.epoch() + " committed, but " + observed
            + ". The node stops to keep its logs. " + instructions());
    }

    private String instructions() {
        return "Copy this node's log directories, which may hold the only copy of acknowledged records. Then follow "
            + "'Recover from lost metadata' in docs/operations/replace.md. To give up those records and rejoin, delete "
            + file.path() + " and the directory __cluster_metadata-0 next to it.";
    }

    @Override
    public String name() {
        return "MetadataGuard";
    }

    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
        boolean isWanted = RackspanVersion.levelIn(image.features().finalizedVersions()) > 0;
        if (isWanted != isActive) {
            setActive(isWanted, image.offset());
        }
    }

    /** @param offset the position of the image; an image from before the committed record cannot end the guard */
    synchronized void setActive(boolean isWanted, long offset) {
        if (isWanted) {
            isActive = true;
            Optional.ofNullable(committed).ifPresent(file::write);
        } else if (committed == null || offset >= committed.offset()) {
            isActive = false;
            file.delete();
        }
    }

    @Override
    public synchronized void close() {
        isActive = false;
        file.close();
    }
}
