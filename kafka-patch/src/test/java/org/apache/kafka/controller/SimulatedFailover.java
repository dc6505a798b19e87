// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.utils.Time;

import io.rackspan.common.FailoverConfigs;
import io.rackspan.common.FailoverSettings;
import io.rackspan.failover.FailoverMetrics;

import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.function.Supplier;

/** The {@link EarlyFailover} of a {@link SimulatedController}, which lasts until the next controller takes over. */
public final class SimulatedFailover {

    private final SimulatedController controller;
    private final Queue<Supplier<ControllerResult<Void>>> events = new ArrayDeque<>();
    private final EarlyFailover failover;

    public SimulatedFailover(SimulatedController controller, FailoverSettings settings, Time time) {
        SimulatedManagers managers = controller.managers;
        Map<String, Object> properties = Map.of(FailoverConfigs.FENCING_ENABLE, settings.fencesEarly(),
            FailoverConfigs.HANDOVER_ENABLE, settings.handsOver(),
            FailoverConfigs.FENCING_TIMEOUT_MS, settings.timeoutMs());
        this.controller = controller;
        this.failover = new EarlyFailover(new EarlyFailover.Managers(managers.features(), managers.cluster(),
            managers.replication(), managers.configs()), properties, new FailoverMetrics(), time, events::add);
    }

    /** An operator requests the election of the preferred replica. */
    public void electPreferred(int index) {
        SimulatedManagers managers = controller.managers;
        controller.commit(new RequestedElections(managers.replication(), managers.features(), failover::electAcrossCuts)
            .attempt(SimulatedRequests.elect(index, ElectionType.PREFERRED), true));
    }

    /** Precedes the controller's processing of a heartbeat. */
    public void review(BrokerHeartbeatRequestData heartbeat) {
        failover.review(heartbeat);
    }

    /** Hands over the report in a heartbeat, and commits what follows from it. */
    public void received(BrokerHeartbeatRequestData heartbeat) {
        failover.received(heartbeat);
        while (!events.isEmpty()) {
            controller.commit(events.remove().get());
        }
    }
}
