// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.roll;

import io.rackspan.tools.racks.common.UsageException;

import org.apache.kafka.common.TopicPartition;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/** The ways in which a roll observes the cluster, and its only change: the election of preferred leaders. */
interface RollCluster {

    /**
     * The active controller's knowledge of the other nodes, all of which fetch metadata from it.
     *
     * @param lastFetchMs by node, on the clock of the active controller; it lacks the nodes that it has not heard yet
     */
    record Fetches(int activeController, long epoch, long nowMs, Map<Integer, Long> lastFetchMs) { }

    /** The port of a node, which is watched in the background. */
    interface Port extends AutoCloseable {

        /** True if the node held a connection when the watch began. Otherwise the port tells nothing. */
        boolean wasOpen();

        /** True if the node has ended a connection since. */
        boolean hasDisconnected();

        /** True if the node has stopped listening since. */
        boolean hasClosed();

        boolean isOpen();

        @Override
        void close();
    }

    Observation read() throws ExecutionException, InterruptedException, UsageException;

    /** A reading that is quick enough to see a short restart; empty if no active controller responds. */
    Optional<Fetches> fetches() throws InterruptedException;

    /** Starts to watch the ports of these nodes, and returns when it is known which are open. */
    Map<Integer, Port> watch(List<Member> members) throws InterruptedException;

    /** The brokers that drain has marked. */
    Set<Integer> drained() throws ExecutionException, InterruptedException;

    /** Asks for the preferred leaders of these partitions. A later reading shows which were elected. */
    void elect(Set<TopicPartition> partitions) throws ExecutionException, InterruptedException;
}
