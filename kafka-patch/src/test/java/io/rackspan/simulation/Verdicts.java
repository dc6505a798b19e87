// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.utils.MockTime;
import org.apache.kafka.controller.Reassignments;
import org.apache.kafka.controller.SimulatedFailover;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

import io.rackspan.config.FailoverSettings;
import io.rackspan.failover.AckReport;
import io.rackspan.failover.ContactReport;
import io.rackspan.failover.EarlyFencing;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;

/**
 * Makes the controller fence brokers early or replace an isolated leader. The reports are invented, so the accused may
 * be healthy and keep acknowledging writes: no promise may depend on a correct verdict.
 */
final class Verdicts {

    private static final int SILENCE_MS = 3000;

    private Verdicts() { }

    /** Accuses a broker or its whole rack. Returns what happened, or null if the controller did nothing. */
    static String accuse(World world, Broker accused, int choice) {
        boolean reachesController = (choice & 4) != 0;
        IntPredicate isAccused = id -> id == accused.id
            || (choice & 8) != 0 && Objects.equals(world.broker(id).rack, accused.rack);
        List<BrokerRegistration> brokers = world.brokers.stream()
            .map(broker -> world.controller.registration(broker.id)).filter(Objects::nonNull).toList();
        int before = world.metadata.end();
        UnaryOperator<List<ApiMessageAndVersion>> rewrite = world.controller.rewrite;
        if (world.isBroken(Rule.SUCCESSOR_COMPLETE)) {
            world.controller.rewrite =
                records -> ControllerKnockout.change(records, change -> withAnySuccessor(world, change, isAccused));
        }
        MockTime time = new MockTime(0, 0, 0);
        SimulatedFailover failover = new SimulatedFailover(world.controller, FailoverSettings.DEFAULT, time);
        brokers.forEach(broker -> failover.promised(heartbeat(broker, brokers, isAccused, 0)));
        // An accused leader may be heard again after it lost its partitions, but before it is fenced.
        long endMs = (choice & 16) != 0 ? SILENCE_MS : SILENCE_MS + EarlyFencing.LEADER_DELAY_MS;
        for (int passed = 0; passed <= endMs; passed += (int) ContactReport.PERIOD_MS) {
            for (BrokerRegistration broker : brokers) {
                if (reachesController || !isAccused.test(broker.id())) {
                    failover.received(heartbeat(broker, brokers, isAccused, passed < SILENCE_MS ? 0 : passed));
                }
            }
            time.sleep(ContactReport.PERIOD_MS);
        }
        world.controller.rewrite = rewrite;
        List<Integer> ids = brokers.stream().map(BrokerRegistration::id).filter(isAccused::test).toList();
        return before == world.metadata.end() ? null
            : ids + (reachesController ? " are reported as cut off from the other racks" : " are reported as silent");
    }

    /** Elects the last replica that is neither accused nor fenced, whatever it holds. */
    private static PartitionChangeRecord withAnySuccessor(World world, PartitionChangeRecord change,
                                                          IntPredicate isAccused) {
        return world.sets.get(change.partitionId()).replicas().stream()
            .filter(id -> change.leader() >= 0 && !isAccused.test(id) && !world.controller.registration(id).fenced())
            .reduce((first, second) -> second)
            .map(id -> Reassignments.copy(change).setLeader(id).setIsr(List.of(id))).orElse(change);
    }

    private static BrokerHeartbeatRequestData heartbeat(BrokerRegistration from, List<BrokerRegistration> brokers,
                                                        IntPredicate isAccused, int silentMs) {
        BrokerHeartbeatRequestData heartbeat =
            new BrokerHeartbeatRequestData().setBrokerId(from.id()).setBrokerEpoch(from.epoch());
        new ContactReport(FailoverSettings.DEFAULT, brokers.stream().filter(other -> !other.rack().equals(from.rack()))
            .map(other -> {
                int ms = isAccused.test(other.id()) == isAccused.test(from.id()) ? 0 : silentMs;
                return new ContactReport.Contact(other.id(), other.epoch(), ms, ms);
            }).toList()).into(heartbeat);
        new AckReport(0, true, Map.of(), List.of(), List.of(), false, false).into(heartbeat);
        return heartbeat;
    }
}
