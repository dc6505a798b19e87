// SPDX-License-Identifier: Apache-2.0

/**
 * Rackspan's rules for coordinators and transaction markers. {@link io.rackspan.transaction.StrictCommits} and
 * {@link io.rackspan.transaction.StrictOffsets} keep a commit in as many racks as the records that it concerns.
 *
 * <p>Pipelining shortens a transaction between distant racks. Clients, requests and log records are those of Kafka.
 *
 * <ul>
 * <li>{@link io.rackspan.transaction.EarlyAppends} lets the coordinator continue before its last record is
 *     replicated.</li>
 * <li>{@link io.rackspan.transaction.MarkerBatches} combines the markers that wait for the same broker.</li>
 * <li>{@link io.rackspan.transaction.AdditionRetries} lets a leader repeat an addition until the previous transaction
 *     is complete.</li>
 * </ul>
 *
 * <p>{@link io.rackspan.transaction.TransactionPipelining} is the switch. It is read when an append or a request
 * begins, and never by the code that guards or ends one, so it can change at any moment.
 *
 * <p>{@link io.rackspan.transaction.StalledJobs} works around a defect of librdkafka, regardless of that switch.
 *
 * <h2>Locks</h2>
 * <p>An addition takes the lock of its transactional id before any lock of Kafka. No callback takes it.
 */
package io.rackspan.transaction;
