---------------------------- MODULE Durability ----------------------------
(* Level 4: Recovery.tla with flushes, and with any number of power cuts of any replicas.

   A power cut takes what a replica has not flushed, and does not count as a loss. Up to Losses racks also lose flushed
   records, by a new disk or a restored snapshot. The minimum is fixed. A flush is one step, and the segments and the
   journal are one disk.

   Two rules stand for elections that Rackspan does not make, although they would end the wait for an absent broker:

   - Without "a restart ends a holder's place", a flushed replica stays electable after an unclean restart.
   - Without "recovery waits beyond a quorum", it is enough that the last holders of N racks have reported. *)
EXTENDS Recovery

CONSTANT Raised  \* whether the cluster starts at level 3, so that its brokers begin to flush one at a time

VARIABLES
    disk,     \* broker -> its log at its last flush
    durable,  \* broker -> the log that it takes to be on its disk
    flushing  \* the brokers that have read level 4
storage == <<disk, durable, flushing>>

N == CHOOSE minimum \in Minimums : TRUE
Prefixes(a) == {SubSeq(a, 1, i) : i \in 0..Len(a)}

DurableInit ==
    /\ Init
    /\ disk = log /\ durable = log
    /\ flushing = IF Raised THEN {} ELSE Replicas

Store(r, content) ==
    disk' = [disk EXCEPT ![r] = content] /\ durable' = [durable EXCEPT ![r] = content] /\ UNCHANGED flushing

Flush(r) == r \in flushing /\ durable[r] # log[r] /\ Store(r, log[r]) /\ UNCHANGED vars

\* A log that a broker finds may be in the page cache only.
Found(r) == durable' = IF On("a found log is unflushed") THEN durable ELSE [durable EXCEPT ![r] = log[r]]

ReadLevel(r) == r \notin flushing /\ flushing' = flushing \cup {r} /\ Found(r) /\ UNCHANGED <<vars, disk>>

Crash(r) == RestartAfterCrash(r) /\ Found(r) /\ UNCHANGED <<disk, flushing>>

\* The broker cannot tell why its machine has rebooted.
Reboot(r, content) ==
    /\ IF On("a restart ends a holder's place") THEN Register(r, FALSE)
       ELSE r \notin c.isr /\ view' = ViewAfterReading({r}) /\ UNCHANGED c
    /\ log' = [log EXCEPT ![r] = content] /\ Store(r, content)
    /\ UNCHANGED <<acked, missing, deleted>>

\* What has changed since the last flush may have reached the disk in part.
PowerCut(r) ==
    LET safe == Prefixes(disk[r]) \cap Prefixes(log[r])
    IN /\ \E content \in Prefixes(disk[r]) \cup Prefixes(log[r]) :
             (\A part \in safe : IsPrefix(part, content)) /\ Reboot(r, content)
       /\ UNCHANGED lost

Restore(r) ==
    /\ lost' = lost \cup {other \in Replicas : RackOf[other] = RackOf[r]} /\ Span(lost') <= Losses
    /\ \E content \in Prefixes(disk[r]) : Reboot(r, content)

\* A follower's fetch reports the records, or the leader counts its own copy.
Confirms(r, records) ==
    \/ r \notin flushing \/ IsPrefix(records, durable[r])
    \/ IF r = Leader THEN ~On("the leader's limit") ELSE ~On("the follower's hold")

\* Records that are acknowledged before every broker has read the level have only the promise of level 3.
AcknowledgeDurably ==
    /\ flushing = Replicas
    /\ \/ AcknowledgeByIsr(N) /\ \A r \in Known.isr : Confirms(r, acked'[N])
       \/ AcknowledgeByE(N) /\ \A r \in Known.e : Confirms(r, acked'[N])

\* A truncation is flushed at once. Otherwise a replica could be elected with the right records in its page cache, and
\* return from a power cut with its old ones, which would abandon the right logs.
FetchDurably(f) ==
    /\ Fetch(f)
    /\ IF f \in flushing /\ Len(log'[f]) < Len(log[f]) THEN Store(f, log'[f]) ELSE UNCHANGED storage

\* A replica joins the ISR or E by a fetch.
AlterDurably ==
    /\ AlterIsr \/ AlterE
    /\ \A r \in ((c'.isr \ c.isr) \cup ((c'.e \ c'.unclean) \ (c.e \ c.unclean))) \ {Leader} : Confirms(r, log[r])

\* The ISR shrinks by one replica at a time, and acknowledges while it spans N racks. So only the replicas that were
\* holders for longest are known to have every record, and with one broker in each rack all N of them must report.
LastHolders == {r \in Replicas : Span({later \in Replicas : Rank(later) > Rank(r)}) < N}
QuorumWinners(reported) == IF Span(LastHolders \cap reported) >= N THEN Best(reported) ELSE {}

Elected(reported) ==
    Winners(reported) \cup IF On("recovery waits beyond a quorum") THEN {} ELSE QuorumWinners(reported)

RecoverDurably ==
    /\ c.leader = None /\ c.epoch < Epochs
    /\ \E reported \in SUBSET Replicas : ElectByLog(Elected(reported), reported, Holders(c))
    /\ UNCHANGED <<acked, lost>>

DurableNext ==
    \/ /\ \/ Learn \/ Write \/ AlterDurably \/ AcknowledgeDurably \/ ElectCandidate \/ RecoverDurably \/ ElectUnclean
          \/ \E r \in Replicas : Fence(r)
       /\ UNCHANGED storage
    \/ \E r \in Replicas : FetchDurably(r) \/ Flush(r) \/ ReadLevel(r) \/ Crash(r) \/ PowerCut(r) \/ Restore(r)

DurableSpec == DurableInit /\ [][DurableNext]_<<vars, storage>>

HasAll(r) == IsPrefix(acked[N], log[r])

\* An acknowledged record survives all power cuts while fewer than N racks lose flushed records. The racks that are
\* absent in an operator's election count among those.
SurvivesPowerCuts == Span(lost) < N => PromiseKept

\* However many racks have lost records, an automatic election keeps what a wait for all replicas would keep.
WaitingGainsNothing ==
    c.leader = None /\ (\E r \in Best(Replicas) : HasAll(r)) =>
        \A reported \in SUBSET Replicas : \A r \in Elected(reported) : HasAll(r)
===========================================================================
