// SPDX-License-Identifier: Apache-2.0
package io.rackspan.quorum.rescue;

import kafka.server.KafkaConfig;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.VotersRecord;
import org.apache.kafka.metadata.ListenerInfo;
import org.apache.kafka.raft.QuorumConfig;
import org.apache.kafka.server.ProcessRole;
import org.apache.kafka.server.common.KRaftVersion;

import io.rackspan.quorum.RescueMarks;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

import scala.jdk.javaapi.CollectionConverters;

/**
 * Makes a copy of the metadata log the log of a new quorum, whose only voter is one stopped controller. The copy keeps
 * its records and gets the new voter in a much later epoch. Other nodes therefore continue from their own logs, and the
 * metadata guard can tell whether the copy lacks a change that they know.
 */
final class Rescue {

    /** The epoch is at least the seconds since then, so that it also exceeds that of a rescue on another node. */
    private static final Instant CLOCK_START = Instant.parse("2025-01-01T00:00:00Z");
    private static final long MAX_EPOCH = 1_999_999_999;

    /**
     * @param from       the copy to use, or null for the node's own
     * @param clusterId  the expected cluster id, or null
     * @param aboveEpoch an epoch that some node has seen
     * @param force      accepts a copy that is known to lack records, and a broker without its data
     */
    record Options(MetadataCopy from, String clusterId, int aboveEpoch, boolean force, boolean dryRun) { }

    private final KafkaConfig config;
    private final ListenerInfo listeners;
    private final Options options;
    private final RunningControllers controllers;
    private final Instant now;
    private final Consumer<String> out;

    Rescue(KafkaConfig config, Options options, RunningControllers controllers, Instant now, Consumer<String> out)
            throws IOException, RescueException {
        if (!config.processRoles().contains(ProcessRole.ControllerRole)) {
            throw new RescueException("Node " + config.nodeId() + " is only a broker. Run the command with the "
                + "properties file of a controller, and give it this broker's copy with --from.");
        }
        this.config = config;
        listeners = ListenerInfo.create(CollectionConverters.asJava(config.effectiveAdvertisedControllerListeners()))
            .withWildcardHostnamesResolved();
        this.options = options;
        this.controllers = controllers;
        this.now = now;
        this.out = out;
    }

    void run() throws IOException, RescueException {
        try (NodeStorage storage = new NodeStorage(config)) {
            storage.lock(false);
            MetadataCopy own = storage.read();
            MetadataCopy source = options.from == null ? own : options.from;
            out.accept("Source: " + source.describe());
            String clusterId = clusterId(source);
            Optional<Uuid> formatted = storage.check(clusterId);
            requireComplete(source, own);
            requireBrokerData(source, storage);
            controllers.requireNone(clusterId, ownAddress(), configured(), source.contents().voterAddresses());
            int epoch = newEpoch(source, own);
            Uuid directory = formatted.orElseGet(DirectoryId::random);
            VotersRecord voters = onlyVoter(directory);
            Path backup = storage.backupFile();
            out.accept("New quorum: only voter " + Contents.describe(voters) + ", epoch " + epoch);
            out.accept("Backup: " + backup);
            warnOfSettings();
            if (options.dryRun) {
                out.accept("This was a dry run. Nothing was changed.");
                return;
            }

            storage.lock(true);
            if (storage.isInterrupted()) {
                out.accept("Finishing the interrupted rescue");
                storage.finish();
                source = options.from == null ? storage.read() : source;
            }
            byte[] newQuorum = Batches.newQuorum(source.end().offset(), epoch, now.toEpochMilli(), voters);
            storage.stage(source, epoch, newQuorum, out);
            if (formatted.isEmpty()) {
                out.accept("Formatting " + storage.metadata());
                storage.format(clusterId, directory);
            }
            out.accept("Writing the backup");
            storage.backUp(backup);
            storage.commit();
            out.accept("Replacing the metadata log");
            storage.finish();
            out.accept("The quorum is rebuilt. Start this controller, and then the other nodes. Do not rebuild another "
                + "controller: the others join this one.");
        }
    }

    private String clusterId(MetadataCopy source) throws RescueException {
        if (!source.hasMetadata()) {
            throw new RescueException(source.name() + " has no usable metadata. Find the newest copy with inspect, and "
                + "name it with --from.");
        }
        String found = source.clusterId().orElse(options.clusterId);
        if (found == null) {
            throw new RescueException("The cluster of " + source.name() + " is unknown. Put its node's meta.properties "
                + "beside " + RescueMarks.LOG + ", or use --cluster-id.");
        }
        if (options.clusterId != null && !options.clusterId.equals(found)) {
            throw new RescueException(source.name() + " belongs to cluster " + found + ", not to " + options.clusterId
                + ". Choose another copy.");
        }
        return found;
    }

