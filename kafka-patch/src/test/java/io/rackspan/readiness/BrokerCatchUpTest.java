// SPDX-License-Identifier: Apache-2.0
package io.rackspan.readiness;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Broker 3 has restarted. Each topic has one partition, with replicas on brokers 1, 2 and 3. */
final class BrokerCatchUpTest {

    private static final long EPOCH = 70;
    private static final String READY = "";
    private static final String BEHIND = "the broker is not yet in the ISR of ";

    private final MockTime time = new MockTime();
    private final Set<TopicPartition> failed = new HashSet<>();
    private final BrokerCatchUp catchUp = new BrokerCatchUp(3, failed::contains, time);
    private MetadataImage image = MetadataImage.EMPTY;

    private void apply(ApiMessage... records) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
        List.of(records).forEach(delta::replay);
        image = delta.apply(MetadataProvenance.EMPTY);
    }

    private void register(long epoch, boolean isFenced) {
        apply(new RegisterBrokerRecord().setBrokerId(3).setBrokerEpoch(epoch).setFenced(isFenced));
    }

    private Uuid create(String topic, Integer... isr) {
        Uuid id = Uuid.randomUuid();
        apply(new TopicRecord().setName(topic).setTopicId(id),
            new PartitionRecord().setTopicId(id).setPartitionId(0).setReplicas(List.of(1, 2, 3)).setIsr(List.of(isr))
                .setLeader(1));
        return id;
    }

    private static PartitionChangeRecord change(Uuid topic) {
        return new PartitionChangeRecord().setTopicId(topic).setPartitionId(0);
    }

    private String obstacle() {
        return catchUp.obstacle(image, EPOCH).orElse(READY);
    }

    @BeforeEach
    void unfence() {
        register(EPOCH, false);
    }

    @Test
    void brokerWithoutPartitionsIsReady() {
        assertEquals(READY, obstacle());
    }

    @Test
    void isrOfPreviousProcessDoesNotCount() {
        register(EPOCH - 1, false);
        Uuid topic = create("t", 1, 2, 3);
        assertEquals("the broker's metadata does not show its registration yet", obstacle());
        apply(change(topic).setIsr(List.of(1, 2)));
        register(EPOCH, true);
        assertEquals("the broker is fenced", obstacle());
        register(EPOCH, false);
        assertEquals(BEHIND + "t-0", obstacle());
        time.sleep(86_400_000);
        assertEquals(BEHIND + "t-0", obstacle());
        apply(change(topic).setIsr(List.of(1, 2, 3)));
        assertEquals(READY, obstacle());
    }

    @Test
    void isrsNeedNotBeCompleteAtOnce() {
        Uuid first = create("first", 1, 2, 3);
        Uuid second = create("second", 1, 2);
        assertEquals(BEHIND + "second-0", obstacle());
        apply(change(first).setIsr(List.of(1, 2)), change(second).setIsr(List.of(1, 2, 3)));
        assertEquals(READY, obstacle());
    }

    @Test
    void brokerThatIsFencedMeanwhileStartsOver() {
        Uuid first = create("first", 1, 2, 3);
        Uuid second = create("second", 1, 2);
        assertEquals(BEHIND + "second-0", obstacle());
        apply(change(first).setIsr(List.of(1, 2)));
        register(EPOCH, true);
        assertEquals("the broker is fenced", obstacle());
        register(EPOCH, false);
        apply(change(second).setIsr(List.of(1, 2, 3)));
        assertEquals(BEHIND + "first-0", obstacle());
    }

    @Test
    void leaderlessPartitionDelaysOnlyForAnElection() {
        apply(change(create("t", 1)).setLeader(-1));
        assertEquals("the broker waits briefly for a leader of t-0", obstacle());
        time.sleep(BrokerCatchUp.ELECTION_MS);
        assertEquals(READY, obstacle());
    }

    @Test
    void partitionThatGetsLeaderInTimeIsAwaited() {
        Uuid late = create("late", 1);
        Uuid slow = create("slow", 1);
        apply(change(late).setLeader(-1));
        assertEquals(BEHIND + "slow-0", obstacle());
        time.sleep(10 * BrokerCatchUp.ELECTION_MS);
        apply(change(late).setLeader(1), change(slow).setIsr(List.of(1, 3)));
        assertEquals(BEHIND + "late-0", obstacle());
        apply(change(late).setLeader(-1));
        assertEquals("the broker waits briefly for a leader of late-0", obstacle());
    }

    @Test
    void reassignmentsAreNotAwaited() {
        Uuid adding = create("adding", 1, 2);
        Uuid leaving = create("leaving", 1, 2);
        apply(change(adding).setAddingReplicas(List.of(3)), change(leaving).setRemovingReplicas(List.of(3)));
        assertEquals(BEHIND + "leaving-0", obstacle(), "the partition relies on a replica until it is removed");
        apply(change(leaving).setReplicas(List.of(1, 2)).setRemovingReplicas(List.of()));
        assertEquals(READY, obstacle());
    }

    @Test
    void deletedAndNewTopicsAreNotAwaited() {
        Uuid old = create("t", 1, 2);
        assertEquals(BEHIND + "t-0", obstacle());
        apply(new RemoveTopicRecord().setTopicId(old));
        create("t", 1, 2);
        assertEquals(READY, obstacle());
    }

    @Test
    void replicasOnFailedDiskAreNotAwaited() {
        create("lost", 1, 2);
        create("kept", 1, 2);
        failed.add(new TopicPartition("lost", 0));
        assertEquals(BEHIND + "kept-0", obstacle());
        failed.add(new TopicPartition("kept", 0));
        assertEquals(READY, obstacle());
    }

    @Test
    void reasonStaysShort() {
        for (int number = 0; number < 10; number++) {
            create("t" + number, 1);
        }
        assertEquals(BEHIND + "tN-0, tN-0, tN-0 and 7 more", obstacle().replaceAll("t\\d", "tN"));
    }
}
