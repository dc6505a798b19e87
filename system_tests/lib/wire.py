"""Bytes on the wire: a topic's metadata with the fields that libraries omit, and produce requests with any."""

import socket
import ssl
import struct
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from kafka.record.default_records import DefaultRecordBatchBuilder

from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.security import password, trust_file
from harness.common.wait import Pending, wait_for
from harness.spec.topology import SECURE_PORT

MIN_REPLICAS_TAG, MIN_RACKS_TAG = 10000, 10001
_PRODUCE, _METADATA, _SASL_HANDSHAKE, _WRITE_TXN_MARKERS, _SASL_AUTHENTICATE = 0, 3, 17, 27, 36
_FETCH, _INIT_PRODUCER_ID = 1, 22
_CORRELATION = 7
_SECONDS = 30
_NOWHERE = b"nowhere"


@dataclass(frozen=True)
class TopicMetadata:
    """Error code of a topic, and its tagged fields: numbers by tag."""

    error: int
    fields: dict[int, int]


def topic_metadata(cluster: KafkaCluster, user: str, topic: str) -> TopicMetadata:
    """The metadata of a topic as a user receives it. Raises OSError, struct.error for malformed answers."""
    with _logged_in(cluster, user, cluster.plan.secure_bootstrap.split(",")[0]) as s:
        wanted = uuid.UUID(int=0).bytes + _compact(topic.encode()) + b"\0"
        return _topic(_ask(s, _METADATA, 12, b"\2" + wanted + b"\0\0\0", flexible=True))


def fetch_with_fields(cluster: KafkaCluster, user: str, broker: str, fields: dict[int, bytes]) -> tuple[int, bytes]:
    """Sends a user's fetch without partitions, with these tagged fields. Returns the error code and the response."""
    tags = varint(len(fields)) + b"".join(varint(tag) + varint(len(v)) + v for tag, v in sorted(fields.items()))
    body = struct.pack(">iiibii", 0, 1, 1 << 20, 0, 0, -1) + b"\1\1\1" + tags  # no session, topics or rack
    with _logged_in(cluster, user, f"{cluster.plan.node(broker).address}:{SECURE_PORT}") as s:
        answer = _ask(s, _FETCH, 17, body, flexible=True)
    return struct.unpack_from(">ih", answer)[1], answer


@contextmanager
def _logged_in(cluster: KafkaCluster, user: str, endpoint: str) -> Iterator[socket.socket]:
    context = ssl.create_default_context(cafile=str(trust_file(cluster.folder)))
    address, _, port = endpoint.partition(":")
    with (
        socket.create_connection((address, int(port)), _SECONDS) as plain,
        context.wrap_socket(plain, server_hostname=address) as s,
    ):
        _ask(s, _SASL_HANDSHAKE, 1, _text("PLAIN"))
        word = f"\0{user}\0{password(cluster.folder, user)}".encode()
        answer = _ask(s, _SASL_AUTHENTICATE, 0, struct.pack(">i", len(word)) + word)
        assert answer[:2] == b"\0\0", f"{user} may not enter: {answer!r}"
        yield s


def produce_nowhere(bootstrap: str, version: int, tags: bytes) -> int | None:
    """Error code that a produce request to a topic that is not there gets, `tags` being its section of tagged fields;
    None if the broker hangs up. Raises TimeoutError if it does neither.
    """
    address, _, port = bootstrap.split(",")[0].partition(":")
    topic = b"\2" + _compact(_NOWHERE) + b"\2" + struct.pack(">i", 0) + b"\0" + b"\0\0"
    body = b"\0" + struct.pack(">hi", -1, 1000) + topic + tags
    with socket.create_connection((address, int(port)), _SECONDS) as s:
        try:
            r = _Reader(_ask(s, _PRODUCE, version, body, flexible=True))
        except ConnectionError:
            return None
    assert (r.varint(), r.text(), r.varint(), r.number("i")) == (2, _NOWHERE, 2, 0), "another partition"
    return r.number("h")


def new_producer_id(endpoint: str) -> int:
    """The id that this broker gives to an idempotent producer, once it has a block of ids. Raises WaitTimeout."""
    address, _, port = endpoint.partition(":")

    def ask() -> tuple[int] | Pending:
        with socket.create_connection((address, int(port)), _SECONDS) as s:
            answer = _ask(s, _INIT_PRODUCER_ID, 1, struct.pack(">hi", -1, 0))
        _throttle, error, producer_id, _epoch = struct.unpack(">ihqh", answer)
        return Pending(f"error {error}") if error else (producer_id,)  # a tuple, because 0 is an id

    return wait_for(f"a producer id from {endpoint}", ask, _SECONDS)[0]


