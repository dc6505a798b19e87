---------------------------- MODULE FetchStream ----------------------------
(* One partition in a fetch stream, with several requests and responses in flight.

   The other models treat a fetch as one step that copies records and reports the follower's true log end. This model
   shows that a stream gives them the same: the follower's log has no gap, and the leader counts only what it holds.

   Offsets are 1..Records. The leader can compact its log and get a new epoch, in which it may have lost the records
   that the follower had not reported and write others. The follower appends whatever it accepts, as Kafka does. It can
   fail to append a response, and a response can be lost.

   Any response can be a reference, which tells the follower to copy the records from a relay. Nothing is assumed about
   the relay: each time, it may have any log or be dead. Different records are assumed to have different checksums. *)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS Records, Epochs, Knocked

On(rule) == rule \notin Knocked
InFlight == 2
Starts == 3

VARIABLES
    log,        \* the leader's records, as <<offset, epoch>>
    written,    \* the same without compaction
    end,        \* its log end
    epoch,      \* its leader epoch
    counted,    \* the follower's log end as the leader knows it in this epoch
    stream,     \* [start, epoch, sent], with start 0 if the partition is not in the stream
    copy,       \* the follower's records
    known,      \* the leader epoch that the follower knows
    start,      \* the number of its current start
    expected,   \* the log end that follows from the responses that it has accepted in this start
    lost,       \* whether a response of this start was lost
    requests, responses

leader == <<log, written, end, epoch, counted, stream>>
follower == <<copy, known, start, expected, lost>>
vars == <<leader, follower, requests, responses>>

Max(S) == IF S = {} THEN 0 ELSE CHOOSE x \in S : \A y \in S : y <= x
EndOf(records) == Max({r[1] : r \in records})
CopyEnd == EndOf(copy)
Stopped == [start |-> 0, epoch |-> 0, sent |-> 0]
Request(number, in, offset) == [start |-> number, epoch |-> in, offset |-> offset]
RelayLogs == {any \in SUBSET ((1..Records) \X (1..Epochs)) : \A a, b \in any : a[1] = b[1] => a = b}

Init == /\ log = {} /\ written = {} /\ end = 0 /\ epoch = 1 /\ counted = 0 /\ stream = Stopped
        /\ copy = {} /\ known = 1 /\ start = 1 /\ expected = 0 /\ lost = FALSE /\ requests = <<>> /\ responses = <<>>

Produce == /\ end < Records
           /\ end' = end + 1 /\ log' = log \cup {<<end + 1, epoch>>} /\ written' = written \cup {<<end + 1, epoch>>}
           /\ UNCHANGED <<epoch, counted, stream, follower, requests, responses>>

Compact == /\ \E r \in log : r[1] < end /\ log' = log \ {r}
           /\ UNCHANGED <<written, end, epoch, counted, stream, follower, requests, responses>>

NewEpoch == /\ epoch < Epochs
            /\ end' \in {counted, end}
            /\ log' = {r \in log : r[1] <= end'} /\ written' = {r \in written : r[1] <= end'}
            /\ epoch' = epoch + 1 /\ counted' = 0
            /\ UNCHANGED <<stream, follower, requests, responses>>

\* The follower starts the partition again from the end of these records.
Restart(records) == start < Starts /\ start' = start + 1 /\ copy' = records /\ expected' = EndOf(records) /\ lost' = FALSE

\* The follower learns the new epoch and truncates to where the logs agree, as Kafka's own rules make it do.
Learn == /\ known < epoch /\ known' = epoch
         /\ Restart({r \in copy : \E kept \in log : kept[1] >= r[1] /\ kept[2] <= r[2]})
         /\ UNCHANGED <<leader, requests, responses>>

Report == /\ Len(requests) < InFlight
          /\ requests' = Append(requests, Request(start, known, CopyEnd))
          /\ UNCHANGED <<leader, follower, responses>>

Receive == /\ requests # <<>> /\ requests' = Tail(requests)
           /\ LET r == Head(requests) IN
              IF r.epoch # epoch THEN stream' = Stopped /\ UNCHANGED counted
              ELSE /\ stream' = IF r.start = stream.start THEN stream
                                ELSE [start |-> r.start, epoch |-> r.epoch, sent |-> r.offset]
                   /\ counted' = IF On("only reports count") THEN r.offset ELSE stream'.sent
           /\ UNCHANGED <<log, written, end, epoch, follower, responses>>

\* In a reference, `records` stands for their length and checksum.
Respond == /\ stream.start # 0 /\ stream.epoch = epoch /\ Len(responses) < InFlight
           /\ \E last \in {r[1] : r \in log}, refers \in BOOLEAN :
                /\ last > stream.sent
                /\ responses' = Append(responses, [start |-> stream.start, from |-> stream.sent, refers |-> refers,
                                                   records |-> {r \in log : stream.sent < r[1] /\ r[1] <= last}])
                /\ stream' = [stream EXCEPT !.sent = last]
           /\ UNCHANGED <<log, written, end, epoch, counted, follower, requests>>

\* The records that the follower takes for a reference from a relay with this log. A dead relay has the empty log.
Copied(reference, relay) ==
    LET offered == {r \in relay : reference.from < r[1] /\ r[1] <= EndOf(reference.records)}
        matches == IF On("copies have the checksum") THEN offered = reference.records
                   ELSE Cardinality(offered) = Cardinality(reference.records)
    IN IF matches THEN offered ELSE {}

\* The follower appends these records for a response, and starts again unless its log then ends where it expects.
Take(response, records) ==
    LET next == IF response.refers /\ ~On("references count as sent") THEN expected ELSE EndOf(response.records)
        restarts == EndOf(copy \cup records) # next /\ (records # {} \/ On("undelivered references restart"))
    IN IF restarts THEN Restart(copy \cup records)
       ELSE copy' = copy \cup records /\ expected' = next /\ UNCHANGED <<start, lost>>

Deliver == /\ responses # <<>> /\ responses' = Tail(responses)
           /\ LET r == Head(responses)
                  current == r.start = start \/ ~On("responses name their start")
                  continues == r.from = expected \/ ~On("responses name their offset")
              IN \/ current /\ continues /\ ~r.refers /\ Take(r, r.records)
                 \/ current /\ continues /\ r.refers /\ \E relay \in RelayLogs : Take(r, Copied(r, relay))
                 \/ current /\ Restart(copy)
                 \/ lost' = (lost \/ current) /\ UNCHANGED <<copy, start, expected>>
           /\ UNCHANGED <<leader, known, requests>>

Next == Produce \/ Compact \/ NewEpoch \/ Learn \/ Report \/ Receive \/ Respond \/ Deliver
Spec == Init /\ [][Next]_vars

\* Up to its end, a follower in the leader's epoch has every record of the leader, and no other.
NoGap == known = epoch => \A r \in log : r[1] <= CopyEnd => r \in copy
OnlyLeadersRecords == known = epoch => copy \subseteq written
OnlyStoredRecordsCount == \A r \in log : r[1] <= counted => r \in copy
\* The leader sends nothing twice in one start. Unless a response was lost, its records are stored or still in flight.
NoStall == (stream.start = start /\ ~lost /\ \A i \in DOMAIN responses : responses[i].start # start) => stream.sent = CopyEnd
=============================================================================
