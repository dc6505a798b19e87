"""Replicas are read from the disks of real brokers, each as it is."""

from pathlib import Path

import pyarrow.parquet as pq
import pytest
from confluent_kafka import Producer

from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.recording import payload
from harness.recording.replica_logs import read_replicas
from harness.run_folder.run_folder import RunFolder

RECORDS = 5


@pytest.mark.cluster
def test_a_replica_that_differs_in_one_byte_is_filed_with_it(shared: KafkaCluster, tmp_path: Path) -> None:
    Topics(shared.bootstrap).create("one-byte", [[1, 2, 3]])
    shared.wait_in_sync()
    producer = Producer({"bootstrap.servers": shared.bootstrap, "acks": "all"})
    for seq in range(RECORDS):
        producer.produce("one-byte", payload.value("p", seq, 1))
    assert producer.flush(60) == 0
    names = {node.id: node.name for node in shared.plan.brokers}
    with RunFolder.create(tmp_path, "replicas") as run:
        assert read_replicas(shared, run, "one-byte", {0: [1, 2, 3]})
    (segment,) = Path(shared.node(names[2]).data_dir, "one-byte-0").glob("*.log")
    with segment.open("r+b") as file:
        file.seek(-2, 2)  # the last byte of the last value; the number of headers follows
        file.write(b"\1")
    with RunFolder.create(tmp_path, "changed") as changed:
        assert read_replicas(shared, changed, "one-byte", {0: [1, 2, 3]})

    before, after = (pq.read_table(one.path / "replicas").sort_by("broker").to_pylist() for one in (run, changed))
    places = [(row["broker"], row["node"], row["offset"]) for row in before]
    assert places == [(broker, names[broker], offset) for broker in (1, 2, 3) for offset in range(RECORDS)]
    other = [(old["broker"], old["offset"]) for old, new in zip(before, after, strict=True) if old != new]
    assert other == [(2, RECORDS - 1)]
