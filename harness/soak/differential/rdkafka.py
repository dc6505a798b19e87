"""A librdkafka producer and consumer that run in threads and keep rows for the run folder."""

import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from typing import Any, Self

import pyarrow as pa
from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition

from harness.common.wait import Pending, wait_for
from harness.recording import payload
from harness.run_folder.run_folder import RunFolder, arrow_schema

Row = dict[str, Any]
DRAIN_SECONDS = 120.0
ANY_PARTITION = -1  # leaves the choice to the client
_POLL_SECONDS = 0.1


class Background(ABC):
    """Works in a thread during a `with` block, and raises that thread's error at the end."""

    def __enter__(self) -> Self:
        self._ended = threading.Event()
        self._pool = ThreadPoolExecutor(1)
        self._result = self._pool.submit(self._work)
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._pool.shutdown()
        self._result.result()

    @abstractmethod
    def _work(self) -> None:
        """Returns soon after `_ended` is set."""


@dataclass
class Writer(Background):
    """Offers `rate` records per second, with at most `window` of them unanswered.

    With `keys`, records have that many different keys. With `lifetime`, a new client takes over after that many.
    """

    name: str
    topic: str
    settings: Mapping[str, Any]
    rate: float
    size: int = 100
    window: int = 50_000
    partition: int = 0
    keys: int = 0
    lifetime: int = 0

    def __post_init__(self) -> None:
        self.rows: list[Row] = []
        self.answered = 0
        self._sending = True
        self._epoch_ns = time.time_ns() - time.monotonic_ns()

    def pause(self) -> None:
        """Sends no further records."""
        self._sending = False

    def finish(self) -> None:
        """Waits until every record has its response. Raises WaitTimeout."""
        self.pause()
        wait_for(
            f"the responses to producer {self.name}",
            lambda: self._result.done() or Pending(f"{self.answered} of {len(self.rows)}"),
            DRAIN_SECONDS,
        )

    def file(self, run: RunFolder) -> None:
        acks, idempotence = self.settings.get("acks", "all"), bool(self.settings.get("enable.idempotence"))
        run.event("note", "producer", "point", {"producer": self.name, "acks": acks, "idempotence": idempotence})
        run.add_acks(pa.Table.from_pylist(self.rows, arrow_schema("acks")), self.name)

    def _work(self) -> None:
        while self._sending and not self._ended.is_set():
            producer = Producer({"client.id": self.name, **self.settings})
            self._send_all(producer)
            while producer.flush(_POLL_SECONDS):
                if self._ended.is_set():
                    producer.purge()

    def _send_all(self, producer: Producer) -> None:
        due, first = time.monotonic(), len(self.rows)
        while self._sending and not self._ended.is_set() and not 0 < self.lifetime <= len(self.rows) - first:
            now = time.monotonic()
            if len(self.rows) - self.answered >= self.window:
                producer.poll(_POLL_SECONDS)
                due = max(due, time.monotonic())
            elif now < due:
                producer.poll(min(_POLL_SECONDS, max(0.004, due - now)))
            else:
                self._send(producer)
                due += 1 / self.rate

    def _send(self, producer: Producer) -> None:
        seq, mono_ns = len(self.rows), time.monotonic_ns()
        now_ns, partition = mono_ns + self._epoch_ns, self.partition
        row: Row = {"producer": self.name, "seq": seq, "topic": self.topic, "partition": partition, "offset": -1}
        row.update(due_ns=now_ns, sent_ns=now_ns, due_mono_ns=mono_ns, done_ns=0, result="", cause="")
        self.rows.append(row)
        value = payload.value(self.name, seq, now_ns, self.size)
        key = str(seq % self.keys).encode() if self.keys else None
        producer.produce(self.topic, value, key, partition, on_delivery=partial(self._answer, row))

    def _answer(self, row: Row, error: KafkaError | None, record: Message) -> None:
        offset = None if error else record.offset()
        if offset is not None:
            row.update(partition=record.partition(), offset=offset)
        row.update(done_ns=time.monotonic_ns() + self._epoch_ns, result=error.name() if error else "OK")
        self.answered += 1


@dataclass
class Reader(Background):
    """Reads a topic from its beginning, starting after `delay` seconds."""

    topic: str
    settings: Mapping[str, Any]
    partitions: int = 1
    delay: float = 0

    def __post_init__(self) -> None:
        self.rows: list[Row] = []
        self._reached: dict[int, int] = {}
        self._error = ""

    def wait_read(self, offsets: Mapping[int, int]) -> None:
        """Waits until the record at the given offset of each partition has arrived. Raises WaitTimeout."""

        def arrived() -> bool | Pending:
            late = [partition for partition, offset in offsets.items() if self._reached.get(partition, -1) < offset]
            return not late or self._result.done() or Pending(f"partitions {late[:10]} are behind {self._error}")

        wait_for(f"the consumer of {self.topic} to reach the end", arrived, DRAIN_SECONDS)

    def file(self, run: RunFolder) -> None:
        """A record that was read proves a high watermark behind it."""
        run.add_polls(pa.Table.from_pylist(self.rows, arrow_schema("polls")), self.topic)
        last = {row["partition"]: row for row in self.rows}.values()
        marks = [
            row | {"observer": self.topic, "t_ns": row["read_ns"], "high_watermark": row["offset"] + 1} for row in last
        ]
        run.add_watermarks(pa.Table.from_pylist(marks, arrow_schema("watermarks")), self.topic)

    def _work(self) -> None:
        self._ended.wait(self.delay)
        alone = {"group.id": "unused", "enable.auto.commit": False, "auto.offset.reset": "error"}
        with closing(Consumer({**alone, "isolation.level": "read_uncommitted", **self.settings})) as consumer:
            consumer.assign([TopicPartition(self.topic, partition, 0) for partition in range(self.partitions)])
            while not self._ended.is_set():
                for record in consumer.consume(1, _POLL_SECONDS) + consumer.consume(1000, 0):
                    self._receive(record)

    def _receive(self, record: Message) -> None:
        if record.error():
            self._error = str(record.error())
            return
        producer, seq = payload.author(record.value())
        epoch = record.leader_epoch()
        row: Row = {"consumer": self.topic, "number": len(self.rows), "topic": self.topic, "read_ns": time.time_ns()}
        row.update(partition=record.partition(), offset=record.offset(), producer=producer, seq=seq)
        self.rows.append(row | {"leader_epoch": -1 if epoch is None else epoch})
        self._reached[row["partition"]] = row["offset"]
