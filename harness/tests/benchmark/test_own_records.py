"""A user's own records and placement, on an existing cluster that compacts topics by default."""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from confluent_kafka import Consumer, TopicPartition

from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.load.command import Produce
from harness.load.own_topics import OwnTopics
from harness.load.resident import ResidentClient
from harness.recording.payload import author, value
from harness.tests.conftest import small

pytestmark = [pytest.mark.cluster, pytest.mark.variant, pytest.mark.timeout(600), pytest.mark.usefixtures("brief_jvms")]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[KafkaCluster]:
    spec = small("own", "a:2", metrics=False, profile="kafka-defaults", broker={"log.cleanup.policy": "compact"})
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("RACKSPAN_HOME", str(tmp_path_factory.mktemp("home")))
        with KafkaCluster.running(spec) as running:
            yield running


def test_values_and_keys_are_as_requested(cluster: KafkaCluster, resident: ResidentClient, tmp_path: Path) -> None:
    def written(topic: str, **options: Any) -> tuple[Counter[object], list[bytes]]:
        Topics(cluster.bootstrap).create(topic, [[1]], cleanup_policy="delete")
        produce = Produce("p", cluster.bootstrap, topic, tmp_path / topic, 1000, 1, close_seconds=120, **options)
        with resident.run(produce.args(), tmp_path / f"{topic}.log") as client:
            assert client.finish(200)["acked"] == 1000
        consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "g", "enable.auto.commit": False})
        consumer.assign([TopicPartition(topic, 0, 0)])
        records = consumer.consume(1000, 120)
        consumer.close()
        assert [author(record.value()) for record in records] == [("p", seq) for seq in range(1000)]
        return Counter(r.key() for r in records), [(r.value() or b"")[len(value("p", 0, 0, 0)) :] for r in records]

    def factor(values: list[bytes]) -> float:
        return len(b"".join(values)) / len(zlib.compress(b"".join(values)))

    keys, values = written("random", compressibility=0)
    assert set(keys) == {None} and factor(values) < 1.01
    keys, values = written("zeros", size=1000, compressibility=0.75, keys="uniform", key_count=50)
    assert len(keys) == 50 and max(keys.values()) < 50 and 3.5 < factor(values) < 4.1
    (tmp_path / "lines.txt").write_bytes(b"\none\r\n\n\xff two")
    keys, values = written("lines", payload_file=tmp_path / "lines.txt", keys="skewed", key_count=50)
    assert len(keys) <= 50 and max(keys.values()) > 120 and values == [b"one", b"\xff two"] * 500


def test_the_cluster_places_a_topic_whose_assignment_it_rejects(cluster: KafkaCluster, tmp_path: Path) -> None:
    with OwnTopics(cluster.bootstrap, None, cluster.distribution.home / "libs", tmp_path / "log") as topics:
        topics.cluster()
        [[first]] = topics.create("first", 1, 1, {})["replicas"]
        cluster.stop(f"a{first}")  # the controller rejects an assignment to fenced brokers
        try:
            assert topics.create("second", 1, 1, {})["replicas"] == [[3 - first]]
        finally:
            cluster.start(f"a{first}")
    assert not topics.left
