"""A user's own records, plugins and placement, on an existing cluster that compacts topics by default."""

import subprocess
import zlib
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from zipfile import ZipFile

import pytest
from confluent_kafka import Consumer, TopicPartition

from harness.admin.reassignment import places, reassign
from harness.admin.topics import Topics
from harness.benchmark.existing_cluster import ExistingCluster, run_existing
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.load.command import Produce
from harness.load.own_topics import OwnTopics
from harness.load.resident import ResidentClient
from harness.recording.payload import author, value
from harness.run_folder.run_folder import read_events, read_manifest
from harness.tests.benchmark.test_existing_cluster import existing
from harness.tests.conftest import small
from harness.tests.support.notes import Notes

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


def test_a_run_with_a_plugin_records_compression_and_a_moved_leader(cluster: KafkaCluster, tmp_path: Path) -> None:
    source, jar, config = tmp_path / "Plugin.java", tmp_path / "my plugin.jar", tmp_path / "client.properties"
    source.write_text("public class Plugin extends org.apache.kafka.common.metrics.JmxReporter {}")
    subprocess.run(["javac", "-proc:none", "-cp", f"{cluster.distribution.home}/libs/*", source], check=True)
    with ZipFile(jar, "w") as archive:
        archive.write(tmp_path / "Plugin.class", "Plugin.class")
    config.write_text("metric.reporters=Plugin\n")

    class Moving(Notes):
        def step(self, label: str) -> Any:
            if label.startswith("block 2"):
                topic = next(p.topic for p in cluster.view().partitions if p.topic.endswith("-new"))
                reassign(cluster, topic, {0: [3 - places(cluster, topic)[0][0]]})
            return super().step(label)

    load, blocks = (
        {"rate": 50, "size": 2000, "compressibility": 0.5},
        {"rounds": 1, "spare": 0, "seconds": 1, "warmup": 1},
    )
    given = existing({"settings": {"compression.type": "gzip"}}, load=load, topic={"replication": 1}, blocks=blocks)
    run = run_existing(tmp_path, given, ExistingCluster(cluster.bootstrap, config, jars=[jar]), progress=Moving())
    ends = [e["data"] for e in read_events(run) if (e["name"], e["state"]) == ("block", "end")]
    assert {end["producer"]: end["compression_rate"] for end in ends} == {
        "old": 1,
        "new": pytest.approx(0.55, abs=0.06),
    }
    spec = read_manifest(run)["spec"]
    assert spec["keys"] == "uniform" and ["new-0 from broker" in warning for warning in spec["warnings"]] == [True]


def test_a_mode_whose_records_are_all_rejected_fails_after_the_warm_up(cluster: KafkaCluster, tmp_path: Path) -> None:
    given = existing({"settings": {"max.request.size": 100}}, blocks={"warmup": 2})
    with pytest.raises(RackspanError, match="every record of mode new"):
        run_existing(tmp_path, given, ExistingCluster(cluster.bootstrap))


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
