// SPDX-License-Identifier: Apache-2.0
package io.rackspan.replication;

import kafka.server.AbstractFetcherManager;
import kafka.server.AbstractFetcherThread;
import kafka.server.BrokerIdAndFetcherId;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.server.network.BrokerEndPoint;
import org.apache.kafka.server.util.ShutdownableThread;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.Set;

import scala.jdk.javaapi.CollectionConverters;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;

/** The replicas of a fetcher thread that has died have its error as their cause. */
final class DeadFetcherTest {

    @Test
    void replicasOfADeadThreadAreListedWithItsError() throws InterruptedException {
        TopicPartition replica = new TopicPartition("orders", 0);
        Error error = new OutOfMemoryError("test");
        ShutdownableThread dying = new ShutdownableThread("dying") {
            @Override
            public void doWork() {
                throw error;
            }
        };
        dying.start();
        dying.join();
        AbstractFetcherThread fetcher = mock(AbstractFetcherThread.class);
        fetcher.endedBy = dying.endedBy;
        doReturn(CollectionConverters.asScala(Set.of(replica))).when(fetcher).partitions();
        var manager = new AbstractFetcherManager<AbstractFetcherThread>("manager", "DeadFetcherTest", 1) {
            @Override
            public AbstractFetcherThread createFetcherThread(int id, BrokerEndPoint leader) {
                return fetcher;
            }
        };
        manager.fetcherThreadMap().put(new BrokerIdAndFetcherId(1, 0), fetcher);
        assertEquals(Map.of(), manager.replicaErrors());
        doReturn(dying.isThreadFailed()).when(fetcher).isThreadFailed();
        assertEquals(Map.of(replica, error), manager.replicaErrors());
    }
}
