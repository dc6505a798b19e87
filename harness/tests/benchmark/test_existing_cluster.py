"""The benchmark on a cluster of stock Kafka that it did not start."""

import json
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from confluent_kafka.admin import (  # type: ignore[attr-defined]
    AclBinding,
    AclOperation,
    AclPermissionType,
    AdminClient,
    ResourcePatternType,
    ResourceType,
)

from harness.admin.topics import Topics
from harness.benchmark import workload
from harness.benchmark.existing_cluster import TOPIC_PREFIX, ExistingCluster, run_existing
from harness.benchmark.existing_workload import ExistingWorkload
from harness.cli.report import runs_folder
from harness.cluster import security
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.common.wait import wait_for
from harness.load.own_topics import OwnTopics
from harness.run_folder.run_folder import read_events, read_manifest
from harness.tests.conftest import small
from harness.tests.support.commands import begin, rackspan
from harness.tests.support.notes import Notes
from harness.tests.support.own_workload import BRIEF, write_documented_workload

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(600), pytest.mark.usefixtures("brief_jvms")]

# A setting that the benchmark overrides, and time for a TLS handshake on a busy machine.
_MORE = "acks=0\nsocket.connection.setup.timeout.ms=30000\n"


def topics_of(cluster: KafkaCluster) -> set[str]:
    return set(AdminClient({"bootstrap.servers": cluster.bootstrap, "log_level": 0}).list_topics(timeout=60).topics)


def wait_for_topics(cluster: KafkaCluster, names: set[str]) -> None:
    wait_for(f"only the topics {names}", lambda: topics_of(cluster) == names, 60, every=0.5)


def existing(mode: dict[str, Any], **change: object) -> ExistingWorkload:
    modes = [{"name": "old", "role": "baseline"}, {"name": "new", "role": "candidate", "label": "new"} | mode]
    blocks = {"rounds": 1, "spare": 0, "seconds": 1, "settle": 0, "warmup": 0}
    data = {"name": "w", "load": {"rate": 10}, "modes": modes, "blocks": blocks} | change
    found = workload.checked(data, "w.yaml", ExistingWorkload)
    assert isinstance(found, ExistingWorkload)
    return found


