// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition.stale;

import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.replica.ClientMetadata;
import org.apache.kafka.common.replica.RackAwareReplicaSelector;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;

import org.junit.jupiter.api.Test;

import io.rackspan.config.FailoverTimes;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The log has one record. The controller answers a heartbeat only where a test says so. */
final class StrandedConsumersTest extends StalledFollowerTest {

    private static final int NOBODY = -1;
    private static final long FENCED_MS = 10_000;

    private boolean connects;

    private void start(Map<String, String> config) {
        lead(config, 1, 2, 3);
        controllerAnswers();
    }

    private void controllerAnswers() {
        broker.replicas.controllerContact().answered();
    }

    private int referral(long offset) {
        ClientMetadata client = new ClientMetadata.DefaultClientMetadata("", "", null, null, "");
        FetchParams fetch = new FetchParams(-1, -1, 500, 1, 1000, FetchIsolation.HIGH_WATERMARK, Optional.of(client));
        return new StrandedConsumers(broker.replicas, broker.time, node -> CompletableFuture.completedFuture(connects))
            .referral(broker.partition(), fetch, offset).orElse(NOBODY);
    }

    @Test
    void idleConsumersAreReferredToTheSilentFollowerAtGrowingIntervals() {
        start(TWO_RACKS);
        List<Integer> seconds = new ArrayList<>();
        for (int second = 1; second < 60; second++) {
            pass(1000, 2);
            assertEquals(NOBODY, referral(0));
            if (referral(1) == 3) {
                seconds.add(second);
            }
        }
        assertEquals(List.of(9, 10, 11, 12, 18, 19, 20, 21, 36, 37, 38, 39), seconds);
    }

    @Test
    void theLossOfTheQuorumAloneRefersNobody() {
        start(TWO_RACKS);
        pass(FENCED_MS, 2, 3);
        assertEquals(NOBODY, referral(1));
    }

    @Test
    void aHungFollowerIsNotNamed() {
        connects = true;
        start(TWO_RACKS);
        pass(FENCED_MS);
        assertEquals(NOBODY, referral(1));
    }

    @Test
    void withASelectorAFollowerSendsOnlyIdleConsumersToALeaderThatIsCutOff() throws Exception {
        broker.close();
        broker = new LeaderFixture(Map.of("replica.selector.class", RackAwareReplicaSelector.class.getName()));
        broker.brokers("a", "b", "c");
        start(TWO_RACKS);
        broker.publish(broker.electing(2));
        broker.time.sleep(FENCED_MS);
        assertEquals(NOBODY, referral(0));
        assertThrows(NotLeaderOrFollowerException.class, () -> referral(1));
        connects = true;
        broker.time.sleep(FailoverTimes.SESSION_MS);
        assertEquals(NOBODY, referral(1));
    }

    @Test
    void referralsEndWhenTheControllerAnswers() {
        start(TWO_RACKS);
        pass(FENCED_MS, 3);
        assertEquals(2, referral(1));
        controllerAnswers();
        assertEquals(NOBODY, referral(1));
    }

    @Test
    void aFollowerOutsideTheIsrIsNamedOnlyIfItIsEligible() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.controllerChangesIsr(List.of(1, 2));
        controllerAnswers();
        pass(FENCED_MS, 2);
        assertEquals(NOBODY, referral(1));
        broker.publish(change().setIsr(List.of(1)).setEligibleLeaderReplicas(List.of(2)));
        controllerAnswers();
        pass(FENCED_MS);
        assertEquals(2, referral(1));
    }

    @Test
    void aTopicThatRequiresOneRackBehavesAsInKafka() {
        start(Map.of());
        pass(FENCED_MS);
        assertEquals(NOBODY, referral(1));
    }

    @Test
    void aFollowerSendsConsumersBackForAMinuteAfterItLostTheController() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(broker.electing(2));
        controllerAnswers();
        assertEquals(NOBODY, referral(1));
        broker.time.sleep(FENCED_MS);
        for (int second = 0; second < 60; second++) {
            controllerAnswers();
            assertThrows(NotLeaderOrFollowerException.class, () -> referral(0));
            broker.time.sleep(1000);
        }
        assertEquals(NOBODY, referral(1));
    }
}
