----------------------------- MODULE Recovery -----------------------------
(* Recovery by log comparison and changes of min.insync.racks, for one protected partition.

   A log is the sequence of the leader epochs of its records. These abstractions keep the state space small, so that
   crashes, expired sessions, ISR changes and changes of the minimum need no bound:

   - A stopped broker is a broker that takes no steps, and a replica outside the ISR may be fenced or alive at any
     step. A crash is an expired session followed by an unclean registration, at which any data loss takes effect.
   - A log does not change between its report and the next election or registration, so an election reads the logs of
     the replicas that have reported. These may be any replicas.
   - The minimum is not a variable. The controller and the leader each pick any value of Minimums at every step, which
     covers every sequence of changes, and leaders that learn of a change late or end a degrade early.
   - A deposed leader keeps working until its successor takes over. An AlterPartition request and its response are one
     step, and a replica joins the ISR or E with the leader's whole log. ElectableSet.tla covers requests in flight.
   - A deleted record stays in the sequence, and its offset is in `missing`. Reports describe only later offsets.
   - An intact suspect may end the wait at once. The controller can also wait for the last leader, which only removes
     elections. So does its wait for an operator when logs diverge and none is provably right.
   - Data loss keeps a prefix of the log. The simulation covers volumes that go back to another log, and the rules that
     keep such a log from winning or from abandoning another.
   - The leader epoch rises only when a leader is elected. *)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
    Replicas, None,   \* brokers, and no broker
    RackOf,           \* broker -> rack
    Start,            \* initial state: [leader, e, level]; the electable set E exists at level 2 only
    Minimums,         \* the values that min.insync.racks may take
    Records,          \* length of the longest log
    Epochs,           \* highest leader epoch
    Losses,           \* number of racks that may lose data
    UncleanElections, \* whether unclean elections happen
    Cleanup,          \* whether retention, DeleteRecords and compaction remove records
    LateMetadata,     \* whether leaders learn of elections and fenced replicas late; otherwise `view` is unused
    Knocked           \* names of the rules that are switched off

VARIABLES
    c,      \* the partition metadata at the controller
    log,    \* broker -> log
    view,   \* the metadata as known to the broker that acts as leader, or NoView
    acked,  \* number of racks promised -> the longest log acknowledged with that promise, while the promise applies
    lost,   \* the brokers of the racks that have lost data, or were absent in an unclean election
    missing, \* broker -> the offsets of its log that hold no record
    deleted \* the <<offset, epoch>> of the records that some replica has deleted on purpose
vars == <<c, log, view, acked, lost, missing, deleted>>

On(rule) == rule \notin Knocked
RacksOf(s) == {RackOf[r] : r \in s}
Span(s) == Cardinality(RacksOf(s))
IsPrefix(a, b) == Len(a) <= Len(b) /\ a = SubSeq(b, 1, Len(a))
LastEpoch(a) == IF a = <<>> THEN 0 ELSE a[Len(a)]

LogStart(r) == CHOOSE i \in missing[r] \cup {0} : \A j \in missing[r] : j <= i
Emptied(r) == log[r] # <<>> /\ LogStart(r) = Len(log[r])
Needed(a) == {i \in DOMAIN a : <<i, a[i]>> \notin deleted}

NoReport == <<0>>
\* `gone` are the replicas that know that this leader was deposed, and no longer fetch from it.
ViewOf(d) == [leader |-> d.leader, epoch |-> d.epoch, isr |-> d.isr, hasElr |-> d.elr # {}, e |-> d.e,
              clean |-> d.e \ d.unclean, gone |-> {}]
NoView == [leader |-> None, epoch |-> 0, isr |-> {}, hasElr |-> FALSE, e |-> {}, clean |-> {}, gone |-> {}]
Remembered(d) == IF LateMetadata THEN ViewOf(d) ELSE NoView

