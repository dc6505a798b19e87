// SPDX-License-Identifier: Apache-2.0
package io.rackspan.repair;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.PartitionRegistration;

import io.rackspan.storage.LogDamage;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Broker 0 lacks a segment. It steps aside only where that costs neither a leader nor a write. */
final class StandingTest extends ThreeReplicas {

    private static final Uuid DIRECTORY = Uuid.randomUuid();
    private static final List<Uuid> OUT = List.of(DirectoryId.LOST);
    private static final List<Uuid> BACK = List.of(DIRECTORY, DIRECTORY);

    private final List<Uuid> assigned = new ArrayList<>();
    private Standing standing;

    @BeforeEach
    void damage() throws IOException {
        write(Map.of("min.insync.replicas", 2));
        restartWithout(first, true, 4);
        standing = new Standing(0, first.log, peers, time, (id, then) -> {
            assigned.add(id);
            then.run();
        }, () -> DIRECTORY);
    }

    private List<Uuid> review(int leader, List<Integer> isr, boolean isStalled) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        List.of(0, 1, 2).forEach(id -> delta.replay(new RegisterBrokerRecord().setBrokerId(id)));
        assigned.clear();
        standing.review(new PartitionRegistration(
            new PartitionRecord().setReplicas(List.of(0, 1, 2)).setLeader(leader).setIsr(isr)),
            delta.apply(MetadataProvenance.EMPTY), isStalled);
        return assigned;
    }

    @Test
    void leaderYieldsAndTakesNoRecordsMeanwhile() throws IOException {
        assertEquals(OUT, review(0, List.of(0, 1, 2), false));
        assertThrows(NotLeaderOrFollowerException.class, () -> LogDamage.checkAppend(first.log));
        assertEquals(List.of(), review(1, List.of(1, 2), false));
        LogDamage.checkAppend(first.log);
        repair(first);
        assertEquals(BACK, review(1, List.of(1, 2), false));
    }

    @Test
    void leaderStaysUnlessAnInSyncReplicaHasTheRecords() throws IOException {
        restartWithout(second, true, 4);
        assertEquals(List.of(), review(0, List.of(0, 1), false));
    }

    @Test
    void leaderStaysWhileItsFollowersLackRecords() throws IOException {
        first.log.updateHighWatermark(15);
        assertEquals(List.of(), review(0, List.of(0, 1, 2), false));
        LogDamage.checkAppend(first.log);
    }

    @Test
    void leaderWritesAgainIfTheControllerDoesNotAnswer() {
        review(0, List.of(0, 1, 2), false);
        time.sleep(Standing.HAND_OVER_MS);
        review(0, List.of(0, 1, 2), false);
        LogDamage.checkAppend(first.log);
    }

    @Test
    void followerStaysOutOnlyWhileItIsNotNeeded() {
        assertEquals(List.of(), review(1, List.of(0, 1, 2), false));
        assertEquals(List.of(), review(1, List.of(1), false));
        assertEquals(OUT, review(1, List.of(1, 2), false));
        assertEquals(BACK, review(1, List.of(1), false));
        assertEquals(OUT, review(1, List.of(1, 2), false));
        assertEquals(BACK, review(-1, List.of(), false));
        assertEquals(OUT, review(1, List.of(1, 2), false));
        assertEquals(BACK, review(1, List.of(1, 2), true));
    }
}
