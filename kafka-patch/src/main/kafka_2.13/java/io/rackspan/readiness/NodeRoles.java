// SPDX-License-Identifier: Apache-2.0
package io.rackspan.readiness;

import kafka.raft.KafkaRaftManager;
import kafka.server.BrokerServer;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.ProcessRole;

import java.util.Optional;

import scala.Option;

/** Asks the controller and the broker of this process whether they are ready. A combined node needs both. */
public final class NodeRoles {

    private final SharedServer shared;
    private final boolean isController;

    /** Null on a dedicated controller. */
    private final BrokerServer broker;
    private final BrokerCatchUp catchUp;

    /** It also makes the broker's fields visible to the thread that asks. */
    private volatile boolean hasStarted;

    public NodeRoles(KafkaConfig config, SharedServer shared, Option<BrokerServer> broker, Time time) {
        this.shared = shared;
        this.broker = broker.getOrElse(() -> null);
        isController = config.processRoles().contains(ProcessRole.ControllerRole);
        catchUp = new BrokerCatchUp(config.nodeId(), this::isOnFailedDisk, time);
    }

    /** Call it once all listeners accept requests. */
    public void started() {
        hasStarted = true;
    }

    /** Returns the reason why the node is not ready, if there is one. */
    public Optional<String> obstacle() {
        if (!hasStarted) {
            return controllerObstacle().or(() -> Optional.of(broker == null ? "the controller is starting"
                : "the broker is starting, and is in state " + broker.brokerState()));
        }
        Optional<String> ofBroker = broker == null ? Optional.empty()
            : catchUp.obstacle(broker.metadataCache().currentImage(), broker.lifecycleManager().brokerEpoch());
        return controllerObstacle().or(() -> ofBroker);
    }

    private Optional<String> controllerObstacle() {
        if (!isController) {
            return Optional.empty();
        }
        KafkaRaftManager<?> raft = shared.raftManager();
        return raft == null ? Optional.of("the controller is starting") : raft.membership().obstacle();
    }

    /**
     * The metadata cannot tell this: the replicas of a replaced disk also name an unknown directory at first, and those
     * have to be waited for. A broker creates a missing log unless it may be in an offline directory.
     */
    private boolean isOnFailedDisk(TopicPartition partition) {
        return broker.logManager().hasOfflineLogDirs() && broker.logManager().getLog(partition, false).isEmpty();
    }
}
