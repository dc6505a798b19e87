// SPDX-License-Identifier: Apache-2.0

/**
 * The rules that a partition leader applies to writes. {@code kafka.cluster.Partition} owns one set of gates and calls
 * them from small hooks. {@link io.rackspan.partition.PartitionHooks} handles the events that involve several gates or
 * lead to a proposal.
 *
 * <p>This package holds only that connection. The rules are in the subpackages {@code stale}, {@code isr},
 * {@code acks}, {@code rejection} and {@code minimums}, each of which imports only later ones.
 *
 * <h2>The write path</h2>
 * <ol>
 * <li>Before the append, {@code ConsistencyGate} rejects settings that can never be met and {@code RackGates} rejects a
 *     write while the ISR spans too few racks.</li>
 * <li>A write with acks=all waits for the high watermark. Four gates can hold it back: too few racks in the ISR
 *     ({@code RackGates}), a degraded range that is not recorded yet ({@code LedgerGate}), eligible leader replicas
 *     outside the ISR ({@code ElrGate}), and a member of the electable set outside the ISR
 *     ({@code ElectableGate}).</li>
 * <li>A write with acks=min.insync.replicas waits in {@code QuorumGates}. At level 2 it waits for the replicas that
 *     {@code ElectableGate} names, and at level 1 for any sufficient ones. {@code AckQuorum} counts their log ends and
 *     remembers the acknowledged offset.</li>
 * <li>A gate that needs the controller attaches a tagged field to the next AlterPartition request, or has the unchanged
 *     ISR proposed. A partition has at most one request in flight.</li>
 * <li>{@code EarlyRemovalGate} shortens the wait for the high watermark. Driven by the timer of {@code StallWatch}, it
 *     has a stalled follower removed from the ISR.</li>
 * </ol>
 *
 * <h2>Locks</h2>
 * <p>The partition's {@code leaderIsrUpdateLock} protects the protocol state of all gates.
 * <ul>
 * <li>Under the <em>write lock</em> a gate takes over metadata or a response, or makes a proposal.</li>
 * <li>Under the <em>read lock</em> a gate decides about an append, an acknowledgement or the high watermark. An
 *     acknowledgement is recorded before the read lock is released, so a proposal sees every acknowledged offset.</li>
 * <li><em>Without the lock</em> a gate only serves metrics, or says that a proposal may be due. The caller then takes
 *     the write lock and asks again. Fields are volatile for these readers.</li>
 * </ul>
 * <p>Caches are immutable records that name their inputs and are compared by identity. Any thread may replace one, and
 * a lost update costs only a recomputation. The monitor of {@code AckQuorum} is taken last, and no other lock is taken
 * under it. That of {@code EarlyRemovalGate} is taken after the partition's lock and before that of {@code StallWatch}.
 * Requests are sent, and waiting requests are completed, only after the partition's lock is released.
 */
package io.rackspan.partition;
