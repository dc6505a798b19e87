"""Nodes with small heaps reject requests that would expand to gigabytes, and keep serving."""

import socket
import struct

import pytest
from confluent_kafka import KafkaError, KafkaException, Producer
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewPartitions

from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.spec.cluster_spec import parse

_HEAP = {"broker": "128m", "controller": "128m"}
_ELEMENTS = 8_000_000
_SECONDS = 60


def _oversized_requests() -> list[bytes]:
    """Metadata requests of 16 MB: one with empty topic names, and one with empty tagged fields in its header."""
    varint = bytes(_ELEMENTS >> shift & 0x7F | 0x80 for shift in (0, 7, 14)) + bytes([_ELEMENTS >> 21])
    starts = [struct.pack(">hhihi", 3, 1, 1, 0, _ELEMENTS), struct.pack(">hhih", 3, 12, 1, 0) + varint]
    return [start + bytes(2 * _ELEMENTS) for start in starts]


def _produce(bootstrap: str, size: int) -> list[int]:
    """Sends one compressed record, and returns the error codes of its delivery reports."""
    codes: list[int] = []
    producer = Producer({"bootstrap.servers": bootstrap, "compression.type": "zstd", "message.max.bytes": 10**9})
    producer.produce("orders", bytes(size), on_delivery=lambda error, _: codes.append(error.code() if error else 0))
    producer.flush(_SECONDS)
    return codes


@pytest.mark.cluster
@pytest.mark.usefixtures("home")
def test_oversized_requests_do_not_exhaust_a_small_heap() -> None:
    settings = {"max.decompressed.message.bytes": 4_000_000}
    spec = {"name": "limits", "racks": "a:1", "controllers": 1, "metrics": False, "heap": _HEAP, "broker": settings}
    with KafkaCluster.running(parse(spec)) as cluster:
        topics = Topics(cluster.bootstrap)
        topics.create("orders", [[1]], compression_type="gzip")  # another codec makes the broker hold whole records
        host, port = cluster.bootstrap.rsplit(":", 1)
        for request in _oversized_requests():
            with socket.create_connection((host, int(port)), _SECONDS) as connection:
                connection.sendall(struct.pack(">i", len(request)) + request)
                assert connection.recv(1) == b""

        assert _produce(cluster.bootstrap, 150_000_000) == [KafkaError.INVALID_RECORD]

        admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
        with pytest.raises(KafkaException, match="POLICY_VIOLATION"):
            admin.create_partitions([NewPartitions("orders", 100_000)])["orders"].result(_SECONDS)

        assert _produce(cluster.bootstrap, 3_000_000) == [0]
        assert topics.high_watermark("orders") == 1
        # Kafka also closes a connection after an OutOfMemoryError, so only the log shows the difference.
        logs = "".join(log.read_text(errors="replace") for log in cluster.folder.rglob("server.log"))
        assert f"{_ELEMENTS} elements" in logs and "10000 tagged fields" in logs
        assert "OutOfMemoryError" not in logs
