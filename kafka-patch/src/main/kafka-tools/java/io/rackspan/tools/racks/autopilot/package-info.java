// SPDX-License-Identifier: Apache-2.0

/**
 * The verb autopilot, which degrades topics and moves leaders during an outage, as a policy allows.
 *
 * <h2>Internal topics</h2>
 * <p>A topic is <em>blocked</em> while one of its partitions has too few racks or replicas in sync. An application that
 * waits for its coordinator writes nothing, so the autopilot also watches the internal topics, without a rule for them:
 * <ul>
 * <li>A selected topic is degraded. Result: each internal topic follows as soon as it is blocked.</li>
 * <li>The topic of a coordinator is blocked. Result: it is degraded after the shortest {@code after} of the selected
 *     topics.</li>
 * <li>The topic of a coordinator has lost a rack. Result: the selected topics count as blocked if they require more
 *     racks than it has in sync, because their commits then need their degrade. For {@code __transaction_state}, so
 *     does {@code __consumer_offsets}.</li>
 * </ul>
 *
 * <h2>Cut links</h2>
 * <p>With {@code site}, it tests the brokers' ports, so that idle leaders move too. Its host must normally reach both
 * sites. A leader stays if the site has too few running replicas. The {@code leaders} rules pause during a cut, for up
 * to two minutes after the move to {@code site} is due.
 *
 * <h2>Other tools</h2>
 * <ul>
 * <li>A move by a {@code leaders} rule. Counts as undone if: the partition needs another move although its ISR is
 *     unchanged. The wait also ends when: the ISR changes.</li>
 * <li>A degrade. Counts as undone if: it is removed before its end while the topic is blocked, as by {@code restore}.
 *     The wait also ends when: the topic is no longer blocked.</li>
 * </ul>
 *
 * <p>Balancers demote a broker by moving it to the end of its replica lists. A broker counts as demoted if it is last,
 * behind another rack, in at least two and 90 % of the selected partitions whose preferred leader is in its rack.
 * Partitions with only one replica in that rack are not counted. A demoted broker gets no leaders, unless a cut link
 * leaves no choice. Make it the preferred leader of some partitions to end that. {@code drain} does not depend on this
 * inference.
 */
package io.rackspan.tools.racks.autopilot;