    private void requireComplete(MetadataCopy source, MetadataCopy own) throws RescueException {
        List<String> doubts = new ArrayList<>(source.damage());
        if (source != own && own.hasMetadata() && MetadataCopy.ORDER.compare(own.history(), source.end()) > 0) {
            doubts.add("this node's own log is newer, and ends at offset " + own.history().offset() + " of epoch "
                + own.history().epoch());
        } else if (source != own && own.committed().filter(change -> !source.mayHave(change)).isPresent()) {
            doubts.add("this node saw a later change committed");
        }
        if (!doubts.isEmpty()) {
            boolean isOwnEmpty =
                source.damage().isEmpty() && source.hasTopics() && own.hasMetadata() && !own.hasTopics();
            requireForce("The copy " + source.name() + " may be incomplete: " + String.join("; ", doubts) + ".",
                isOwnEmpty ? "This node's log has no topics. If it was formatted as a new quorum after the loss, "
                    + "--force replaces that log and loses nothing."
                : "Choose the newest intact copy. --force uses this one and discards the later metadata, which can "
                    + "lose topics and acknowledged records.");
        }
    }

    /** This node's broker starts with the quorum, so the operator cannot elect another replica first. */
    private void requireBrokerData(MetadataCopy source, NodeStorage storage) throws IOException, RescueException {
        Map<Integer, List<Uuid>> brokers = source.contents().brokers();
        if (config.processRoles().contains(ProcessRole.BrokerRole) && brokers.containsKey(config.nodeId())
                && brokers.size() > 1 && storage.lacksLogDirectory(brokers.get(config.nodeId()))) {
            requireForce("Node " + config.nodeId() + " is also a broker, and has lost a log directory. Kafka can "
                + "elect its empty replicas, and the other replicas then discard their records.",
                "Rebuild a node that still has its data, or a dedicated controller with a new node.id. --force uses "
                + "this node anyway.");
        }
    }

    private void requireForce(String doubt, String advice) throws RescueException {
        if (!options.force) {
            throw new RescueException(doubt + " " + advice);
        }
        out.accept("Warning: " + doubt);
    }

    private int newEpoch(MetadataCopy source, MetadataCopy own) throws IOException, RescueException {
        long seen = Math.max(options.aboveEpoch, Math.max(source.highestEpoch(), own.highestEpoch()));
        long epoch = Math.max(seen + RescueMarks.EPOCH_JUMP, now.getEpochSecond() - CLOCK_START.getEpochSecond());
        if (epoch > MAX_EPOCH) {
            throw new RescueException("The new epoch would be " + epoch + ", but the limit is " + MAX_EPOCH
                + ". Check this host's clock and --above-epoch.");
        }
        return (int) epoch;
    }

    private VotersRecord onlyVoter(Uuid directory) {
        KRaftVersion dynamic = KRaftVersion.KRAFT_VERSION_1;
        VotersRecord.Voter voter = new VotersRecord.Voter().setVoterId(config.nodeId()).setVoterDirectoryId(directory)
            .setKRaftVersionFeature(
                new VotersRecord.KRaftVersionFeature().setMaxSupportedVersion(dynamic.featureLevel()));
        listeners.listeners().forEach((name, at) ->
            voter.endpoints().add(new VotersRecord.Endpoint().setName(name).setHost(at.host()).setPort(at.port())));
        return new VotersRecord().setVersion(dynamic.votersRecordVersion()).setVoters(List.of(voter));
    }

    private void warnOfSettings() {
        if (!configured().contains(ownAddress())) {
            out.accept("Warning: this controller advertises " + RunningControllers.format(ownAddress()) + ", which is "
                + "not in its list of controllers. Check that every node reaches it at that address.");
        }
        if (config.quorumConfig().bootstrapServers().isEmpty()) {
            out.accept("Warning: the new quorum is dynamic. Replace controller.quorum.voters with "
                + "controller.quorum.bootstrap.servers on all nodes.");
        }
    }

    private InetSocketAddress ownAddress() {
        Endpoint first = listeners.firstListener();
        return InetSocketAddress.createUnresolved(first.host(), first.port());
    }

    private List<InetSocketAddress> configured() {
        QuorumConfig quorum = config.quorumConfig();
        return Stream.concat(QuorumConfig.parseBootstrapServers(quorum.bootstrapServers()).stream(),
                QuorumConfig.parseVoterConnections(quorum.voters()).values().stream())
            .map(at -> InetSocketAddress.createUnresolved(at.getHostString(), at.getPort())).toList();
    }
}