Init ==
    /\ c = [epoch |-> 1, leader |-> Start.leader, lastLeader |-> Start.leader, isr |-> Replicas, elr |-> {},
            e |-> Start.e, unclean |-> {}, outdated |-> [r \in Replicas |-> NoReport],
            \* Groups of replicas that stopped being holders in the same change, oldest first.
            departures |-> IF Start.e \in {{}, Replicas} THEN <<>> ELSE <<[who |-> Replicas \ Start.e, epoch |-> 1]>>,
            \* The suspects that can prove that they have lost no data since their departure.
            intact |-> {}]
    /\ log = [r \in Replicas |-> <<>>]
    /\ view = Remembered(c)
    /\ acked = [promise \in Minimums |-> <<>>]
    /\ lost = {}
    /\ missing = [r \in Replicas |-> {}]
    /\ deleted = {}

---------------------------------------------------------------------------
\* The controller

Holders(d) == IF d.e # {} THEN d.e \ d.unclean ELSE d.isr \cup d.elr

\* Replicas that the normal rules elect as soon as they are alive.
Candidates(d) ==
    IF d.e = {} /\ d.isr # {} THEN d.isr
    ELSE IF Holders(d) = {} /\ ~On("no last known leader") THEN {d.lastLeader}
    ELSE Holders(d)

Elect(d, r) ==
    [d EXCEPT !.leader = r, !.lastLeader = r, !.epoch = @ + 1, !.isr = @ \cup {r}, !.elr = @ \ {r},
              !.intact = IF On("suspects end with an election") THEN {} ELSE @,
              !.outdated = IF On("report of this leader epoch") THEN @ ELSE log]

WithDepartures(d) ==
    LET leaving == Holders(c) \ Holders(d)
        earlier == [i \in DOMAIN c.departures |-> [c.departures[i] EXCEPT !.who = @ \ Holders(d)]]
    IN [d EXCEPT !.departures = SelectSeq(Append(earlier, [who |-> leaving, epoch |-> c.epoch]), LAMBDA g : g.who # {})]

\* Commits the state d. If it has no leader, a candidate in the ISR is elected in the same change.
Commit(d) ==
    LET alive == Candidates(d) \cap d.isr
    IN \E next \in IF d.leader # None \/ alive = {} THEN {d} ELSE {Elect(d, r) : r \in alive} :
           next.epoch <= Epochs /\ c' = WithDepartures(next)

\* A session expires. The replica joins the ELR if the ISR does not suffice, or if the ELR is not empty.
Fence(r) ==
    /\ r \in c.isr
    /\ \E minimum \in Minimums :
          Commit([c EXCEPT !.isr = @ \ {r}, !.leader = IF @ = r THEN None ELSE @,
                           !.elr = IF @ = {} /\ Span(c.isr \ {r}) >= minimum THEN {} ELSE @ \cup {r}])
    /\ UNCHANGED <<log, view, acked, lost, missing, deleted>>

\* A candidate returns from a network partition or a clean shutdown.
ElectCandidate ==
    /\ c.leader = None /\ \E r \in Candidates(c) : Commit(Elect(c, r))
    /\ UNCHANGED <<log, view, acked, lost, missing, deleted>>

\* A change of the minimum leaves the partition metadata as it is. Apache Kafka clears the ELR.
ChangeMinimum ==
    /\ Cardinality(Minimums) > 1 /\ ~On("a change keeps the ELR")
    /\ Commit([c EXCEPT !.elr = {}])
    /\ UNCHANGED <<log, view, acked, lost, missing, deleted>>

Lose(racks) ==
    /\ lost' = lost \cup {r \in Replicas : RackOf[r] \in racks} /\ Span(lost') <= Losses
    /\ acked' = [promise \in Minimums |-> IF Span(lost') < promise THEN acked[promise] ELSE <<>>]

\* The view after the replicas s have read the current metadata.
ViewAfterReading(s) ==
    IF view = NoView \/ (c.leader = view.leader /\ c.epoch = view.epoch) THEN view
    ELSE IF view.leader \in s THEN NoView
    ELSE [view EXCEPT !.gone = @ \cup s]

