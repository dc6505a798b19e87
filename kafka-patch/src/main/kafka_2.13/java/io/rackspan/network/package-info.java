// SPDX-License-Identifier: Apache-2.0

/**
 * Read-ahead: a broker takes the next produce request of a connection while earlier ones wait for replication. Its flow
 * control and quota accounting belong here too.
 *
 * <h2>Conditions</h2>
 * <p>A connection waits as in stock Kafka unless all of these hold:
 * <ul>
 * <li>The batches are idempotent. Reason: retries would duplicate every unanswered request.</li>
 * <li>Every topic of the request requires several racks. Reason: other topics keep only Kafka's producer state.</li>
 * <li>Each partition's waiting requests fit what its followers confirm in two round trips, or 80 KiB. Reason: other
 *     producers wait behind them.</li>
 * <li>The request is at most 80 KiB, or the link is not full. It counts as full for the next 16 larger requests when
 *     overlapping two of them gained little throughput. Reason: overlapping would only double the queue.</li>
 * <li>The client is within its quotas, counting unanswered requests. Reason: Kafka throttles only at the response.</li>
 * <li>The broker is not overloaded, or no other connection has a light producer. Reason: the additional requests would
 *     delay that producer.</li>
 * </ul>
 *
 * <p>A broker is <em>overloaded</em> once produce requests wait 2 ms for a handler on average, and until that has been
 * below 1 ms for 5 s. A producer is <em>light</em> for 5 s after it has paused for 250 ms between a response and its
 * next request. For example, a bulk load may fill the cores of a broker by itself. When a service also writes once a
 * second, the bulk load's requests are handled one at a time, as in stock Kafka. Consumers and writes with {@code acks}
 * of 0 or 1 do not count.
 */
package io.rackspan.network;
