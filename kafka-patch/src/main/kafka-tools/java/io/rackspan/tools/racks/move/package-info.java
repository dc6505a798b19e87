// SPDX-License-Identifier: Apache-2.0

/**
 * The placement rules, the planning and moving of replicas, and the verbs rebalance and replace-rack.
 *
 * <p>One planner serves {@code rebalance}, {@code replace-rack} and {@code audit --repair}. Its goals are, in this
 * order:
 * <ol>
 * <li>No volume is full or nearly full. Only {@code rebalance} without {@code --empty} has this goal.</li>
 * <li>The minimums can be met, also after the loss of a rack.</li>
 * <li>The named brokers are empty.</li>
 * <li>Bytes and preferred leaders are balanced within each rack. Partitions of at most 1 % of the mean size are
 *     balanced by their number. Only partitions that are fully in sync, or will be after the first goal, move for this
 *     one. Each rack keeps its number of leaders. The planner does not measure traffic.</li>
 * <li>As few bytes as possible move, and the fewest replicas change their rack.</li>
 * </ol>
 *
 * <p>A new replica copies from its leader, so a move within a rack can still cross between racks. With the relay, it
 * copies from an in-sync replica of its own rack instead, even one that is leaving. The preview counts the bytes that
 * cross by the current leaders and ISRs. It counts them in full for a compacted topic, whose replicas can differ, and
 * for each of several replicas that enter a rack together.
 *
 * <p>Each new replica gets the log directory with the most room for each of its partitions, and the room is checked
 * again before its copy starts. A plan takes at most 90 % of a volume's free space beyond twice the broker's reserve,
 * and a move for balance leaves three times the reserve. Stock brokers count with the default reserve. Kafka does not
 * report volumes, so a broker's directories count as one if they have the same size and free space and are over 10 %
 * full. Brokers that share a volume are counted separately. Kafka itself chooses the directory for a topic whose name
 * has more than about 210 characters.
 *
 * <p>It respects these decisions of others:
 * <ul>
 * <li>A broker gets no replica if it is down or not responding, and a log directory gets none if it is cordoned or
 *     offline.</li>
 * <li>A drained broker is not balanced. It gets a replica only if no other broker suits as well, and does not become
 *     the preferred leader.</li>
 * <li>A running reassignment counts with its target. A move that somebody cancels is not started again by the same run.
 *     From level 1, a reassignment gets another target if it names a broker that is down and is being emptied. Kafka
 *     has no conditional reassignment, so one that starts just after the check before a batch can be overwritten.</li>
 * <li>Only the copying side is throttled. A broker has one {@code follower.replication.throttled.rate}. If another
 *     reassignment depends on it, it stays and applies to both. Otherwise it is replaced, and restored at the end from
 *     the broker setting {@code rackspan.throttle.RATE.FORMER}. The throttled replicas of others stay listed. The
 *     command's own entries in {@code follower.replication.throttled.replicas} have a leading zero, such as
 *     {@code 012:4} for partition 12 on broker 4.</li>
 * </ul>
 */
package io.rackspan.tools.racks.move;
