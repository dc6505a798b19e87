// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;

import io.rackspan.metadata.recovery.Departure;
import io.rackspan.metadata.recovery.LogReports;
import io.rackspan.metadata.recovery.RecoveryState;
import io.rackspan.protocol.Ledger;

import java.util.List;
import java.util.function.UnaryOperator;

/** Rules of recovery, knocked out by changing what brokers report and what the controller remembers. */
final class RecoveryKnockout {

    private RecoveryKnockout() { }

    static void apply(World world) {
        world.controller.registersWithoutRecovery = world.isBroken(Rule.LOGS_COMPARED);
        if (world.isBroken(Rule.ABANDONED_LOGS)) {
            rewrite(world, state -> new RecoveryState(state.pinnedRacks(),
                state.departures().stream().map(RecoveryKnockout::inNoEpoch).toList(), state.leaderEpoch(),
                state.reports(), state.handOverRequest()));
        }
        if (world.isBroken(Rule.PINNED)) {
            rewrite(world, state -> state.withPin(0));
        }
        if (world.isBroken(Rule.HAND_OVER)) {
            rewrite(world, state -> new RecoveryState(state.pinnedRacks(), state.departures(), state.leaderEpoch(),
                state.reports(), RecoveryState.NO_REQUEST));
        }
        if (world.isBroken(Rule.LEDGER_TRUNCATED)) {
            world.controller.rewrite = records -> ControllerKnockout.change(records, change -> unmarked(world, change));
        }
    }

    /** No log is abandoned in favour of a replica that departed before every leader epoch. */
    private static Departure inNoEpoch(Departure departure) {
        return new Departure(departure.replica(), -1, departure.partitionEpoch(), departure.brokerEpoch(),
            departure.suspect());
    }

    private static void rewrite(World world, UnaryOperator<RecoveryState> how) {
        world.controller.rewrite = records -> ControllerKnockout.change(records, change -> {
            RecoveryState state = RecoveryState.in(change, null);
            return state == null ? change : how.apply(state).intoChange(change);
        });
    }

    /** An election leaves the ledger as it is. */
    private static PartitionChangeRecord unmarked(World world, PartitionChangeRecord change) {
        boolean marks = change.leader() >= 0 && Ledger.in(change, null) != null;
        return marks ? world.controller.partition(change.partitionId()).ledger.intoChange(change) : change;
    }

    /** What a broker claims about its disk. */
    static long intactSince(World world, Broker broker) {
        if (world.isBroken(Rule.INTACT_PROVEN)) {
            return 0;
        }
        return world.isBroken(Rule.INTACT_ELECTED) ? broker.epoch() : broker.directory.provenEpochs().get(0);
    }

    /** Without them the controller goes by the oldest epoch alone. */
    static List<Long> provenEpochs(World world, Broker broker) {
        return world.isBroken(Rule.INTACT_PROVEN) || world.isBroken(Rule.PROOF_OF_DEPARTURE) ? List.of()
            : broker.directory.provenEpochs();
    }

    /** A heartbeat as the controller sees it when it arrives late. */
    static BrokerHeartbeatRequestData arrived(World world, BrokerHeartbeatRequestData heartbeat) {
        if (world.isBroken(Rule.REPORT_LEADER_EPOCH)) {
            LogReports.into(LogReports.in(heartbeat).stream().map(entry -> new LogReports.Entry(entry.topicId(),
                entry.partition(), world.controller.partition(entry.partition()).leaderEpoch, entry.directory(),
                entry.report())).toList(), LogReports.provenEpochs(heartbeat), heartbeat);
        }
        return heartbeat;
    }
}
