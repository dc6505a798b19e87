// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceResponse.PartitionResponse;
import org.apache.kafka.metadata.BrokerRegistrationFencingChange;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

import com.yammer.metrics.core.Metric;

import io.rackspan.partition.isr.StallWatch;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The base of tests of early removal: leader 1 at level 3, and brokers 1 to 5 in racks a, b, c, a and b. */
public abstract class StalledFollowerTest extends LeaderTest {

    public static final long ROUND_MS = StallWatch.PERIOD_MS;
    /** The threshold and the round in which the leader notices that a follower is behind. */
    public static final long STALL_MS = 300;
    public static final Map<String, String> TWO_RACKS = Map.of("min.insync.replicas", "2", "min.insync.racks", "2");

    public StalledFollowerTest() {
        this(Map.of());
    }

    public StalledFollowerTest(Map<String, String> settings) {
        super(settings, "a", "b", "c", "a", "b");
    }

    /** Leads the partition until its followers are known to be fast. */
    public void lead(Map<String, String> config, Integer... replicas) {
        broker.publish(LeaderFixture.level(3));
        broker.lead(List.of(replicas), config);
        broker.everyoneFetches();
        broker.produce(-1);
        broker.everyoneFetches();
        pass(ROUND_MS);
    }

    public void fetch(int... followers) {
        for (int follower : followers) {
            broker.fetch(follower, broker.logEnd());
        }
    }

    /** Lets time pass in which only these followers fetch. */
    public void pass(long ms, int... followers) {
        for (long passed = 0; passed < ms; passed += ROUND_MS) {
            fetch(followers);
            broker.time.sleep(ROUND_MS);
        }
    }

    /** Writes a record with acks=all that only these followers replicate, for long enough that the others stall. */
    public CompletableFuture<PartitionResponse> stallAllBut(int... followers) {
        CompletableFuture<PartitionResponse> response = broker.produce(-1);
        pass(STALL_MS, followers);
        return response;
    }

    /** The proposed ISR; empty if there is no proposal. */
    public List<Integer> proposed() {
        return broker.alterPartition.isrUpdates().isEmpty() ? List.of()
            : broker.alterPartition.isrUpdates().head().leaderAndIsr().isr().stream().sorted().toList();
    }

    public void accept(Integer... isr) {
        assertEquals(List.of(isr), proposed());
        broker.controllerNotes();
    }

    /** Sets a dynamic setting of a broker, or with an empty name the cluster default. */
    public void configure(String node, String name, String value) {
        broker.publish(LeaderFixture.config(ConfigResource.Type.BROKER, node, name, value));
    }

    public void fence(int id) {
        broker.publish(new BrokerRegistrationChangeRecord().setBrokerId(id).setBrokerEpoch(1)
            .setFenced(BrokerRegistrationFencingChange.FENCE.value()));
    }

    /** A change of the partition that keeps its leader epoch. */
    public PartitionChangeRecord change() {
        return broker.electing(1).setLeader(-2);
    }

    public PartitionChangeRecord assignment(Integer... replicas) {
        return change().setReplicas(List.of(replicas))
            .setDirectories(Collections.nCopies(replicas.length, DirectoryId.UNASSIGNED));
    }

    public static Errors error(CompletableFuture<PartitionResponse> response) {
        return LeaderFixture.now(response).error;
    }

    public static Metric metric(String name) {
        return KafkaYammerMetrics.defaultRegistry().allMetrics().entrySet().stream()
            .filter(entry -> entry.getKey().getMBeanName().equals("kafka.server:type=ReplicaManager,name=" + name))
            .findFirst().orElseThrow().getValue();
    }
}
