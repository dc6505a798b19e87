// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.move;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterReplicaLogDirsResult;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.apache.kafka.common.protocol.Errors;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;

/** Until its restart, a broker takes no replica of a partition that it had in a failed log directory. */
final class OfflineDirectoryTest {

    @Test
    void onlyThePartitionThatTheBrokerRejectsStaysBehind() throws Exception {
        TopicPartitionReplica lost = new TopicPartitionReplica("t", 0, 3);
        TopicPartitionReplica other = new TopicPartitionReplica("t", 1, 3);
        AlterReplicaLogDirsResult result = mock(AlterReplicaLogDirsResult.class);
        doReturn(Map.of(lost, failed(Errors.KAFKA_STORAGE_ERROR), other, failed(Errors.REPLICA_NOT_AVAILABLE)))
            .when(result).values();
        Map<TopicPartitionReplica, String> directories = Map.of(lost, "/good", other, "/good");
        Admin admin = mock(Admin.class);
        doReturn(result).when(admin).alterReplicaLogDirs(directories);

        Map<TopicPartition, String> rejected = AdminMoveCluster.announce(admin, directories);
        assertEquals(Set.of(new TopicPartition("t", 0)), rejected.keySet());
        assertTrue(rejected.toString().contains("broker 3 has an offline log directory"), rejected.toString());
    }

    private static KafkaFutureImpl<Void> failed(Errors error) {
        KafkaFutureImpl<Void> future = new KafkaFutureImpl<>();
        future.completeExceptionally(error.exception());
        return future;
    }
}
