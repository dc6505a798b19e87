"""Kinds of anomalies, named as in Jepsen's Kafka workload where it has one."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Kind:
    """A kind of anomaly: its name, its name in Jepsen's Kafka workload or "", and its meaning."""

    name: str
    jepsen: str
    meaning: str


KINDS = (
    Kind("lost-write", "lost-write", "acknowledged, but missing from every replica after healing"),
    Kind("lost-without-election", "lost-write", "lost with acks=min.insync.replicas, and no election explains it"),
    Kind("lost-by-minimal-isr", "lost-write", "lost although every in-sync replica must have had the record"),
    Kind("lost-to-election", "", "lost in an election, which level 1 of rackspan.version allows"),
    Kind("lost-below-watermark", "lost-write", "replaced or missing below an observed high watermark"),
    Kind("duplicate", "duplicate", "in the log more than once although its producer is idempotent"),
    Kind("aborted-write", "g1a", "in the log although its only attempt got a non-retriable error"),
    Kind("inconsistent-offsets", "inconsistent-offsets", "not at the acknowledged offset or partition"),
    Kind("divergent-replicas", "inconsistent-offsets", "an offset at which replicas differ, or that some lack"),
    Kind("nonmonotonic-send", "nonmonotonic-send", "stored after a later record of the same producer and partition"),
    Kind("realtime-order", "", "stored before a record that was acknowledged before it was sent"),
    Kind("phantom", "", "in the log, but never sent by a client of the run"),
    Kind("corrupt-value", "", "in the log with a value that differs from the one sent"),
    Kind("offset-clash", "inconsistent-offsets", "one replica has two records at the same offset"),
    Kind("offset-gap", "", "one replica lacks an offset between two that it has"),
    Kind("epoch-went-back", "", "a leader epoch lower than an earlier one, in a log or in the metadata log"),
    Kind("unknown-epoch", "", "a record of a leader epoch that the metadata log does not have"),
    Kind("ack-under-racks", "", "sent and acknowledged while the in-sync replicas spanned too few racks"),
    Kind("ack-under-replicas", "", "sent and acknowledged while there were too few in-sync replicas"),
    Kind("ack-not-in-ledger", "", "acknowledged in too few racks during a degrade, but not in the ledger"),
    Kind("watermark-went-back", "", "a high watermark lower than one observed earlier at the same or an older epoch"),
    Kind("nonmonotonic-poll", "nonmonotonic-poll", "a consumer received an offset again, or an older one"),
    Kind("poll-skip", "poll-skip", "a consumer skipped a record that is in the log"),
    Kind("committed-not-read", "lost-write", "in a committed transaction, but not read with read_committed"),
    Kind("aborted-read", "g1a", "in an aborted transaction, but read with read_committed"),
    Kind("split-transaction", "", "some records of one transaction are read with read_committed, and others are not"),
    Kind("vanished-read", "lost-write", "a consumer received a record that the log does not have at that offset"),
)
NAMES = tuple(kind.name for kind in KINDS)
