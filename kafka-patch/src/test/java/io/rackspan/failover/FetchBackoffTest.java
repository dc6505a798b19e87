// SPDX-License-Identifier: Apache-2.0
package io.rackspan.failover;

import org.apache.kafka.common.TopicPartition;

import io.rackspan.common.Degrade;
import io.rackspan.replication.FetchBackoff;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class FetchBackoffTest {

    @ParameterizedTest
    @CsvSource({
        "3, t, 1000, 0, 50", "3, t, 1000, 800, 400", "3, t, 1000, 5000, 1000", "3, t, 20, 0, 20",
        "2, t, 1000, 0, 1000", "3, without-racks, 1000, 0, 1000"})
    void theDelayIsShortOnlyAfterALeaderChangeOfAProtectedTopic(int level, String topic, long configuredMs,
                                                                long laterMs, long expectedMs) {
        try (TimedCluster cluster = new TimedCluster(level, "ab", List.of(List.of(1, 2)), TimedCluster.TWO_RACKS)) {
            FetchBackoff backoff = new FetchBackoff(cluster.time);
            assertEquals(configuredMs, backoff.delayMs(configuredMs));
            backoff.added(List.of(new TopicPartition(topic, 0)), cluster.broker(2).rules());
            cluster.time.sleep(laterMs);
            assertEquals(expectedMs, backoff.delayMs(configuredMs));
        }
    }

    @Test
    void aDegradeKeepsTheShortDelay() {
        try (TimedCluster cluster = new TimedCluster("ab", List.of(List.of(1, 2)))) {
            assertTrue(cluster.controller.setting(Degrade.NAME, "to=1,for=1h,reason=test"));
            cluster.run(500);
            FetchBackoff backoff = new FetchBackoff(cluster.time);
            backoff.added(List.of(new TopicPartition("t", 0)), cluster.broker(2).rules());
            assertEquals(50, backoff.delayMs(1000));
        }
    }
}
