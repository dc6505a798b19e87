"""Transactions, consumer settings, TLS and JVM options of single modes."""

import json
from pathlib import Path
from typing import Any

import pytest

from harness.benchmark.mode_run import for_mode, producers
from harness.benchmark.workload import Workload, checked
from harness.cluster.jvm_options import JvmOptions
from harness.common.errors import RackspanError
from harness.spec.topology import plan
from harness.tests.benchmark.test_kafka_versions import ONE_BROKER
from harness.tests.support.commands import rackspan

EVERY_KEY = {
    "transaction_records": 10,
    "consumer": {"fetch.max.wait.ms": 100},
    "tls": True,
    "jvm_options": ["-XX:+UseParallelGC"],
}


def written(own: dict[str, Any], **more: Any) -> dict[str, Any]:
    modes = [{"name": "own", "role": "candidate", **own}, {"name": "plain", "role": "baseline", "label": "plain"}]
    return ONE_BROKER | {"modes": modes, "consume": True} | more


def with_keys(own: dict[str, Any], **more: Any) -> Workload:
    return checked(written(own, **more), "a test")


def test_the_keys_reach_only_the_clients_and_brokers_of_their_mode() -> None:
    given = with_keys(EVERY_KEY)
    own, plain = given.modes
    assert own.shown.endswith("fetch.max.wait.ms=100 -XX:+UseParallelGC TLS transactions of 10")
    args = " ".join(producers(given, own, "a:1", 0)[0].args())
    assert "--transaction-records 10" in args
    assert args.endswith("isolation.level=read_committed --consumer-property fetch.max.wait.ms=100")
    assert "--consumer-property" not in producers(given, plain, "a:1", 0)[0].args()
    assert for_mode(given.cluster, own).users and for_mode(given.cluster, plain) == given.cluster
    assert own.cluster_key != plain.cluster_key


def test_a_collector_replaces_that_of_the_harness_in_brokers_only() -> None:
    nodes, jvm = plan(with_keys({}).cluster), JvmOptions("quick", of_brokers=("-XX:+UseZGC",))
    broker, controller = (" ".join(jvm.environment(n, "logs").values()) for n in (*nodes.brokers, *nodes.controllers))
    assert "UseZGC" in broker and "UseSerialGC" not in broker
    assert "UseZGC" not in controller and "UseSerialGC" in controller


@pytest.mark.parametrize(
    ("own", "more", "cause"),
    [
        ({"transaction_records": 5, "acks": 1}, {}, "transactions need"),
        ({"transaction_records": 5}, {"load": {"rate": 9, "connections": 2}}, "transactions need"),
        ({"consumer": {"fetch.min.bytes": 9}}, {"consume": False}, "nothing is consumed"),
        ({"consumer": {"group.id": "mine"}}, {}, "sets this itself"),
        ({"jvm_options": ["UseZGC"]}, {}, "starts with '-'"),
    ],
)
def test_a_key_that_cannot_work_is_rejected(own: dict[str, Any], more: dict[str, Any], cause: str) -> None:
    with pytest.raises(RackspanError) as raised:
        with_keys(own, **more)
    assert cause in raised.value.observed


@pytest.mark.cluster
@pytest.mark.variant
def test_committed_records_are_consumed_over_tls(home: Path, tmp_path: Path) -> None:
    limits = {"cpu_busy": 1, "steal": 1, "send_lag_p99_ms": 60_000}
    # The client sends nothing while it commits, which can take a second on a busy machine. It must not fall behind.
    slow = {"load": {"rate": 4}, "blocks": ONE_BROKER["blocks"] | {"seconds": 10, "warmup": 5}}
    (tmp_path / "keys.yaml").write_text(json.dumps(written(EVERY_KEY, limits=limits, **slow)))
    done = rackspan("bench", str(tmp_path / "keys.yaml"), "--out", str(tmp_path / "out"), home=home, seconds=400)
    assert done.returncode == 0, done.stderr
    (run,) = json.loads((tmp_path / "out" / "report.json").read_text())["runs"]
    assert [producer["transaction_records"] for producer in run["producers"]] == [10, 0]
    assert all(row["answered"] for row in run["bench"]["end_to_end"]["success"])
