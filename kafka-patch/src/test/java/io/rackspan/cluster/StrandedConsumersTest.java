// SPDX-License-Identifier: Apache-2.0
package io.rackspan.cluster;

import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The log has one record. Metadata arrives only where a test says so. */
final class StrandedConsumersTest extends StalledFollowerTest {

    private static final int NOBODY = -1;
    private static final long FENCED_MS = 10_000;

    private void start(Map<String, String> config) {
        lead(config, 1, 2, 3);
        metadataArrives();
    }

    private void metadataArrives() {
        broker.replicas.strandedConsumers().onMetadataUpdate(null, broker.cache.currentImage(), null);
    }

    private int referral(long offset) {
        FetchParams fetch = new FetchParams(-1, -1, 500, 1, 1000, FetchIsolation.HIGH_WATERMARK, Optional.empty());
        return broker.replicas.strandedConsumers().referral(broker.partition(), fetch, offset).orElse(NOBODY);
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
        assertEquals(List.of(9, 10, 11, 18, 19, 20, 36, 37, 38), seconds);
    }

    @Test
    void theLossOfTheQuorumAloneRefersNobody() {
        start(TWO_RACKS);
        pass(FENCED_MS, 2, 3);
        assertEquals(NOBODY, referral(1));
    }

    @Test
    void referralsEndWhenMetadataArrives() {
        start(TWO_RACKS);
        pass(FENCED_MS, 3);
        assertEquals(2, referral(1));
        metadataArrives();
        assertEquals(NOBODY, referral(1));
    }

    @Test
    void aFollowerOutsideTheIsrIsNamedOnlyIfItIsEligible() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.controllerChangesIsr(List.of(1, 2));
        metadataArrives();
        pass(FENCED_MS, 2);
        assertEquals(NOBODY, referral(1));
        broker.publish(change().setIsr(List.of(1)).setEligibleLeaderReplicas(List.of(2)));
        metadataArrives();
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
    void aFollowerSendsConsumersBackForAMinuteAfterItLackedMetadata() {
        lead(TWO_RACKS, 1, 2, 3);
        broker.publish(broker.electing(2));
        metadataArrives();
        assertEquals(NOBODY, referral(1));
        broker.time.sleep(FENCED_MS);
        for (int second = 0; second < 60; second++) {
            metadataArrives();
            assertThrows(NotLeaderOrFollowerException.class, () -> referral(0));
            broker.time.sleep(1000);
        }
        assertEquals(NOBODY, referral(1));
    }
}
