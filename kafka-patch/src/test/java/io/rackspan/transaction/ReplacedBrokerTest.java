// SPDX-License-Identifier: Apache-2.0
package io.rackspan.transaction;

import kafka.cluster.Partition;

import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.rackspan.common.Degrade;
import io.rackspan.partition.LeaderFixture;
import io.rackspan.partition.StalledFollowerTest;

import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Broker 1 leads the transaction log, and a second has passed, after which it could have been fenced. */
final class ReplacedBrokerTest extends StalledFollowerTest {

    @Test
    void aRejectedWriteCausesALookupUntilTheControllerAnswers() {
        lead(TWO_RACKS, 1, 2, 3);
        var leader = new ReplacedBroker(broker.replicas, id -> 0, broker.time);
        broker.replicas.controllerContact().answered();
        pass(1000, 2);
        assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, leader.reportWrite(LeaderFixture.TP, Errors.NOT_ENOUGH_REPLICAS));
        assertEquals(Errors.MESSAGE_TOO_LARGE, leader.reportWrite(LeaderFixture.TP, Errors.MESSAGE_TOO_LARGE));
        broker.replicas.controllerContact().answered();
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, leader.reportWrite(LeaderFixture.TP, Errors.NOT_ENOUGH_REPLICAS));
    }

    @Test
    void aTopicThatRequiresOneRackKeepsItsErrors() {
        lead(TWO_RACKS, 1, 2, 3);
        Partition other = broker.addTopic("other", List.of(1, 2));
        broker.replicas.controllerContact().answered();
        broker.time.sleep(1000);
        assertEquals(Errors.NOT_ENOUGH_REPLICAS, new ReplacedBroker(broker.replicas, id -> 0, broker.time)
            .reportWrite(other.topicPartition(), Errors.NOT_ENOUGH_REPLICAS));
    }

    @Test
    void aDegradeOfReplicasKeepsTheErrorsWhereNoTopicRequiresRacks() {
        lead(Map.of("min.insync.replicas", "2"), 1, 2, 3);
        broker.topicConfig(Degrade.NAME,
            "to=1,from=1,since=2026-01-01T00:00:00Z,until=2999-01-01T00:00:00Z,by=User:a,replicas=1,reason=test");
        broker.replicas.controllerContact().answered();
        pass(1000, 2);
        assertEquals(Errors.CONCURRENT_TRANSACTIONS, new ReplacedBroker(broker.replicas, id -> 0, broker.time)
            .reportWrite(LeaderFixture.TP, Errors.CONCURRENT_TRANSACTIONS));
    }

    @ParameterizedTest
    @CsvSource({
        "2, false, false, INVALID_TXN_STATE, COORDINATOR_NOT_AVAILABLE",
        "2, false, false, PRODUCER_FENCED, COORDINATOR_NOT_AVAILABLE",
        "2, false, false, CONCURRENT_TRANSACTIONS, COORDINATOR_NOT_AVAILABLE",
        "2, false, false, NONE, NONE",
        "2, true, false, PRODUCER_FENCED, PRODUCER_FENCED",
        "2, false, true, PRODUCER_FENCED, PRODUCER_FENCED",
        "1, false, false, PRODUCER_FENCED, PRODUCER_FENCED"})
    void errorsCauseALookupOnlyDuringDoubt(String minRacks, boolean hearsController, boolean hearsFollower,
                                           Errors found, Errors reported) {
        lead(Map.of("min.insync.racks", minRacks), 1, 2, 3);
        Partition log = broker.addTopic(Topic.TRANSACTION_STATE_TOPIC_NAME, List.of(1, 2));
        broker.fetch(log, 2, 0);
        broker.replicas.controllerContact().answered();
        broker.time.sleep(1000);
        if (hearsController) {
            broker.replicas.controllerContact().answered();
        }
        if (hearsFollower) {
            broker.fetch(log, 2, 0);
        }

        var coordinator = new ReplacedBroker(broker.replicas, id -> 0, broker.time);
        assertEquals(reported, coordinator.report("job", found));
        var verified = AddPartitionsToTxnResponse.resultForTransaction("job", Map.of(LeaderFixture.TP, found));
        assertEquals(Map.of(LeaderFixture.TP, reported),
            AddPartitionsToTxnResponse.errorsForTransaction(coordinator.report(verified).topicResults()));
    }
}
