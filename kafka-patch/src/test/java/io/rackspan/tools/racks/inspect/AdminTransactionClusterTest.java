// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.inspect;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientTestUtils;
import org.apache.kafka.clients.admin.DescribeTransactionsResult;
import org.apache.kafka.clients.admin.ListTransactionsResult;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.apache.kafka.common.internals.Topic;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

/** An empty listing of transactions counts only if every coordinator has contributed to it. */
class AdminTransactionClusterTest {

    private static final String LOG = Topic.TRANSACTION_STATE_TOPIC_NAME;

    private final Admin admin = mock(Admin.class);
    private final Map<Integer, KafkaFuture<Collection<TransactionListing>>> listings = new HashMap<>();
    private final List<Integer> silent = new ArrayList<>();
    private final TransactionCluster cluster = new AdminTransactionCluster(admin, 1, silent, 1_000);
    private Node leader = new Node(1, "host", 9092);
    private Node nextLeader = leader;

    @BeforeEach
    void onlyTheCoordinatorResponds() {
        listings.putAll(Map.of(1, KafkaFuture.completedFuture(List.of()), 2, new KafkaFutureImpl<>()));
        ListTransactionsResult listed = mock(ListTransactionsResult.class);
        when(listed.byBrokerId()).thenReturn(KafkaFuture.completedFuture(listings));
        when(admin.listTransactions(any())).thenReturn(listed);
        when(admin.describeTransactions(any(), any())).thenReturn(mock(DescribeTransactionsResult.class));
        when(admin.describeTopics(any(TopicCollection.class), any())).thenAnswer(__ -> {
            var partition = new TopicPartitionInfo(0, leader, List.of(), List.of());
            leader = nextLeader;
            return AdminClientTestUtils.describeTopicsResult(LOG, new TopicDescription(LOG, true, List.of(partition)));
        });
    }

    private void assertFails(String expected) {
        String message = assertThrows(KafkaException.class, () -> cluster.coordinated(Set.of(7L))).getMessage();
        assertTrue(message.contains(expected), message);
    }

    @Test
    void aBrokerThatCoordinatesNothingIsNotAwaited() throws Exception {
        assertEquals(Map.of(), cluster.coordinated(Set.of(7L)));
    }

    /** The admin client repeats the request while the coordinator loads, and then gives up with a timeout. */
    @Test
    void aLoadingCoordinatorFailsTheListing() {
        KafkaFutureImpl<Collection<TransactionListing>> loading = new KafkaFutureImpl<>();
        loading.completeExceptionally(new TimeoutException());
        listings.put(1, loading);
        assertFails("on broker 1 is loading");
    }

    @Test
    void aMissingCoordinatorFailsTheListing() {
        leader = null;
        assertFails("is not available");
        silent.add(1);
        assertFails("is not available");
    }

    @Test
    void aMovingCoordinatorFailsTheListing() {
        nextLeader = new Node(2, "host", 9092);
        assertFails("has just moved");
    }
}
