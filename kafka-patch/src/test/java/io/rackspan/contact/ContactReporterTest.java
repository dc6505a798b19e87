// SPDX-License-Identifier: Apache-2.0
package io.rackspan.contact;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.server.util.MockTime;

import io.rackspan.config.FailoverSettings;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The number of heartbeats of broker 1, whose leader in another rack has just fallen silent. */
final class ContactReporterTest {

    private final MockTime time = new MockTime();
    private final PeerContacts contacts = new PeerContacts(time);
    private final PeerContacts.Peer leader = contacts.peer(2);
    private int heartbeats;
    private ContactReporter reporter;

    private final class MockTimer extends ScheduledThreadPoolExecutor {

        MockTimer() {
            super(0);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            return time.scheduler.scheduleOnce("once", task, unit.toMillis(delay));
        }

        @Override
        public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long delay, long period, TimeUnit unit) {
            return time.scheduler.schedule("periodic", task, unit.toMillis(delay), unit.toMillis(period));
        }
    }

    @BeforeEach
    void follow() {
        Uuid topic = Uuid.randomUuid();
        List<Integer> replicas = List.of(2, 1);
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        delta.replay(new FeatureLevelRecord().setName("rackspan.version").setFeatureLevel((short) 3));
        delta.replay(new ConfigRecord().setResourceType(ConfigResource.Type.BROKER.id()).setResourceName("")
            .setName("min.insync.racks").setValue("2"));
        for (int id : replicas) {
            delta.replay(new RegisterBrokerRecord().setBrokerId(id).setRack("rack" + id).setFenced(false));
        }
        delta.replay(new TopicRecord().setName("orders").setTopicId(topic));
        delta.replay(new PartitionRecord().setTopicId(topic).setPartitionId(0).setReplicas(replicas).setIsr(replicas)
            .setLeader(2));
        reporter = new ContactReporter(1, () -> FailoverSettings.DEFAULT, 500, contacts, () -> BrokerState.RUNNING,
            () -> heartbeats++, time, new MockTimer());
        reporter.onMetadataUpdate(delta, delta.apply(MetadataProvenance.EMPTY), null);
        leader.asked();
    }

    private List<Integer> heartbeatsPerSecond() {
        Integer[] counts = new Integer[4];
        for (int second = 0; second < counts.length; second++) {
            heartbeats = 0;
            for (int step = 0; step < 100; step++) {
                time.sleep(10);
            }
            counts[second] = heartbeats;
        }
        return List.of(counts);
    }

    @Test
    void lostConnectionAddsHeartbeatsOnlyAroundTheTimeout() {
        leader.failed();
        assertEquals(List.of(4, 20, 12, 4), heartbeatsPerSecond());
    }

    @Test
    void silenceAfterAReconnectionAddsNone() {
        leader.failed();
        leader.answered();
        leader.asked();
        assertEquals(List.of(4, 4, 4, 4), heartbeatsPerSecond());
    }

    @Test
    void heartbeatsContinueAfterAFailure() {
        reporter.watchRequestQueue(() -> {
            reporter.watchRequestQueue(() -> 0, 1);
            throw new IllegalStateException("once");
        }, 1);
        assertEquals(List.of(3, 4, 4, 4), heartbeatsPerSecond());
    }

    @Test
    void formerLeaderAddsNone() {
        leader.failed();
        leader.abandoned();
        assertEquals(List.of(4, 4, 4, 4), heartbeatsPerSecond());
    }
}