def test_two_producer_settings_are_compared_and_other_topics_are_untouched(
    shared: KafkaCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    Topics(shared.bootstrap).create("plain", [[1, 2, 3]])  # the name of a mode
    wait_for("the topic", lambda: "plain" in topics_of(shared), 60)
    before = topics_of(shared)
    monkeypatch.chdir(write_documented_workload(tmp_path).parent)
    arguments = ("linger.yaml", "--bootstrap-server", shared.bootstrap, *BRIEF, "--out", "page")
    done = rackspan("bench", *arguments, home=tmp_path / "home", seconds=500)
    assert done.returncode == 0, done.stderr
    wait_for_topics(shared, before)
    assert Topics(shared.bootstrap).high_watermark("plain") == 0 and not (tmp_path / "home" / "clusters").exists()

    (run,) = json.loads((tmp_path / "page" / "report.json").read_text())["runs"]
    producers = [event["data"] for event in read_events(runs_folder() / run["run_id"]) if event["name"] == "producer"]
    assert {p["producer"]: p["linger_ms"] for p in producers} == {"batched": 20, "plain": 0, "again": 0}
    assert all(p["topic"].startswith(TOPIC_PREFIX) and p["partitions"] == 3 for p in producers)
    assert {row["role"] for row in run["bench"]["outcomes"] if row["outcome"] == "OK"} == {
        "baseline",
        "candidate",
        "control",
    }
    assert [row["factor"] < 1.3 for row in run["bench"]["compression"]] == [True] * 3
    assert [sorted(replicas) for replicas in run["spec"]["replicas"]] == [[1, 2, 3]] * 3
    assert "acks=all linger.ms=20 compression.type=lz4" in (tmp_path / "page" / "report.html").read_text()


@pytest.mark.variant
def test_topics_are_placed_alike_and_an_existing_one_is_not_deleted(shared: KafkaCluster, tmp_path: Path) -> None:
    Topics(shared.bootstrap).create("taken", [[1]])
    wait_for("the topic", lambda: "taken" in topics_of(shared), 60)
    before = topics_of(shared)
    with OwnTopics(shared.bootstrap, None, shared.distribution.home / "libs", tmp_path / "log") as topics:
        assert topics.cluster()["racks"] == {"1": "a", "2": "b", "3": "c"}
        placed = [topics.create(f"own-{number}", 2, 2, {})["replicas"] for number in range(6)]
        assert placed == placed[:1] * 6
        with pytest.raises(RackspanError, match="TopicExistsException"):
            topics.create("taken", 2, 2, {})
    assert not topics.left
    wait_for_topics(shared, before)


@pytest.mark.variant
def test_the_topics_of_a_mode_are_placed_like_those_of_another_and_read_by_groups(
    shared: KafkaCluster, tmp_path: Path
) -> None:
    before = topics_of(shared)
    given = existing({"acks": "1"}, topic={"count": 3}, consumers={"groups": 2})
    spec = read_manifest(run_existing(tmp_path, given, ExistingCluster(shared.bootstrap)))["spec"]
    assert not [warning for warning in spec["warnings"] if "assignment" in warning]
    assert [row["consumed_by_group"] for row in spec["consumed"]] == [[row["acked"]] * 2 for row in spec["consumed"]]
    assert [row["acked"] > 0 for row in spec["consumed"]] == [True, True]
    wait_for_topics(shared, before | {"__consumer_offsets"})


@pytest.fixture(scope="class")
def secured(tmp_path_factory: pytest.TempPathFactory) -> Iterator[KafkaCluster]:
    """One broker with SASL_SSL. The user `bench` has the documented ACLs, and `keeper` may not delete."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("RACKSPAN_HOME", str(tmp_path_factory.mktemp("home")))
        with KafkaCluster.running(small("secured", users=["bench", "keeper"], metrics=False)) as cluster:
            allowed = {"bench": ("CREATE", "WRITE", "READ", "DELETE"), "keeper": ("CREATE", "WRITE")}
            topics = ResourceType.TOPIC, TOPIC_PREFIX, ResourcePatternType.PREFIXED
            acls = [
                AclBinding(*topics, f"User:{user}", "*", AclOperation[operation], AclPermissionType.ALLOW)
                for user, operations in allowed.items()
                for operation in operations
            ]
            admin = AdminClient({"bootstrap.servers": cluster.bootstrap, "log_level": 0})
            for future in admin.create_acls(acls).values():
                future.result(60)
            yield cluster


def command_lines() -> bytes:
    found = b""
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            found += file.read_bytes()
    return found


@pytest.mark.variant
class TestWithTlsAndSasl:
    @pytest.fixture(autouse=True)
    def in_the_users_folder(self, secured: KafkaCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        """The workload, the command config and its trust store are all named by relative paths."""
        monkeypatch.chdir(tmp_path)
        monkeypatch.setenv("PYTHONPATH", str(project_root()))
        write_documented_workload(tmp_path, "consume: true\ncontrol: false\n")
        trust = security.trust_file(secured.folder)
        shutil.copy(trust, "trust.pem")
        text = security.client_file(secured.folder, "bench").read_text()
        Path("client.properties").write_text(text.replace(str(trust), "trust.pem") + _MORE, encoding="utf-8-sig")

    def start(self, cluster: KafkaCluster, *options: str) -> subprocess.Popen[str]:
        access = ("--bootstrap-server", cluster.plan.secure_bootstrap, "--command-config", "client.properties")
        return begin("bench", "linger.yaml", *access, "--out", "page", *options, home=Path("home").absolute())

    def read_until(self, process: subprocess.Popen[str], text: str) -> str:
        assert process.stderr is not None
        read = ""
        while text not in read:
            line = process.stderr.readline()
            assert line, read
            read += line
        return read

    def test_the_password_is_in_no_file_output_or_argument(self, secured: KafkaCluster) -> None:
        password = security.password(secured.folder, "bench")
        with self.start(secured, *BRIEF) as process:
            early = self.read_until(process, "clients started")
            arguments = command_lines()
            out, err = process.communicate(timeout=500)
        assert process.returncode == 0, early + err
        assert "the benchmark overrides acks of client.properties" in early
        assert b"--command-config\0client.properties" in arguments and password.encode() not in arguments
        (run,) = json.loads(Path("page/report.json").read_text())["runs"]
        assert {p["acks"] for p in run["producers"]} == {"-1"}
        assert [row["answered"] > 0 for row in run["bench"]["end_to_end"]["success"]] == [True, True]
        files = [
            f for folder in (runs_folder() / run["run_id"], Path("page")) for f in folder.rglob("*") if f.is_file()
        ]
        assert [f for f in files if password.encode() in f.read_bytes()] == [] and password not in early + out + err
        wait_for_topics(secured, set())

    @pytest.mark.parametrize(("number", "code"), [(signal.SIGINT, 130), (signal.SIGKILL, -9)])
    def test_the_topics_are_deleted_after_a_signal(self, secured: KafkaCluster, number: int, code: int) -> None:
        with self.start(secured, "--warmup", "1", "--block", "200") as process:
            try:
                self.read_until(process, "warmed up")
                assert len(topics_of(secured)) == 2
            finally:
                process.send_signal(number)
            process.communicate(timeout=120)
        assert process.returncode == code
        wait_for_topics(secured, set())

    @pytest.mark.parametrize(
        ("mode", "change", "error"),
        [
            ({"topic": {"min.insync.racks": 2}}, {}, "Unknown topic config name: min.insync.racks"),
            ({"settings": {"compression.type": "rar"}}, {}, "Invalid value rar"),
            ({"acks": -2}, {}, "does not have the feature rackspan.version"),
            ({"topic": {"min.insync.replicas": 2}}, {}, "its topic has 1 replica"),
            ({}, {"topic": {"replication": 3}}, "the cluster has 1 broker"),
        ],
    )
    def test_a_failure_leaves_no_topic(
        self, secured: KafkaCluster, mode: dict[str, Any], change: dict[str, Any], error: str
    ) -> None:
        target = ExistingCluster(secured.plan.secure_bootstrap, Path("client.properties"))
        with pytest.raises(RackspanError, match=error):
            run_existing(Path("runs"), existing(mode, **change), target)
        wait_for_topics(secured, set())

    @pytest.mark.parametrize(
        ("line", "error"),
        [
            ('sasl.jaas.config=MODULE required username="bench" password="hunter2";', "Authentication failed"),
            ('sasl.jaas.config=MODULE required username="bench" password=my hunter2;', "has a syntax error"),
            ("compression.type=lz4\\\nssl.key.password=hunter2", "Invalid value for compression.type"),
            ("ssl.truststore.location=absent.pem\\\nssl.key.password=hunter2", "absent.pem"),
        ],
    )
    def test_an_error_in_the_command_config_shows_no_secret(self, secured: KafkaCluster, line: str, error: str) -> None:
        file = Path("client.properties")
        module = "org.apache.kafka.common.security.plain.PlainLoginModule"
        file.write_text(f"{file.read_text()}{line.replace('MODULE', module)}\n")
        with pytest.raises(RackspanError, match=error) as raised:
            run_existing(Path("runs"), existing({}), ExistingCluster(secured.plan.secure_bootstrap, file))
        assert "hunter2" not in str(raised.value) and not Path("runs").exists()

    def test_topics_that_cannot_be_deleted_are_named_and_the_run_is_kept(self, secured: KafkaCluster) -> None:
        target = ExistingCluster(secured.plan.secure_bootstrap, security.client_file(secured.folder, "keeper"))
        progress = Notes()
        run = run_existing(
            Path("runs"), existing({"background": {"rate": 5, "own_topic": True}}), target, progress=progress
        )
        left = topics_of(secured)
        for name in left:
            Topics(secured.bootstrap).delete(name)
        assert len(left) == 3 and set(target.left) == left
        assert {e["data"]["topic"] for e in read_events(run) if e["name"] == "producer"} == left
        assert all(any(name in note and "Authorization" in note for note in progress.notes) for name in left)
        assert read_manifest(run)["state"] == "finished"
        wait_for_topics(secured, set())
