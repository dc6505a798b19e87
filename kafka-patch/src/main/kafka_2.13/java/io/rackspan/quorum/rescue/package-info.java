// SPDX-License-Identifier: Apache-2.0

/**
 * kafka-metadata-rescue.sh, which makes a new quorum from a copy of the metadata log while the controllers are stopped.
 * <ul>
 * <li>The copy keeps its records and offsets. Reason: other nodes continue from their own logs, and those that know
 *     more notice the difference.</li>
 * <li>The new epoch is 20 million above every known one, and at least the seconds since 2025. Reason: it must exceed
 *     the epochs of lost nodes, and that of a rescue on another node.</li>
 * <li>A voter that sees such a jump asks for no votes until its log has it. Reason: the voters that its own log names
 *     could elect it, also in a later epoch.</li>
 * <li>A rebuilt controller does not start its quorum beside a leader, and leaders look for each other. Reason: two only
 *     voters never exchange a Raft message.</li>
 * <li>The new log is complete before the old one is deleted, and the node does not start in between. Reason: the
 *     command can be repeated after an interruption.</li>
 * <li>The active controller tests an address with a pre-vote for that voter's directory id. Reason: {@code localhost}
 *     reaches a controller, but the wrong one. Stock voters respond too, and change no state.</li>
 * </ul>
 */
package io.rackspan.quorum.rescue;
