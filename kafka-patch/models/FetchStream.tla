---------------------------- MODULE FetchStream ----------------------------
(* One partition in a fetch stream, with several requests and responses in flight.

   The other models treat a fetch as one step that copies records and reports the follower's true log end. This model
   shows that a stream gives them the same: the follower's log has no gap, and the leader counts only what it holds.

   Offsets are 1..Records. The leader can compact its log and get a new epoch, in which it may have lost the records
   that the follower had not reported and write others. The follower appends whatever it accepts, as Kafka does. It can
   fail to append a response, and a response can be lost. *)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS Records, Epochs, Knocked

On(rule) == rule \notin Knocked
InFlight == 2
Starts == 3

VARIABLES
    log,        \* the leader's records, as <<offset, epoch>>
    end,        \* its log end
    epoch,      \* its leader epoch
    counted,    \* the follower's log end as the leader knows it in this epoch
    stream,     \* [start, epoch, sent], with start 0 if the partition is not in the stream
    copy,       \* the follower's records
    known,      \* the leader epoch that the follower knows
    start,      \* the number of its current start
    requests, responses

vars == <<log, end, epoch, counted, stream, copy, known, start, requests, responses>>

Max(S) == IF S = {} THEN 0 ELSE CHOOSE x \in S : \A y \in S : y <= x
CopyEnd == Max({r[1] : r \in copy})
Stopped == [start |-> 0, epoch |-> 0, sent |-> 0]
Request(number, in, offset) == [start |-> number, epoch |-> in, offset |-> offset]

Init == /\ log = {} /\ end = 0 /\ epoch = 1 /\ counted = 0 /\ stream = Stopped
        /\ copy = {} /\ known = 1 /\ start = 1 /\ requests = <<>> /\ responses = <<>>

Produce == /\ end < Records
           /\ end' = end + 1 /\ log' = log \cup {<<end + 1, epoch>>}
           /\ UNCHANGED <<epoch, counted, stream, copy, known, start, requests, responses>>

Compact == /\ \E r \in log : r[1] < end /\ log' = log \ {r}
           /\ UNCHANGED <<end, epoch, counted, stream, copy, known, start, requests, responses>>

NewEpoch == /\ epoch < Epochs
            /\ \E kept \in {counted, end} : end' = kept /\ log' = {r \in log : r[1] <= kept}
            /\ epoch' = epoch + 1 /\ counted' = 0
            /\ UNCHANGED <<stream, copy, known, start, requests, responses>>

\* The follower learns the new epoch and truncates to where the logs agree, as Kafka's own rules make it do.
Learn == /\ known < epoch /\ start < Starts
         /\ known' = epoch /\ start' = start + 1
         /\ copy' = {r \in copy : \E kept \in log : kept[1] >= r[1] /\ kept[2] <= r[2]}
         /\ UNCHANGED <<log, end, epoch, counted, stream, requests, responses>>

Report == /\ Len(requests) < InFlight
          /\ requests' = Append(requests, Request(start, known, CopyEnd))
          /\ UNCHANGED <<log, end, epoch, counted, stream, copy, known, start, responses>>

Receive == /\ requests # <<>> /\ requests' = Tail(requests)
           /\ LET r == Head(requests) IN
              IF r.epoch # epoch THEN stream' = Stopped /\ UNCHANGED counted
              ELSE /\ stream' = IF r.start = stream.start THEN stream
                                ELSE [start |-> r.start, epoch |-> r.epoch, sent |-> r.offset]
                   /\ counted' = IF On("only reports count") THEN r.offset ELSE stream'.sent
           /\ UNCHANGED <<log, end, epoch, copy, known, start, responses>>

Respond == /\ stream.start # 0 /\ stream.epoch = epoch /\ Len(responses) < InFlight
           /\ \E last \in {r[1] : r \in log} :
                /\ last > stream.sent
                /\ responses' = Append(responses, [start |-> stream.start, from |-> stream.sent,
                                                   records |-> {r \in log : stream.sent < r[1] /\ r[1] <= last}])
                /\ stream' = [stream EXCEPT !.sent = last]
           /\ UNCHANGED <<log, end, epoch, counted, copy, known, start, requests>>

Deliver == /\ responses # <<>> /\ responses' = Tail(responses)
           /\ LET r == Head(responses)
                  current == r.start = start \/ ~On("responses name their start")
                  continues == r.from = CopyEnd \/ ~On("responses name their offset")
              IN \/ current /\ continues /\ copy' = copy \cup r.records /\ UNCHANGED start
                 \/ current /\ start < Starts /\ start' = start + 1 /\ UNCHANGED copy
                 \/ UNCHANGED <<copy, start>>
           /\ UNCHANGED <<log, end, epoch, counted, stream, known, requests>>

Next == Produce \/ Compact \/ NewEpoch \/ Learn \/ Report \/ Receive \/ Respond \/ Deliver
Spec == Init /\ [][Next]_vars

\* Up to its end, a follower in the leader's epoch has every record of the leader.
NoGap == known = epoch => \A r \in log : r[1] <= CopyEnd => r \in copy
OnlyStoredRecordsCount == \A r \in log : r[1] <= counted => r \in copy
=============================================================================
