// SPDX-License-Identifier: Apache-2.0
package io.rackspan.simulation;

import java.util.EnumSet;
import java.util.Set;

/**
 * A rule of the real classes that the simulation's adapters can knock out, to prove that the checks find what it is there for. The
 * product has no such switches.
 */
enum Rule {

    // of leaders
    APPEND_GATE("acks=all is refused while the ISR has too few replicas or racks"),
    AFTER_APPEND_GATE("a waiting write is refused if the ISR spans too few racks when it is reached"),
    HIGH_WATERMARK_SPAN("the high watermark stays while the ISR spans too few racks"),
    HIGH_WATERMARK_NUMBER("the high watermark stays while the ISR has too few replicas"),
    MAXIMAL_ISR("a follower counts until the controller has agreed to remove it"),
    NEWEST_RACKS("a leader counts the racks of the newest metadata"),
    CHANGES_WAKE("waiting writes are checked when settings or racks change"),
    ADDED_SERVE("replicas that are being added require no rack of the leader until they are in sync"),
    MISSED_ELECTIONS("a leader that missed an election in between forgets what followers had reported"),
    /** The correction of the patch known-metadata. */
    KNOWN_METADATA("metadata that brings a leader nothing new leaves its proposal alone"),
    STALE_METADATA("metadata older than the leader's own partition epoch is skipped"),
    EPOCH_START("a follower joins the ISR when it has all from before this leader"),
    FOLLOWER_BROKER_EPOCH("a fetch of an earlier incarnation of a broker does not count"),
    FOLLOWER_REGISTRATION("a fetch counts when its leader knows the registration that it was made under"),
    FETCH_LEADER_EPOCH("a fetch of another leader epoch is refused"),
    TRUNCATION("a follower truncates what its leader does not have"),
    QUORUM_SPAN("acks=min.insync.replicas waits for racks"),
    QUORUM_NUMBER("acks=min.insync.replicas waits for replicas"),
    LEDGER_FIRST("nothing is acknowledged in fewer racks than promised before the ledger says so"),
    QUORUM_TERM("acks=min.insync.replicas ends with the term that it was appended in"),

    // of fetch streams
    STREAM_REPORTED("records that a stream has sent count only when the follower reports them"),
    STREAM_CONTINUES("a follower appends a response of a stream only if it continues from its log end"),
    STREAM_START("a follower ignores the responses of an earlier start"),
    STREAM_RESTART("a follower starts the partition again after an error, a truncation or a new epoch"),
    STREAM_CAUGHT_UP("a streaming follower is caught up as of the time when the records that it reports were sent"),
    STREAM_FETCH_SIZE("the unreported records of a stream stay within the follower's fetch size"),

    // of the relay
    RELAY_CHECKSUM("a follower appends the bytes of a relay only if they have the leader's checksum"),

    // of flushes
    FLUSH_HOLD("a fetch leaves only when the records that it reports are flushed"),
    FLUSH_LIMIT("a leader confirms no record beyond its durable end"),
    FLUSH_QUORUM("acks=min.insync.replicas waits for the leader's flush too"),
    FLUSH_FOUND("a log counts as unflushed after a start, and when its flushes begin"),
    FLUSH_TRUNCATED("a truncation lowers the durable end"),

    // of the controller
    ELIGIBLE_NUMBER("replicas that left stay eligible until the ISR has enough replicas"),
    ELIGIBLE_CLEAN("a replica that came back from an unclean shutdown is not eligible"),
    ELIGIBLE_KEPT("a changed minimum keeps the eligible replicas"),
    ADDED_ELIGIBLE("replicas that are being added require no rack of the controller until they are in sync"),
    REASSIGNED_SPAN("a reassignment ends when the ISR behind it spans enough racks"),
    REASSIGNED_PROMISE("a reassignment keeps older records in the racks that they were promised"),
    CANCELLED_SPAN("a reassignment is cancelled only if the ISR behind it suffices"),
    FENCED_LEAVE("a fenced broker leaves the ISR"),
    ALTER_LEADER_EPOCH("AlterPartition of an earlier leader epoch is refused"),
    ALTER_PARTITION_EPOCH("AlterPartition of an earlier partition epoch is refused"),
    REFUSED_COPIES("AlterPartition that was refused for an ineligible replica is not accepted later"),
    ALTER_BROKER_EPOCH("AlterPartition with brokers of an earlier registration is refused"),

    // of electable sets
    QUORUM_MEMBERS("acks=min.insync.replicas waits for every member of the electable set"),
    QUORUM_PROPOSED("acks=min.insync.replicas waits for the members of a proposed set, too"),
    QUORUM_EMPTYING("nothing is acknowledged by a set that is proposed to be emptied"),
    HIGH_WATERMARK_MEMBERS("the high watermark stays while a member of the electable set is not in sync"),
    MEMBER_ACKNOWLEDGED("who joins the electable set has all that this leader has acknowledged"),
    MEMBER_EPOCH_START("who joins the electable set has all from before this leader"),
    EMPTIED_DRAINED("an electable set is emptied when the high watermark has passed what it acknowledged"),
    ELECTED_MEMBERS("who follows a failed leader is of the electable set"),
    PLANNED_MEMBERS("who is elected as planned is of the electable set"),
    UNCLEAN_MEMBERS("a member that came back from an unclean shutdown may not lead"),
    REASSIGNED_MEMBERS("a reassignment ends when the electable set is within what stays"),
    SETS_REFUSED("no electable set is accepted below level 2"),
    SETS_LOWER_REFUSED("the level cannot be lowered below 2 while there are electable sets"),

