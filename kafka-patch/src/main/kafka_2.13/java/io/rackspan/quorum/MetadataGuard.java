// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.raft.LogFetchInfo;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.server.ProcessRole;
import org.apache.kafka.server.common.OffsetAndEpoch;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

import scala.jdk.javaapi.CollectionConverters;

/**
 * Stops a node whose quorum has lost a committed {@linkplain MetadataChanges change}, before the node applies the other
 * history and truncates or deletes logs. Raft never replaces a committed record, and only a replacement stops the node.
 * A controller that is merely behind does not. A node that keeps nothing by stopping only warns.
 */
public final class MetadataGuard implements MetadataPublisher {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataGuard.class);
    private static final String PROCEDURE = "'Recover from lost metadata' in docs/operations/replace.md";

    /** Bounds the search for the last common record, which a controller may have replaced by a snapshot. */
    private static final int MAX_FETCHES = 10;

    /** Fetches the batch at a position from the active controller. */
    interface Leader {
        PartitionData fetch(OffsetAndEpoch position) throws IOException;
    }

    /** The queries of the local metadata log, whose type differs between Kafka versions. */
    public record Log(LongSupplier startOffset, IntSupplier lastEpoch, IntFunction<OffsetAndEpoch> endOfEpoch,
                      LongFunction<LogFetchInfo> read) { }

    private final Log log;
    private final String clusterId;
    private final CommitFile file;

    private Set<ProcessRole> roles = EnumSet.allOf(ProcessRole.class);

    /** The last change that is known to be committed, or null. */
    private OffsetAndEpoch committed;

    /** The offset at which the next search for changes ends. */
    private long searchedEnd;
    private boolean isClosed;

    /** Only the Raft thread uses it. */
    private boolean hasUnflushedAppend;

    public MetadataGuard(String metadataLogDir, String clusterId, Log log) {
        this.log = log;
        this.clusterId = clusterId;
        file = new CommitFile(Path.of(metadataLogDir), clusterId);
        committed = file.read().orElse(null);
        if (committed != null && !file.isSealed(committed)) {
            if (!hasCommittedChange()) {
                LOG.warn("{} is newer than the metadata log, as in a copy of a running node. This node cannot check "
                    + "that the controllers have the records in between.", file.path());
            }
            remember(lastChangeInLog());
        }
        searchedEnd = committed == null ? 0 : committed.offset() + 1;
    }

    /**
     * An unsealed file may name a no-op, or may have been copied later than the log. It still shows that the log is
     * committed up to that record, as far as the log has the record's epoch.
     */
    private Optional<OffsetAndEpoch> lastChangeInLog() {
        OffsetAndEpoch end = log.endOfEpoch.apply(committed.epoch());
        return end.epoch() != committed.epoch() ? Optional.empty()
            : MetadataChanges.last(log, 0, Math.min(end.offset(), committed.offset() + 1));
    }

    private void remember(Optional<OffsetAndEpoch> change) {
        committed = change.orElse(null);
        if (!isClosed) {
            change.ifPresentOrElse(file::write, file::delete);
        }
    }

    /** The log for the Raft client, whose thread halts the process on an exception. The Raft module is not patched. */
    public <T> T guarded(Class<T> type, T raftLog) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            switch (method.getName()) {
                case "truncateToEndOffset" -> {
                    return InvocationHandler.invokeDefault(proxy, method, args); // Calls truncateTo.
                }
                case "truncateTo" ->
                    beforeTruncation((Long) args[0], (Optional<?>) invoke(type.getMethod("latestSnapshotId"), raftLog));
                case "createNewSnapshotUnchecked" -> beforeSnapshotFetch((OffsetAndEpoch) args[0]);
                case "appendAsLeader" -> hasUnflushedAppend = true;
                case "flush" -> hasUnflushedAppend = false;
                case "updateHighWatermark" -> {
                    // Kafka's leader counts its own copy before it flushes. That commits a record only if it is the
                    // only voter, whose reset would then take back what the brokers have already applied.
                    boolean isOnlyVoter = hasUnflushedAppend;
                    if (isOnlyVoter) {
                        invoke(type.getMethod("flush", boolean.class), raftLog, false);
                    }
                    beforeCommit(((LogOffsetMetadata) args[0]).offset(), isOnlyVoter);
                }
                default -> { }
            }
            return invoke(method, raftLog, args);
        }));
    }

    private static Object invoke(Method method, Object target, Object... args) throws Throwable {
        try {
            return method.invoke(target, args);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private synchronized void beforeTruncation(long offset, Optional<?> latestSnapshot) {
        if (isGuarding() && offset <= committed.offset() && hasCommittedChange()) {
            throw wentBack("the active controller's log differs from offset " + offset);
        }
        // The node would load that snapshot, and then skip the quorum's records below its end.
        if (latestSnapshot.orElse(null) instanceof OffsetAndEpoch end && offset < end.offset()) {
            throw lost("This node has a snapshot up to offset " + end.offset() + ", but the active controller's log "
                + "differs from offset " + offset);
        }
    }

    /** The snapshot would replace the whole log. Epochs only grow along a log, so its end can contradict the record. */
    private synchronized void beforeSnapshotFetch(OffsetAndEpoch end) {
        if (isGuarding() && hasCommittedChange()
                && (end.offset() > committed.offset() ? end.epoch() < committed.epoch()
                    : end.epoch() > committed.epoch())) {
            throw wentBack("the active controller's snapshot ends at offset " + end.offset() + " in epoch "
                + end.epoch());
        }
    }

    private synchronized void beforeCommit(long highWatermark, boolean isOnlyVoter) {
        // A broker's own log can lack the record after a power cut. The record has to arrive again.
        if (isGuarding() && !hasCommittedChange()
                && highWatermark > Math.min(committed.offset(), log.endOfEpoch.apply(committed.epoch()).offset())) {
            // A controller has no partitions to keep, and an only voter has no better history to wait for.
            if (roles.contains(ProcessRole.BrokerRole) && !isOnlyVoter) {
                throw wentBack("the controllers have committed other records in its place");
            }
            LOG.warn("The metadata log has lost the change that was committed at offset {} of epoch {}. This node "
                + "continues without it. If a broker stops for this reason, follow {}.", committed.offset(),
                committed.epoch(), PROCEDURE);
            remember(Optional.empty());
            searchedEnd = 0;
        }
        if (highWatermark > searchedEnd) {
            Optional<OffsetAndEpoch> change = MetadataChanges.last(log, searchedEnd, highWatermark);
            searchedEnd = highWatermark;
            if (change.isPresent()) {
                remember(change);
            }
        }
    }

    private boolean isGuarding() {
        return committed != null;
    }

    /** True if the log has lost a change that this node saw committed. */
    public synchronized boolean lacksCommittedChange() {
        return isGuarding() && !hasCommittedChange();
    }

    /** A snapshot does not tell which records it has replaced, so it counts as having the change. */
    private boolean hasCommittedChange() {
        return log.startOffset.getAsLong() > committed.offset() || hasCommittedRecord();
    }

    private boolean hasCommittedRecord() {
        OffsetAndEpoch end = log.endOfEpoch.apply(committed.epoch());
        return log.startOffset.getAsLong() <= committed.offset() && end.epoch() == committed.epoch()
            && end.offset() > committed.offset();
    }

    /**
     * Compares the committed record with the active controller's, if there is one now. Raft compares only offsets and
     * epochs, and a quorum that has lost metadata uses the same epochs again. Call it before the Raft client starts,
     * because it also tells the guard the node's roles.
     */
    public synchronized void compareWithQuorum(KafkaConfig config, Collection<InetSocketAddress> controllers) {
        roles = CollectionConverters.asJava(config.processRoles());
        if (!isGuarding() || !hasCommittedRecord()) {
            return;
        }
        try (ControllerProbe probe = new ControllerProbe(config, clusterId)) {
            for (InetSocketAddress controller : controllers) {
                try {
                    int epoch = probe.leader(controller).leaderEpoch();
                    if (epoch > 0 && epoch < log.lastEpoch.getAsInt()) {
                        LOG.warn("Controller {} is in epoch {}, but this node has seen epoch {}. That controller may "
                            + "only be behind. If this node cannot join although the quorum has a leader, follow {}.",
                            controller, epoch, log.lastEpoch.getAsInt(), PROCEDURE);
                    }
                    if (epoch >= committed.epoch() && compare(probe.fetch(controller, epoch, committed))) {
                        compareLastCommonRecord(position -> probe.fetch(controller, epoch, position));
                        return;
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

    /**
     * Compares the last record that Raft takes to be in both logs. If the quorum has reused its epoch, the node would
     * keep its own no-ops and never fetch the changes in their place.
     */
    void compareLastCommonRecord(Leader leader) throws IOException {
        long end = log.endOfEpoch.apply(log.lastEpoch.getAsInt()).offset();
        for (int fetches = 0; fetches < MAX_FETCHES && end > committed.offset() + 1; fetches++) {
            var ours = log.read.apply(end - 1).records.batches().iterator().next();
            PartitionData response = leader.fetch(new OffsetAndEpoch(end - 1, ours.partitionLeaderEpoch()));
            if (response.errorCode() != Errors.NONE.code()) {
                return;
            }
            var theirs = FetchResponse.recordsOrFail(response).batches().iterator();
            var their = theirs.hasNext() ? theirs.next() : null;
            if (their != null && their.partitionLeaderEpoch() == ours.partitionLeaderEpoch()) {
                if (their.checksum() != ours.checksum()) {
                    throw lost("The active controller has another record than this node at offset " + (end - 1)
                        + " of epoch " + ours.partitionLeaderEpoch());
                }
                return;
            }
            var diverging = response.divergingEpoch();
            end = diverging.epoch() < 0 ? ours.baseOffset() : Math.min(ours.baseOffset(),
                Math.min(diverging.endOffset(), log.endOfEpoch.apply(diverging.epoch()).offset()));
        }
    }

    private KafkaException wentBack(String observed) {
        return lost("This node saw a change committed at offset " + committed.offset() + " of epoch "
            + committed.epoch() + ", but " + observed);
    }

    private KafkaException lost(String evidence) {
        return new KafkaException("The controller quorum has lost committed metadata. " + evidence
            + ". The node stops to keep its logs. " + advice());
    }

    private String advice() {
        Path metadataLog = file.path().resolveSibling(Topic.CLUSTER_METADATA_TOPIC_PARTITION.toString());
        String keep = "Back up its directories, which may hold the only copy of the metadata and of acknowledged "
            + "records. Then follow " + PROCEDURE + ".";
        if (roles.contains(ProcessRole.ControllerRole)) {
            return keep + " This node is a controller, so keep " + metadataLog + ".";
        }
        return keep + " To accept the loss instead, move " + file.path() + " and " + metadataLog + " out of the log "
            + "directories and start this broker. It then gives up the partitions that the controllers do not assign "
            + "to it, and the records that the leaders of the others lack. That section also describes the checks "
            + "to make afterwards.";
    }

    @Override
    public String name() {
        return "MetadataGuard";
    }

    /** The guard needs no image. It is a publisher so that the metadata loader closes it. */
    @Override
    public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        file.close();
    }
}