def produce_sequence(
    endpoint: str, topic: str, producer_id: int, sequence: int, transactional_id: str = "", timestamp: int | None = None
) -> tuple[int, int]:
    """Sends one record of an idempotent producer to partition 0 with acks=all. Returns the error code and offset.

    With a transactional id, the record opens a transaction of which no coordinator is told.
    """
    batch = DefaultRecordBatchBuilder(
        magic=2,
        compression_type=0,
        is_transactional=bool(transactional_id),
        producer_id=producer_id,
        producer_epoch=0,
        base_sequence=sequence,
        batch_size=1024,
    )
    batch.append(offset=0, timestamp=timestamp, key=None, value=str(sequence).encode(), headers=[])
    partition = struct.pack(">i", 0) + _compact(bytes(batch.build())) + b"\0"
    topics = b"\2" + _compact(topic.encode()) + b"\2" + partition + b"\0"
    owner = _compact(transactional_id.encode()) if transactional_id else b"\0"
    body = owner + struct.pack(">hi", -1, _SECONDS * 1000) + topics + b"\0"
    address, _, port = endpoint.partition(":")
    with socket.create_connection((address, int(port)), _SECONDS) as s:
        r = _Reader(_ask(s, _PRODUCE, 9, body, flexible=True))
    assert (r.varint(), r.text(), r.varint(), r.number("i")) == (2, topic.encode(), 2, 0), "another partition"
    return r.number("h"), r.number("q")


def abort_markers(endpoint: str, topics: list[str]) -> dict[str, int]:
    """Sends one request with a producer's abort marker for partition 0 of each topic. Returns the error codes.

    Raises TimeoutError without a response.
    """
    body = varint(len(topics) + 1)
    for producer_id, topic in enumerate(topics):
        partitions = b"\2" + _compact(topic.encode()) + b"\2" + struct.pack(">i", 0) + b"\0"
        body += struct.pack(">qh?", producer_id, 0, False) + partitions + struct.pack(">i", 0) + b"\0"
    address, _, port = endpoint.partition(":")
    with socket.create_connection((address, int(port)), _SECONDS) as s:
        r = _Reader(_ask(s, _WRITE_TXN_MARKERS, 1, body + b"\0", flexible=True))
    errors = {}
    for _marker in range(r.varint() - 1):
        r.number("q"), r.varint()  # producer id, number of topics
        name = r.text().decode()
        r.varint(), r.number("i")  # number of partitions, index
        errors[name] = r.number("h")
        r.fields(), r.fields(), r.fields()
    return errors


def _ask(s: socket.socket, key: int, version: int, body: bytes, *, flexible: bool = False) -> bytes:
    header = struct.pack(">hhih", key, version, _CORRELATION, -1) + (b"\0" if flexible else b"")
    s.sendall(struct.pack(">i", len(header + body)) + header + body)
    answer = _exactly(s, struct.unpack(">i", _exactly(s, 4))[0])
    assert answer[:4] == struct.pack(">i", _CORRELATION), "the answer to another request"
    return answer[5 if flexible else 4 :]


def _exactly(s: socket.socket, size: int) -> bytes:
    found = b""
    while len(found) < size:
        more = s.recv(size - len(found))
        if not more:
            raise ConnectionError(f"closed after {len(found)} of {size} bytes")
        found += more
    return found


class _Reader:
    def __init__(self, data: bytes) -> None:
        self._data = data

    def take(self, size: int) -> bytes:
        found, self._data = self._data[:size], self._data[size:]
        return found

    def number(self, form: str) -> int:
        found: int = struct.unpack(f">{form}", self.take(struct.calcsize(f">{form}")))[0]
        return found

    def varint(self) -> int:
        value = shift = 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 0x7F) << shift
            if byte < 0x80:
                return value
            shift += 7

    def text(self) -> bytes:
        return self.take(max(0, self.varint() - 1))

    def ints(self) -> bytes:
        return self.take(4 * max(0, self.varint() - 1))

    def fields(self) -> dict[int, bytes]:
        return {self.varint(): self.take(self.varint()) for _ in range(self.varint())}


def _topic(data: bytes) -> TopicMetadata:
    """The only topic of a metadata response, version 12."""
    r = _Reader(data)
    r.number("i")
    for _ in range(r.varint() - 1):  # brokers: id, host, port, rack
        r.number("i"), r.text(), r.number("i"), r.text(), r.fields()
    r.text(), r.number("i")  # cluster and controller
    assert r.varint() == 2, "the request names one topic"
    error = r.number("h")
    r.text(), r.take(16), r.take(1)  # name, id, internal
    for _ in range(r.varint() - 1):  # error, number, leader, epoch, replicas, in sync, offline
        r.take(2 + 4 + 4 + 4), r.ints(), r.ints(), r.ints(), r.fields()
    r.number("i")  # operations
    return TopicMetadata(error, {tag: int.from_bytes(value, "big") for tag, value in r.fields().items()})


def _text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


def _compact(value: bytes) -> bytes:
    return varint(len(value) + 1) + value


def varint(number: int) -> bytes:
    """A number as 32 bits without sign, seven a byte, the lowest first."""
    number &= 0xFFFFFFFF
    found = bytearray()
    while number > 0x7F:
        found.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*found, number])
