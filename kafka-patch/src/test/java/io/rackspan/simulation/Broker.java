// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import kafka.server.DefaultAlterPartitionManager;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.image.LocalReplicaChanges;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerHeartbeatReply;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.LogConfig;

import java.util.ArrayList;
import java.util.List;

/**
 * A broker: its log directory, and while it runs a real metadata cache and real partitions. It applies metadata in the order of
 * BrokerMetadataPublisher and ReplicaManager.
 */
final class Broker {

    final int id;
    final LogDirectory directory;
    /** By partition index. */
    final List<HostedReplica> replicas = new ArrayList<>();
    /** Where it really is. */
    String place;
    /** The value of broker.rack; null if it is not set. */
    String rack;
    /** Its distribution does not know rackspan.version. */
    boolean stock;
    /** True during a round of its {@link WatchRounds}. */
    boolean isInRound;
    /** True if its {@link Flusher}s wait for steps. */
    boolean hasSlowFlushes;

    private final World world;
    private int process = 0;
    private boolean running = false;
    private boolean shuttingDown = false;
    private boolean flushes = false;
    private long epoch = -1;
    private int position = 0;
    private MetadataImage image = MetadataImage.EMPTY;
    private MetadataLog.Update half;
    private KRaftMetadataCache cache;
    private DefaultAlterPartitionManager alterPartitions;
    private WatchRounds rounds;
    private Settings settings = new Settings(1, 1);

    Broker(World world, int id, String rack, boolean stock) {
        this.world = world;
        this.id = id;
        this.rack = rack;
        this.place = rack;
        this.stock = stock;
        this.directory = new LogDirectory(id);
        for (ReplicaSet set : world.sets) {
            replicas.add(new HostedReplica(world, this, set));
            set.hosted.add(replicas.get(set.index));
        }
    }

    /** Its place as a bit of a mask. */
    int placeBit() {
        return 1 << place.charAt(0) - 'a';
    }

    boolean isShuttingDown() {
        return shuttingDown;
    }

    /** True if it runs, and the controller may elect it. */
    boolean isLive() {
        return isRegistered() && !shuttingDown && !world.controller.registration(id).fenced();
    }

    boolean isRunning() {
        return running;
    }

    /** True if the topic is flushed according to its metadata. */
    boolean flushes() {
        return flushes;
    }

    /** The number of the process that runs, for what may arrive after its end. */
    int process() {
        return running ? process : -1;
    }

    long epoch() {
        return epoch;
    }

    /** True if the controller has its registration and may elect it. */
    boolean isRegistered() {
        return running && world.controller.registration(id).epoch() == epoch;
    }

    /** The number of batches of metadata that it has read. */
    int position() {
        return position;
    }

    /** True if metadata is in its cache that its partition does not have. */
    boolean isHalf() {
        return half != null;
    }

    boolean hasAllMetadata() {
        return position == world.metadata.end() && half == null;
    }

    MetadataImage image() {
        return image;
    }

    DefaultAlterPartitionManager alterPartitions() {
        return alterPartitions;
    }

    WatchRounds rounds() {
        return rounds;
    }

    /** The epoch of a broker's registration, as this one knows it. */
    long registeredEpoch(int other) {
        return cache.registeredEpoch(other);
    }

    KRaftMetadataCache cache() {
        return cache;
    }

    /** The minimums that its log has. */
    Settings settings() {
        return settings;
    }

    /** Starts a process. Returns false, and the broker stays down, if its registration is refused. */
    boolean start() {
        long registered = world.controller.register(id, rack, new Uuid(process + 1, id), directory.id(), directory.cleanEpoch(),
            stock && !world.isBroken(Rule.STOCK_REFUSED));
        if (registered < 0)
            return false;
        process++;
        running = true;
        shuttingDown = false;
        epoch = registered;
        directory.started(epoch);
        rounds = new WatchRounds(world);
        cache = Knockout.cache(world, this);
        alterPartitions = new DefaultAlterPartitionManager(new ControllerChannel(world, this), Inline.SCHEDULER, world.time, id, () -> epoch);
        image = MetadataImage.EMPTY;
        position = 0;
        half = null;
        catchUp(world.metadata.end());
        // A log of a partition that the broker has lost while it was down
        for (HostedReplica replica : replicas)
            if (replica.partition() == null)
                replica.disk.wipe();
        return true;
    }

