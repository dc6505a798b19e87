// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.controller;

import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.metadata.RegisterControllerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.timeline.SnapshotRegistry;

import io.rackspan.config.FailoverConfigs;
import io.rackspan.config.FailoverSettings;
import io.rackspan.failover.FailoverMetrics;
import io.rackspan.failover.HeldFailover;
import io.rackspan.metadata.UncleanControllers;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The {@link EarlyFailover} of a {@link SimulatedController}, which lasts until the next controller takes over. */
public final class SimulatedFailover {

    private final SimulatedController controller;
    private final Queue<Supplier<ControllerResult<Void>>> events = new ArrayDeque<>();
    private final EarlyFailover failover;
    private final ReassignedLeaders reassigned;

    public SimulatedFailover(SimulatedController controller, FailoverSettings settings, Time time) {
        this(controller, settings, time, null);
    }

    /** @param predecessor the controller whose records this one has read, or null if it started from a snapshot */
    public SimulatedFailover(SimulatedController controller, FailoverSettings settings, Time time,
                             SimulatedFailover predecessor) {
        RecordedPromises promises = predecessor != null ? predecessor.failover.promises()
            : new RecordedPromises(new SnapshotRegistry(new LogContext()));
        SimulatedManagers managers = controller.managers;
        Map<String, Object> properties = Map.of(FailoverConfigs.FENCING_ENABLE, settings.fencesEarly(),
            FailoverConfigs.HANDOVER_ENABLE, settings.handsOver(),
            FailoverConfigs.FENCING_TIMEOUT_MS, settings.timeoutMs());
        this.controller = controller;
        this.failover = new EarlyFailover(new EarlyFailover.Managers(managers.features(), managers.cluster(),
            managers.replication(), managers.configs()), properties, new FailoverMetrics(), time, promises,
            events::add);
        this.reassigned = new ReassignedLeaders(managers.replication(), failover, time);
    }

    /** An operator requests the election of the preferred replica. */
    public void electPreferred(int index) {
        SimulatedManagers managers = controller.managers;
        controller.commit(new RequestedElections(managers.replication(), managers.features(), failover::electAcrossCuts)
            .attempt(SimulatedRequests.elect(index, ElectionType.PREFERRED), true));
    }

    /** The same with the controller's wait for early writes, which is over at once. Returns the result. */
    public Errors electPreferredInNoTime(int index) {
        SimulatedManagers managers = controller.managers;
        ElectLeadersRequestData request = SimulatedRequests.elect(index, ElectionType.PREFERRED).setTimeoutMs(0);
        ElectLeadersResponseData response =
            new RequestedElections(managers.replication(), managers.features(), failover::electAcrossCuts)
                .elect(request, failover.planned().before(request,
                    attempt -> CompletableFuture.completedFuture(controller.commit(attempt.get())))).join();
        return Errors.forCode(response.replicaElectionResults().get(0).partitionResult().get(0).errorCode());
    }

    /** An operator cancels a reassignment, with a wait that is over at once. Returns the result. */
    public Errors cancelInNoTime(int index) {
        return Errors.forCode(reassigned.alter(SimulatedRequests.reassign(index, List.of()).setTimeoutMs(0),
            attempt -> CompletableFuture.completedFuture(controller.commit(attempt.get())))
            .join().responses().get(0).partitions().get(0).errorCode());
    }

    /** Precedes the controller's processing of a heartbeat. */
    public void review(BrokerHeartbeatRequestData heartbeat) {
        failover.review(heartbeat);
    }

    /** Runs Kafka's balancing of leaders once. Returns true if it wants to run again at once. */
    public boolean balance() {
        return controller.commit(failover.planned().balance());
    }

    /** Registers a standby controller with this server.properties. */
    public void registerController(int id, Map<String, String> properties) {
        RegisterControllerRecord record = new RegisterControllerRecord().setControllerId(id);
        UncleanControllers.features(Map.of(), properties).forEach((name, range) -> record.features()
            .add(new RegisterControllerRecord.ControllerFeature().setName(name).setMaxSupportedVersion(range.max())));
        controller.managers.cluster().replay(record);
    }

    public void retireController(int id) {
        controller.managers.features().isRetiredController = each -> each == id;
    }

    public HeldFailover held() {
        return HeldFailover.in(failover.withHolds(new ListPartitionReassignmentsResponseData()));
    }

    /** Takes note of a heartbeat's promise only. */
    public void promised(BrokerHeartbeatRequestData heartbeat) {
        failover.holds().received(heartbeat);
    }

    /** Hands over the report in a heartbeat, and commits what follows from it. */
    public void received(BrokerHeartbeatRequestData heartbeat) {
        failover.received(heartbeat);
        reassigned.review(heartbeat.brokerId());
        failover.holds().answer(heartbeat, ControllerResult.of(List.of(), null), 0).records()
            .forEach(noOp -> failover.promises().replay(noOp.message()));
        while (!events.isEmpty()) {
            controller.commit(events.remove().get());
        }
    }
}