    // of recovery, of changes of a minimum, and of reading what was written
    LOGS_COMPARED("brokers announce rackspan.recovery, without which the controller elects as in build 1"),
    ABANDONED_LOGS("a log that differs from that of a replica that was complete later is not elected"),
    HOLES_CUT("a replica trusts nothing behind a hole"),
    EMPTIED_FOLLOWER("a returning follower without records starts at its leader's log start"),
    COMPACTED_EPOCHS("a log report describes no offset whose leader epoch compaction may have hidden"),
    INTACT_PROVEN("a replica counts as complete only if its broker has lost no data"),
    PROOF_OFF_VOLUME("a volume that was rolled back after a crash has no proof"),
    PROOF_OF_DEPARTURE("a proof counts only if it covers the process in which the replica was last complete"),
    INTACT_ELECTED("a replica that is provably complete is elected without those that are absent"),
    REPORT_LEADER_EPOCH("a log report of an earlier leader epoch does not count"),
    PINNED("the older records of a partition whose min.insync.racks was lowered keep their racks"),
    LEDGER_TRUNCATED("an election that may lose records of a degrade marks their range"),
    HIGH_WATERMARK_ELIGIBLE("the high watermark stays while there are eligible replicas"),
    HAND_OVER("a leader hands over to a preferred replica outside the electable set"),
    END_OFFSET_ACKNOWLEDGED("ListOffsets covers every acknowledged record"),

    // of early fencing and isolated leaders
    SUCCESSOR_COMPLETE("a leader is replaced early only by a replica that is known to be complete"),

    // of early ISR removal
    EARLY_NUMBER("a follower is removed early only if enough replicas have the append"),
    EARLY_SPAN("a follower is removed early only if enough racks have the append"),
    EARLY_SLOW_LEADER("the threshold of early removal starts when the other replicas have the append"),
    EARLY_PAUSED_LEADER("a pause of the leader does not count against its followers"),
    EARLY_NOT_AWAITED("the high watermark does not wait for a follower that was removed early"),
    EARLY_RETURN("a follower that was removed early rejoins as soon as it has caught up"),
    EARLY_DEFERRED("writes wait while the ISR is insufficient only because of early removal"),
    EARLY_INHERITED("a new leader lets writes wait for followers that its predecessor removed early"),

    // of the level
    STOCK_REFUSED("a broker that does not know the level cannot register"),
    RAISE_REFUSED("the level cannot be raised while brokers are registered that do not know it"),
    LOWER_REFUSED("the level cannot be lowered while a partition has more eligible replicas than stock expects"),
    STATIC_IMPORTED("the controllers' static min.insync.racks becomes the cluster default when the level is raised"),
    RACK_REQUIRED("a broker without a rack cannot register while racks are required"),
    RACKS_CHECKED("racks cannot be required while a broker without a rack is registered");

    /** Those that 300 histories may miss: see the table of docs/results/counts/simulation/report.md. */
    static final Set<Rule> RARE = EnumSet.of(KNOWN_METADATA, STALE_METADATA, FOLLOWER_BROKER_EPOCH,
        FOLLOWER_REGISTRATION, FETCH_LEADER_EPOCH, ELIGIBLE_NUMBER, ADDED_ELIGIBLE, REASSIGNED_SPAN, REASSIGNED_PROMISE,
        CANCELLED_SPAN, ALTER_LEADER_EPOCH, ALTER_PARTITION_EPOCH, REFUSED_COPIES, ALTER_BROKER_EPOCH, QUORUM_PROPOSED,
        QUORUM_EMPTYING, HIGH_WATERMARK_MEMBERS, MEMBER_ACKNOWLEDGED, MEMBER_EPOCH_START, EMPTIED_DRAINED,
        PLANNED_MEMBERS, REASSIGNED_MEMBERS, SETS_REFUSED, ABANDONED_LOGS, REPORT_LEADER_EPOCH, LEDGER_TRUNCATED,
        HOLES_CUT, EMPTIED_FOLLOWER, COMPACTED_EPOCHS, PROOF_OFF_VOLUME, PROOF_OF_DEPARTURE, PINNED,
        HIGH_WATERMARK_ELIGIBLE, RAISE_REFUSED, STATIC_IMPORTED, RACK_REQUIRED, RACKS_CHECKED, EARLY_NUMBER,
        STREAM_START, FLUSH_FOUND, FLUSH_TRUNCATED);

    final String text;

    Rule(String text) {
        this.text = text;
    }
}