    /** The process is shut down cleanly. */
    void stop() {
        replicas.forEach(HostedReplica::flush);
        directory.stopped(epoch);
        end();
    }

    /** The process ends at once. */
    void end() {
        running = false;
        half = null;
        replicas.forEach(HostedReplica::close);
    }

    /** The disk that holds the partitions fails, another one still works. */
    void failDisk() {
        directory.fail();
        for (HostedReplica replica : replicas) {
            if (replica.partition() != null)
                replica.partition().markOffline();
            replica.close();
        }
        heartbeat();
    }

    void wantShutdown() {
        shuttingDown = true;
        heartbeat();
    }

    void heartbeat() {
        BrokerHeartbeatReply reply = world.controller.heartbeat(heartbeatRequest());
        if (reply != null && reply.shouldShutDown() && shuttingDown)
            stop();
    }

    /** Sends a heartbeat over the network. Its answer is lost. */
    void sendHeartbeat() {
        BrokerHeartbeatRequestData request = heartbeatRequest();
        world.network.send("heartbeat of " + id, () -> world.controller.heartbeat(RecoveryKnockout.arrived(world, request)), () -> { });
    }

    private BrokerHeartbeatRequestData heartbeatRequest() {
        BrokerHeartbeatRequestData request = new BrokerHeartbeatRequestData().setBrokerId(id).setBrokerEpoch(epoch)
            .setCurrentMetadataOffset(world.metadata.offset(position)).setWantFence(false).setWantShutDown(shuttingDown)
            .setOfflineLogDirs(directory.hasFailed() ? List.of(directory.id()) : List.of());
        Reports.add(world, this, request);
        return request;
    }

    /** Tells the controller of logs that are in another directory than the metadata says, as AssignmentsManager does. */
    void assignDirectories() {
        for (HostedReplica replica : replicas) {
            // All logs are in one directory, so a replica that is added after its failure is offline too.
            PartitionRegistration known = directory.hasFailed() ? replica.set.registration() : replica.partition() != null ? replica.known() : null;
            if (known != null && Replicas.contains(known.replicas, id) && !known.directory(id).equals(directory.id()))
                world.controller.assignDirectory(id, epoch, replica.set.index, directory.id());
        }
    }

    /** Reads the metadata log up to a position, and applies it. */
    void catchUp(int to) {
        if (half != null)
            publishPartitions();
        else if (to > position) {
            publishCache(to);
            publishPartitions();
        }
    }

    /** The first part of publishing: the cache has the new image, partitions are as before. */
    void publishCache(int to) {
        if (half != null || to <= position)
            return;
        half = world.metadata.update(image, position, to);
        cache.setImage(half.image());
        image = half.image();
        position = half.position();
        flushes = Settings.isFlushed(image, world.sets.get(0).guarantee.promisedRacks(image));
        if (!flushes)
            world.sets.forEach(set -> set.budget.noteUnflushed());
        replicas.forEach(replica -> replica.flusher.update());
    }

    private void publishPartitions() {
        MetadataLog.Update update = half;
        if (update.delta().topicsDelta() != null && !directory.hasFailed())
            applyTopics(update.delta().topicsDelta().localChanges(id));
        settings = Settings.of(update.image());
        half = null;
        for (HostedReplica replica : replicas)
            if (replica.partition() != null && update.delta().configsDelta() != null)
                replica.partition().memory().updateConfig(settings.logConfig());
        cache.settleBrokerRacks();
        boolean changed = update.delta().configsDelta() != null || update.delta().clusterDelta() != null || update.delta().featuresDelta() != null;
        for (HostedReplica replica : replicas) {
            if (replica.partition() != null && changed && !world.isBroken(Rule.CHANGES_WAKE))
                replica.partition().maybeReevaluateRackSpan();
            replica.removals.note();
            replica.writes.moveHighWatermark();
        }
    }

    private void applyTopics(LocalReplicaChanges changes) {
        changes.deletes().forEach(name -> replicas.get(name.partition()).delete());
        changes.leaders().forEach((name, info) -> replicas.get(name.partition()).lead(info.partition()));
        changes.followers().forEach((name, info) -> replicas.get(name.partition()).follow(info.partition()));
    }

    /** The configuration of a log that is opened now. */
    LogConfig newLogConfig() {
        return Settings.of(image).logConfig();
    }
}
