// SPDX-License-Identifier: Apache-2.0

/**
 * How the controller finds out within seconds that a broker has failed or is cut off.
 *
 * <p>Each heartbeat carries a {@link io.rackspan.failover.ContactReport}. {@link io.rackspan.failover.Witnesses} keeps
 * the latest ones and combines them into a {@link io.rackspan.failover.Reachability}. From that,
 * {@link io.rackspan.failover.EarlyFencing} picks the brokers to fence and {@link io.rackspan.failover.Isolation} the
 * leaders to replace.
 *
 * <p>These decisions affect only availability. Elections follow the ordinary rules, so a wrong decision moves a leader
 * without need but loses no record that was acknowledged with acks=all or acks=min.insync.replicas.
 *
 * <p>Nothing here is stored in the metadata log. All classes are used by the controller's event thread only, and all
 * times are milliseconds of a monotonic clock.
 */
package io.rackspan.failover;