\* A broker registers after an unclean shutdown, with or without the proof that its data is intact.
Register(r, proof) ==
    /\ r \notin c.isr
    /\ Commit([c EXCEPT !.elr = @ \ {r}, !.unclean = @ \cup (c.e \cap {r}),
                        !.intact = IF ~proof /\ On("intact proof") THEN @ \ {r}
                                   ELSE IF c.leader = None /\ r \in Holders(c) THEN @ \cup {r} ELSE @,
                        !.outdated[r] = IF On("report of this broker epoch") \/ c.leader # None THEN @ ELSE log[r]])
    /\ view' = ViewAfterReading({r})

RestartAfterCrash(r) == Register(r, TRUE) /\ UNCHANGED <<log, acked, lost, missing, deleted>>

\* A power loss takes any records, and the broker cuts its log at the first hole. A replaced disk takes all of them.
RestartAfterDataLoss(r) ==
    /\ Lose({RackOf[r]}) /\ Register(r, FALSE)
    /\ \E kept \in 0..Len(log[r]) :
          \/ log' = [log EXCEPT ![r] = SubSeq(@, 1, kept)] /\ missing' = [missing EXCEPT ![r] = @ \cap 1..kept]
          \/ /\ ~On("a hole ends the log") /\ kept + 1 < Len(log[r])
             /\ missing' = [missing EXCEPT ![r] = @ \cup {kept + 1}] /\ UNCHANGED log
    /\ UNCHANGED deleted

\* Retention and DeleteRecords remove the first record, and compaction any but the last. It must be committed.
Delete(r) ==
    /\ Cleanup
    /\ \E i \in DOMAIN log[r] \ missing[r] :
          /\ i < Len(log[r]) \/ 1..(i - 1) \subseteq missing[r]
          /\ \E promise \in Minimums : IsPrefix(SubSeq(log[r], 1, i), acked[promise])
          /\ missing' = [missing EXCEPT ![r] = @ \cup {i}] /\ deleted' = deleted \cup {<<i, log[r][i]>>}
    /\ UNCHANGED <<c, log, view, acked, lost>>

---------------------------------------------------------------------------
\* Log comparison

\* An outdated report exists only when a rule that discards it is switched off.
Report(r) == IF c.outdated[r] # NoReport THEN c.outdated[r] ELSE log[r]

\* The position of a replica's departure; a holder comes after all of them.
Rank(r) == IF r \in Holders(c) THEN Len(c.departures) + 1
           ELSE CHOOSE i \in DOMAIN c.departures : r \in c.departures[i].who
DepartureEpoch(r) == IF r \in Holders(c) THEN Epochs + 1 ELSE c.departures[Rank(r)].epoch

End(r) == Len(Report(r))
ReportedEpoch(r) == IF Emptied(r) THEN 0 ELSE LastEpoch(Report(r))
Hidden(p, y) == End(p) > 0 /\ (Emptied(p) \/ LogStart(y) >= End(p))
MayBePrefix(p, y) == IsPrefix(Report(p), Report(y)) \/ (End(p) <= End(y) /\ Hidden(p, y))

\* Deletions hide whether y continues a log that is provably complete.
Unchecked(y, compared) ==
    LET proven == c.intact \cup Holders(c)
    IN On("deleted offsets prove nothing") /\ y \notin proven /\ \E p \in compared \cap proven : Hidden(p, y)

\* An emptied log outranks the shorter logs of the epochs that it has seen.
Expired(y, compared) ==
    \E p \in compared :
        /\ Emptied(p)
        /\ IF On("deleted offsets prove nothing") THEN End(y) < End(p) /\ ReportedEpoch(y) <= DepartureEpoch(p)
           ELSE End(y) <= End(p) /\ ~Emptied(y)

\* A leader commits records of older epochs without writing in its own, so a higher last epoch does not prove that a
\* log is complete (figure 8 of the Raft paper).
Abandoned(y, compared) ==
    On("abandoned logs") /\ \E p \in compared :
        /\ Rank(p) > Rank(y)
        /\ On("a prefix abandons nothing") => ~MayBePrefix(p, y)
        /\ ReportedEpoch(y) < DepartureEpoch(p)

AtLeast(a, b) == ReportedEpoch(a) > ReportedEpoch(b) \/ (ReportedEpoch(a) = ReportedEpoch(b) /\ End(a) >= End(b))

\* The replicas whose log equals the best of the compared logs.
Best(compared) ==
    LET checked == {y \in compared : ~Unchecked(y, compared)}
        current == IF Cleanup THEN {y \in checked : ~Expired(y, checked)} ELSE compared
        kept == {y \in current : ~Abandoned(y, current)}
        best == CHOOSE y \in kept : \A other \in kept : AtLeast(y, other)
    IN IF kept = {} THEN {} ELSE {r \in compared : AtLeast(r, best) /\ AtLeast(best, r)}

\* The replicas that the controller may elect without an operator, when `reported` have reported.
Winners(reported) ==
    IF \/ reported = Replicas /\ On("election after all reports")
       \/ c.intact \cap reported # {} /\ On("election with an intact suspect")
       \/ ~On("wait for reports")
    THEN Best(reported) ELSE {}

\* Logs are compared only while no holder is alive, so the winner is not a holder.
ElectByLog(winners, reported, elr) ==
    /\ \E r \in winners \ Holders(c) :
          Commit(Elect([c EXCEPT !.isr = {}, !.elr = elr, !.e = {}, !.unclean = {}], r))
    /\ view' = ViewAfterReading(reported)
    /\ UNCHANGED <<log, missing, deleted>>

Recover ==
    /\ c.leader = None /\ c.epoch < Epochs
    /\ \E reported \in SUBSET Replicas : ElectByLog(Winners(reported), reported, Holders(c))
    /\ UNCHANGED <<acked, lost>>

\* An unclean election gives up the absent replicas, so their racks count as lost.
ElectUnclean ==
    /\ UncleanElections /\ c.leader = None /\ c.epoch < Epochs
    /\ \E live \in SUBSET (Replicas \ Holders(c)) :
          /\ Lose(RacksOf(Replicas \ live))
          /\ ElectByLog(IF On("unclean elections compare logs") THEN Best(live) ELSE live, live, {})

---------------------------------------------------------------------------
\* The leader and its followers

Known == IF LateMetadata \/ c.leader = None THEN view ELSE ViewOf(c)
Leader == Known.leader
Followers == Replicas \ Known.gone

Learn == c.leader # None /\ view' = Remembered(c) /\ UNCHANGED <<c, log, acked, lost, missing, deleted>>

Write ==
    /\ Known # NoView /\ Len(log[Leader]) < Records
    /\ log' = [log EXCEPT ![Leader] = Append(@, Known.epoch)]
    /\ UNCHANGED <<c, view, acked, lost, missing, deleted>>

\* A follower truncates to the leader's log, or copies the next record.
Fetch(f) ==
    /\ Known # NoView /\ f \in Followers /\ log[f] # log[Leader]
    /\ LET end == Len(log[f])
       IN IF IsPrefix(log[f], log[Leader])
          THEN /\ log' = [log EXCEPT ![f] = SubSeq(log[Leader], 1, end + 1)]
               /\ missing' = [missing EXCEPT ![f] = @ \cup (missing[Leader] \cap {end + 1})]
          \* An emptied log has no epoch that would show a divergence.
          ELSE IF Emptied(f) /\ end <= Len(log[Leader]) /\ ~On("an emptied follower starts again")
          THEN log' = [log EXCEPT ![f] = SubSeq(log[Leader], 1, end)] /\ UNCHANGED missing
          ELSE log' = [log EXCEPT ![f] = SubSeq(@, 1, end - 1)] /\ missing' = [missing EXCEPT ![f] = @ \ {end}]
    /\ UNCHANGED <<c, view, acked, lost, deleted>>

Unblocked == Known # NoView /\ (On("the leader waits for an empty ELR") => ~Known.hasElr)

\* The leader acknowledges the records that all replicas of the quorum have, whatever their epoch.
Acknowledge(quorum, promise) ==
    /\ Unblocked /\ quorum \subseteq Followers /\ Span(quorum) >= promise /\ Span(lost) < promise
    /\ \A r \in quorum : IsPrefix(log[r], log[Leader])
    /\ \E shortest \in quorum :
          /\ \A r \in quorum : Len(log[r]) >= Len(log[shortest])
          /\ \/ Len(log[shortest]) > Len(acked[promise])
             \/ Needed(acked[promise]) = {} /\ Needed(log[shortest]) # {}
          /\ acked' = [acked EXCEPT ![promise] = log[shortest]]
    /\ UNCHANGED <<c, log, view, lost, missing, deleted>>

\* While there is an E only its clean members are holders, so they must span the promised racks themselves.
AcknowledgeByIsr(promise) ==
    /\ Known.e \subseteq Known.isr
    /\ Known.e # {} /\ On("the high watermark waits for a sufficient E") => Span(Known.clean) >= promise
    /\ Acknowledge(Known.isr, promise)

AcknowledgeByE(promise) == Span(Known.clean) >= promise /\ Acknowledge(Known.e, promise)

IsCurrent == c.leader # None /\ Known = ViewOf(c)
CaughtUp == {r \in Replicas : log[r] = log[Leader]}

\* Only an AlterPartition request whose ISR suffices clears the ELR.
Alter(isr, e, unclean) ==
    /\ \E minimum \in Minimums :
          Commit([c EXCEPT !.isr = isr, !.e = e, !.unclean = unclean,
                           !.elr = IF Span(isr) >= minimum THEN {} ELSE (@ \cup c.isr) \ isr])
    /\ view' = Remembered(c')
    /\ UNCHANGED <<log, acked, lost, missing, deleted>>

AlterIsr ==
    /\ IsCurrent
    /\ \E isr \in {c.isr} \cup {c.isr \ {r} : r \in c.isr \ {Leader}} \cup {c.isr \cup {r} : r \in CaughtUp} :
          Alter(isr, c.e, c.unclean)

\* E is replaced by replicas that are complete, or emptied when the high watermark has reached the end of the log.
AlterE ==
    /\ IsCurrent /\ Start.level = 2
    /\ \/ \E e \in SUBSET (CaughtUp \cup (c.e \ c.unclean)) :
             Leader \in e /\ (\E minimum \in Minimums : Span(e) >= minimum) /\ Alter(c.isr, e, {})
       \/ c.e # {} /\ c.elr = {} /\ c.isr \subseteq CaughtUp /\ Alter(c.isr, {}, {})

---------------------------------------------------------------------------

Next ==
    \/ Learn \/ Write \/ AlterIsr \/ AlterE \/ ChangeMinimum \/ ElectCandidate \/ Recover \/ ElectUnclean
    \/ \E promise \in Minimums : AcknowledgeByIsr(promise) \/ AcknowledgeByE(promise)
    \/ \E r \in Replicas : Fetch(r) \/ Fence(r) \/ RestartAfterCrash(r) \/ RestartAfterDataLoss(r) \/ Delete(r)

Spec == Init /\ [][Next]_vars

\* The leader, and every replica that may be elected next, has each acknowledged record as long as fewer racks have lost
\* data than the record was promised, or until it is deleted.
PromiseKept ==
    LET electable == IF c.leader # None THEN {c.leader} \cup Candidates(c)
                     ELSE Candidates(c) \cup UNION {Winners(reported) : reported \in SUBSET Replicas}
    IN \A promise \in Minimums : \A i \in Needed(acked[promise]) : \A r \in electable :
           i \notin missing[r] /\ IsPrefix(SubSeq(acked[promise], 1, i), log[r])

\* When all replicas are up and have reported, a leader can be elected, however much data was lost.
ElectsWhenAllReported == c.leader = None => Candidates(c) # {} \/ Winners(Replicas) # {}

\* After process crashes the return of the last leader suffices, whichever other replicas are up.
ElectsWhenLastLeaderReturns ==
    c.leader = None /\ lost = {} /\ c.lastLeader \notin Candidates(c) =>
        \A others \in SUBSET Replicas : Winners(others \cup {c.lastLeader}) # {}

Symmetry == {p \in Permutations(Replicas) :
                \A a, b \in Replicas : (RackOf[a] = RackOf[b]) <=> (RackOf[p[a]] = RackOf[p[b]])}
===========================================================================
