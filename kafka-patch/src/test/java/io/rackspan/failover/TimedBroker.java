// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;
import org.apache.kafka.server.util.MockScheduler;

import io.rackspan.config.FailoverSettings;
import io.rackspan.contact.ContactReporter;
import io.rackspan.contact.PeerContacts;
import io.rackspan.contact.SteppedTimer;
import io.rackspan.metadata.RackRules;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** One incarnation of a broker in a {@link TimedCluster}: its real contact reports, and its idle fetchers. */
final class TimedBroker implements AutoCloseable {

    private static final int FETCH_WAIT_MS = 500;
    private static final int HANDSHAKE_TIMEOUT_MS = 1000;
    private static final int QUEUE_CAPACITY = 500;

    final int id;
    final long epoch;
    final PeerContacts contacts;
    final SteppedTimer timer;
    /** False while the process is paused or dead. */
    boolean runs = true;
    /** False while the broker answers no fetch, although it sends heartbeats and fetches. */
    boolean answers = true;
    /** True while its request queue and its listen backlog are full. */
    boolean isSwamped;
    long lastHeartbeatMs;
    /** The topics with early writes; null for a build that does not report them. */
    List<String> earlyTopics = List.of();
    List<String> unanswered = List.of();
    Map<TopicIdPartition, List<Integer>> exposed = Map.of();
    boolean hasAcks = true;
    boolean isUnclean;
    boolean wantsShutDown;
    AckAnswer answer = AckAnswer.NONE;

    private final ContactReporter reporter;
    private final Time time;
    private final MockScheduler timeouts;
    /** When the waiting fetch reached each leader; null until it has. */
    private final Map<Integer, Long> arrivedMs = new HashMap<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private int position;

    TimedBroker(int id, long epoch, FailoverSettings settings, Time time) {
        this.id = id;
        this.epoch = epoch;
        this.time = time;
        this.timeouts = new MockScheduler(time);
        this.contacts = new PeerContacts(time);
        this.timer = new SteppedTimer(time);
        this.reporter = timer.reporter(id, settings, FETCH_WAIT_MS, contacts);
        reporter.watchRequestQueue(() -> isSwamped ? QUEUE_CAPACITY : QUEUE_CAPACITY / 2, QUEUE_CAPACITY);
    }

    static Uuid directory(int id) {
        return new Uuid(7, id);
    }

    void read(List<ApiMessageAndVersion> log) {
        if (position < log.size()) {
            MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
            log.subList(position, log.size()).forEach(record -> delta.replay(record.message()));
            position = log.size();
            image = delta.apply(new MetadataProvenance(position, 1, 0, true));
            reporter.onMetadataUpdate(delta, image, null);
        }
    }

    RackRules rules() {
        return RackRules.NONE.updated(image.features(), image.configs());
    }

    BrokerHeartbeatRequestData heartbeat() {
        BrokerHeartbeatRequestData heartbeat = new BrokerHeartbeatRequestData().setBrokerId(id).setBrokerEpoch(epoch)
            .setCurrentMetadataOffset(Long.MAX_VALUE).setWantFence(false).setWantShutDown(wantsShutDown);
        reporter.addTo(heartbeat);
        if (earlyTopics != null) {
            boolean promises =
                answer.wantsPromise() || earlyTopics.isEmpty() && !ContactReport.in(heartbeat).settings().isOff();
            new AckReport(time.milliseconds(), promises, exposed, earlyTopics, unanswered, hasAcks, isUnclean)
                .into(heartbeat);
        }
        return heartbeat;
    }

    void fetch(TimedCluster cluster) {
        timeouts.tick();
        Set<Integer> leaders = image.topics().topicsById().values().stream()
            .flatMap(topic -> topic.partitions().values().stream())
            .filter(partition -> partition.hasLeader() && partition.leader != id)
            .filter(partition -> Replicas.contains(partition.replicas, id))
            .map(partition -> partition.leader).collect(Collectors.toSet());
        arrivedMs.keySet().stream().filter(leader -> !leaders.contains(leader))
            .forEach(leader -> contacts.peer(leader).abandoned());
        arrivedMs.keySet().retainAll(leaders);
        leaders.forEach(leader -> fetch(cluster, cluster.broker(leader)));
    }

    private void fetch(TimedCluster cluster, TimedBroker leader) {
        contacts.peer(leader.id).probeWith(() -> handshake(cluster, leader.id));
        contacts.peer(leader.id).asked();
        Long arrived = arrivedMs.get(leader.id);
        if (arrived == null) {
            boolean arrives = leader.runs && cluster.delivers(id, leader.id);
            arrivedMs.put(leader.id, arrives ? time.milliseconds() : null);
            if (arrives) {
                leader.contacts.fetchedBy(id);
            }
        } else if (time.milliseconds() - arrived >= FETCH_WAIT_MS - TimedCluster.TICK_MS && leader.runs
                && leader.answers && cluster.delivers(leader.id, id)) {
            contacts.peer(leader.id).answered();
            arrivedMs.put(leader.id, null);
        }
    }

    private CompletableFuture<Boolean> handshake(TimedCluster cluster, int leader) {
        if (cluster.delivers(id, leader) && cluster.delivers(leader, id) && !cluster.broker(leader).isSwamped) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        timeouts.scheduleOnce("handshake", () -> result.complete(false), HANDSHAKE_TIMEOUT_MS);
        return result;
    }

    @Override
    public void close() {
        reporter.close();
    }
}
