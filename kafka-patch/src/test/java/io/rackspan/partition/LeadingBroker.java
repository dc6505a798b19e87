// SPDX-License-Identifier: Apache-2.0
package io.rackspan.partition;

import kafka.cluster.Partition;
import kafka.server.ReplicaManager;

import org.apache.kafka.common.TopicIdPartition;

import java.util.List;
import java.util.Map;

/** A {@link LeaderFixture} for tests in other packages. It leads one partition with followers 2 and 3. */
public final class LeadingBroker {

    public final ReplicaManager replicas;
    public final Partition partition;
    public final TopicIdPartition id;

    private final LeaderFixture broker;

    public LeadingBroker() throws Exception {
        broker = new LeaderFixture(Map.of());
        broker.brokers("a", "b", "c");
        replicas = broker.replicas;
        partition = broker.lead(List.of(1, 2, 3), Map.of());
        id = new TopicIdPartition(partition.topicId().get(), LeaderFixture.TP);
    }

    /** Appends batches of one record. */
    public void append(int batches) {
        for (int batch = 0; batch < batches; batch++) {
            broker.produce(1);
        }
    }

    public void setIsr(Integer... isr) {
        broker.controllerChangesIsr(List.of(isr));
    }

    public void beginEpoch() {
        broker.publish(broker.electing(1));
    }

    public void close() throws Exception {
        broker.close();
    }
}
