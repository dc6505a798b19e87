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
 * without need but loses no replicated record. For the others, the controller acts only on the promise in an
 * {@link io.rackspan.failover.AckReport}.
 *
 * <p>Only those promises are stored in the metadata log. The controller uses all classes in its event thread, and all
 * times are milliseconds of a monotonic clock.
 */
package io.rackspan.failover;
