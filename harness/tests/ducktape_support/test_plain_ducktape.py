"""The `ducktape` command itself, with a cluster file in the form that Kafka's ducker-ak writes."""

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ducktape.cluster.finite_subcluster import FiniteSubcluster
from ducktape.cluster.json import JsonCluster
from ducktape.cluster.localhost import LocalhostCluster

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.ducktape_support import machines
from harness.ducktape_support.rack_cluster import RackCluster, has_slots
from harness.spec import inventory
from harness.spec.cluster_spec import parse
from harness.tests import ssh_machines

OWN_TEST = """
from ducktape.mark.resource import cluster
from ducktape.services.service import Service

from system_tests.lib import expect
from system_tests.lib.base import PATIENT, RackTest


class Own(RackTest):
    @cluster(num_nodes=3)
    def test_brokers_run_on_the_machines(self):
        with self.racks(self.spec("east:1,west:1", settings=PATIENT)) as kafka:
            self.topics(kafka).create("orders", [[1, 2]], min_insync_replicas=1, min_insync_racks=2)
            expect.all_acknowledged(self.produce(kafka, "java", "orders", 20), 20)
            expect.all_acknowledged(self.stock_python(kafka, "confluent-kafka", "c", "orders", records=5).finish(), 5)
            other = Service(self.test_context, num_nodes=1).nodes[0].account
            other.ssh("true")
            return [*(broker.address for broker in kafka.plan.brokers), other.externally_routable_ip]
"""


def cluster_file(addresses: list[str], **ssh: Any) -> dict[str, Any]:
    common = {"identityfile": "id_rsa", "password": "", "port": 22, "user": "root"} | ssh
    nodes = [{"externally_routable_ip": a, "ssh_config": common | {"host": a, "hostname": a}} for a in addresses]
    return {"_comment": ["A licence"], "nodes": nodes}


def of_a_test(cluster: Any) -> Any:
    """The part of a cluster that ducktape gives to a test without @cluster."""
    return FiniteSubcluster(cluster.alloc(cluster.all()))


@pytest.fixture(scope="module")
def hosts(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[dict[str, Any]]]:
    if skip_reason := ssh_machines.skip_reason():
        pytest.skip(f"there are no machines to enter: {skip_reason}")
    with ssh_machines.machines(tmp_path_factory.mktemp("machines") / "machines", {"a": 2, "b": 1}) as file:
        yield inventory.load(file)


@pytest.mark.parametrize("kind", [JsonCluster, RackCluster])
def test_a_rack_takes_nodes_of_its_type_first_and_leaves_the_rest_free(kind: Any, tmp_path: Path) -> None:
    data = cluster_file(["w1", "w2", "w3", "w4"])
    for node, node_type in zip(data["nodes"], ["b", "large", None, "a"], strict=True):
        node["node_type"] = node_type
    (tmp_path / "cluster.json").write_text(json.dumps(data))
    cluster = of_a_test(kind(cluster_file=str(tmp_path / "cluster.json")))
    assert not has_slots(cluster, ["a"])
    spec = parse({"racks": "a:2,b:1", "controllers": 1})
    racks = {node.account.hostname: rack for node, rack in machines.reserve(cluster, spec)}
    assert (racks.pop("w1"), racks.pop("w4"), list(racks.values())) == ("b", "a", ["a"])
    assert (len(cluster.available()), cluster.max_used()) == (1, 3)
    with pytest.raises(RackspanError, match="rack a needs 2 hosts, and 1 are left for it; 1 of the test's 4 nodes"):
        machines.reserve(cluster, spec)
    assert len(cluster.available()) == 1


def test_slots_and_localhost_nodes_are_not_machines() -> None:
    for cluster in (RackCluster(), LocalhostCluster(num_nodes=3)):
        assert machines.reserve(of_a_test(cluster), parse({"racks": "a:1"})) == []


def test_a_machine_that_cannot_be_used_is_named(hosts: list[dict[str, Any]]) -> None:
    address, key = hosts[0]["address"], hosts[0]["key"]

    def use(addresses: list[str], **ssh: Any) -> list[inventory.Machine]:
        cluster = of_a_test(JsonCluster(cluster_file(addresses, **ssh)))
        return machines.hosts(machines.reserve(cluster, parse({"racks": {"a": len(addresses)}, "controllers": 1})))

    assert [host.host_key for host in use([address], identityfile=key)] == [hosts[0]["host_key"]]
    with pytest.raises(RackspanError, match=f"cannot connect to {address} on port 9"):
        use([address], identityfile=key, port=9)
    with pytest.raises(RackspanError, match=f"cannot log in to {address} with a password"):
        use([address], identityfile=None, password="secret")
    with pytest.raises(RackspanError, match=f"{address} is listed twice"):
        use([address, address], identityfile=key)


@pytest.mark.cluster
@pytest.mark.variant
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("test", ["own_test.py", str(project_root() / "system_tests/rack_outage/thresholds_test.py")])
def test_ducktape_runs_a_test_on_the_machines(
    test: str, hosts: list[dict[str, Any]], home: Path, tmp_path: Path
) -> None:
    addresses = [host["address"] for host in hosts]
    shutil.copy(hosts[0]["key"], tmp_path / "my key")
    (tmp_path / "cluster.json").write_text(json.dumps(cluster_file(addresses, identityfile="my key")))
    (tmp_path / "own_test.py").write_text(OWN_TEST)
    env = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    if test == "own_test.py":
        env["PYTHONPATH"] = str(project_root())
    command = [str(Path(sys.executable).with_name("ducktape")), "--cluster-file", "cluster.json", test]
    done = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-3000:]
    (result,) = json.loads((tmp_path / "results/latest/report.json").read_text())["results"]
    assert result["test_status"] == "PASS"
    assert list(Path(result["results_dir"]).glob("KafkaRacks-*/*/logs/server.log"))
    assert not list((home / "clusters").iterdir())
    if test == "own_test.py":
        assert len(set(result["data"]) & set(addresses)) == 3
