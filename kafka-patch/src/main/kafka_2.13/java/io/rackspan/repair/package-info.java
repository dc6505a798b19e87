// SPDX-License-Identifier: Apache-2.0

/**
 * Repairs a damaged log of a running broker from the other replicas, and keeps it from leading until then.
 * <ul>
 * <li>An empty segment replaces missing first ones. Reason: the log start stays, so no follower deletes its
 *     records.</li>
 * <li>A fetch that would pass the damage gets NOT_LEADER_OR_FOLLOWER, and so does a search by time. With
 *     {@code read_committed}, every earlier offset does. Reason: no reader skips records, or misses an abort
 *     marker.</li>
 * <li>The cleaner, uploads to tiered storage and the loading of a coordinator wait. Retention passes the damage only
 *     together with a later segment. Reason: they would make the loss permanent.</li>
 * <li>A leader yields if an in-sync replica has the records. It first stops appending until the ISR has all of its log.
 *     Reason: the election loses no {@code acks=1} record.</li>
 * <li>The replica assigns itself to the directory id LOST while it copies, unless the partition needs it to meet the
 *     minimums. An in-sync follower stays, and yields if it is elected. Reason: every controller keeps such a replica
 *     from leading. Damaged replicas never leave together.</li>
 * <li>It reads leaders and followers, and takes a batch only if its leader epoch fits the own log. Reason: any replica
 *     can be the source, but not one of another history.</li>
 * <li>A compacted log takes all closed segments from one intact replica. It mixes replicas only if none is intact.
 *     Reason: a mix can have a record without its tombstone or marker.</li>
 * <li>A tiered log drops its local segments up to the damage, if they are uploaded. Reason: remote storage serves
 *     them.</li>
 * <li>A file that was deleted while it is open is written again from the open file. Reason: no other replica is
 *     needed.</li>
 * <li>Records are given up only when every other replica on a registered broker has answered that it lacks them.
 *     Reason: an absent replica can have the last copy.</li>
 * </ul>
 */
package io.rackspan.repair;
