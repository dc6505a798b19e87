"""A compacted topic with keys and transactions that end while one replica cannot see it."""

from collections.abc import Sequence
from contextlib import closing

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

from harness.admin.reassignment import lead
from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.node import KafkaNode
from harness.common.errors import RackspanError
from harness.common.wait import Pending, wait_for

_COMPACTED = {"cleanup_policy": "compact", "segment_ms": 1, "min_cleanable_dirty_ratio": 0, "delete_retention_ms": 1}
_PASSES = 4  # A marker loses its records, gets its delete horizon, and is removed. The first pass may be under way.
_SECONDS = 90


class MissedDeletions:
    """Call `begin`, `end`, `compact` and `verify` in this order. All raise RackspanError or KafkaException.

    The first replica would keep a deleted key if it missed the tombstone. If it missed a marker, the producer's next
    one would commit an aborted transaction or abort a committed one, and without a next one readers would stop.
    """

    def __init__(self, cluster: KafkaCluster, topic: str, replicas: Sequence[int], *, transactions: bool) -> None:
        self.topic = topic
        self._cluster = cluster
        self._replicas = replicas
        self._client = {"bootstrap.servers": cluster.bootstrap, "log_level": 0}
        self._plain = Producer(self._client | {"message.timeout.ms": 1000 * _SECONDS})
        self._jobs = {
            name: Producer(self._client | {"transactional.id": f"{topic}-{name}", "transaction.timeout.ms": 600_000})
            for name in (("aborted", "committed", "last") if transactions else ())
        }

    def begin(self, **settings: object) -> None:
        """Creates the topic, writes a key and opens the transactions."""
        topics = Topics(self._cluster.bootstrap, seconds=_SECONDS)
        topics.create(self.topic, [self._replicas], **_COMPACTED, **settings)
        topics.wait_served(self.topic, 1, _SECONDS)
        self._cluster.wait_in_sync()
        self._write(self._plain, "deleted", "old")
        for name, job in self._jobs.items():
            job.init_transactions(_SECONDS)
            job.begin_transaction()
            self._write(job, name, "old")

    def end(self) -> None:
        """Deletes the key, ends the transactions and overwrites what they have committed."""
        self._write(self._plain, "deleted", None)
        for name, job in self._jobs.items():
            if name == "aborted":
                job.abort_transaction(_SECONDS)
            else:
                job.commit_transaction(_SECONDS)
                self._write(self._plain, name, "new")

    def compact(self, nodes: Sequence[KafkaNode]) -> None:
        """Lets these brokers clean the log as often as Kafka needs to remove the tombstone and the markers."""
        for _ in range(_PASSES):
            offset = self._write(self._plain, "filler", "new")

            def is_cleaned(offset: int = offset) -> bool | Pending:
                late = [node.name for node in nodes if self._cleaned_offset(node) <= offset]
                if late:
                    self._write(self._plain, "filler", "new")  # The cleaner leaves the newest segment alone.
                return Pending(f"{', '.join(late)} did not pass offset {offset}") if late else True

            wait_for(f"the compaction of {self.topic}", is_cleaned, _SECONDS, every=0.5)

    def verify(self) -> None:
        """Ends two more transactions with the opposite outcomes, and reads from the first replica."""
        expected = dict.fromkeys(("filler", "end", *(self._jobs.keys() - {"aborted"})), "new")
        if self._jobs:
            aborted, committed = self._jobs["aborted"], self._jobs["committed"]
            aborted.begin_transaction()
            self._write(aborted, "filler", "new")
            aborted.commit_transaction(_SECONDS)
            committed.begin_transaction()
            self._write(committed, "filler", "aborted")
            committed.abort_transaction(_SECONDS)
        self._write(self._plain, "end", "new")
        lead(self._cluster, self.topic, [0])
        if (found := self._read()) != expected:
            raise RackspanError(
                f"broker {self._replicas[0]} has missed a tombstone or a transaction marker of {self.topic}",
                observed=f"a read_committed consumer finds {found} instead of {expected}",
                do="compare the replicas with kafka-racks.sh verify, and read the logs of the brokers",
            )

    def _write(self, producer: Producer, key: str, value: str | None) -> int:
        results: list[tuple[KafkaError | None, int | None]] = []
        producer.produce(self.topic, value, key, on_delivery=lambda error, sent: results.append((error, sent.offset())))
        producer.flush(_SECONDS)
        error, offset = results[0] if results else (None, None)
        if error or offset is None:
            observed = str(error or f"no response within {_SECONDS} s")
            raise RackspanError(f"cannot write to {self.topic}", observed=observed, do="read the logs of the brokers")
        return offset

    def _cleaned_offset(self, node: KafkaNode) -> int:
        lines = node.host.read(f"{node.data_dir}/cleaner-offset-checkpoint").splitlines()
        return next((int(line.split()[2]) for line in lines if line.startswith(f"{self.topic} 0 ")), 0)

    def _read(self) -> dict[str, str]:
        """The live keys up to `end`. A reader that an open transaction blocks returns what it has in the end."""
        found: dict[str, str] = {}
        with closing(Consumer(self._client | {"group.id": "unused", "enable.auto.commit": False})) as consumer:
            consumer.assign([TopicPartition(self.topic, 0, OFFSET_BEGINNING)])
            while "end" not in found and (message := consumer.poll(_SECONDS / 3)):
                if message.error() is None:
                    found[(message.key() or b"").decode()] = (message.value() or b"").decode()
        return {key: value for key, value in found.items() if value}
