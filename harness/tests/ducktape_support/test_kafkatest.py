"""Kafka's own tests: what is skipped, what runs in parallel, what a failure means, and the options."""

import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest

from harness.backends.network.netns_support import attempt
from harness.common.errors import Exit, RackspanError
from harness.common.progress import Progress
from harness.ducktape_support.kafkatest import run, services
from harness.ducktape_support.kafkatest.settings import TOPICS_FILE, Settings, has_kafkatest
from harness.ducktape_support.options import Options
from harness.test_runner import test_counts
from harness.test_runner.named_tests import Request
from harness.tests.support import like_kafkatest

TESTS = """
def is_stock(node):
    return not node.exists("/opt/kafka-dev/bin/kafka-racks.sh")


class Verdicts(Test):
    @cluster(num_nodes=1)
    def test_broken(self):
        (node,) = accounts(self, 1)
        node.create_file("/mnt/plain/server.log", "<the cause>")
        assert is_stock(node)

    @cluster(num_nodes=1)
    def test_never(self):
        assert False

    @cluster(num_nodes=1)
    def test_flaky(self):
        was_run = Path("ran").exists()
        Path("ran").touch()
        assert was_run

    @cluster(num_nodes=1)
    def test_mounts(self):
        KiboshService()

    @cluster(num_nodes=1)
    @matrix(broker_version=["3.9.9"])
    def test_older(self, broker_version):
        accounts(self, 1)[0].ssh(f"test -f /opt/kafka-{broker_version}/libs/kafka_2.13-3.9.9.jar")

    @cluster(num_nodes=1)
    @matrix(me=[0, 1])
    def test_together(self, me):
        Path(f"here-{me}").touch()
        wait_until(Path(f"here-{1 - me}").exists, 120)
"""


def old_kafka(folder: Path) -> Path:
    for part in ("bin", "libs"):
        (folder / part).mkdir(parents=True)
    (folder / "libs" / "kafka_2.13-3.9.9.jar").touch()
    return folder


@pytest.mark.variant
@pytest.mark.skipif(bool(attempt().skip_reason) or not shutil.which("ps"), reason="no namespaces, or no ps")
def test_failures_are_repeated_on_the_build_and_its_base(tmp_path, monkeypatch, home):
    file = like_kafkatest.write(tmp_path / "kafka", TESTS)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONDONTWRITEBYTECODE", "")
    globals_ = Settings(old_kafka=[old_kafka(tmp_path / "old")], parallel=7).as_globals()
    results = tmp_path / "results"
    assert run.run([str(file)], results, globals_, Options(), Progress()) is Exit.FAILED
    summary = (results / run.SUMMARY).read_text()
    assert "1 broken by the build, 1 fails on the base too, 1 flaky, 1 skipped, 3 passed" in summary, summary
    cases = {case.name: case for case in test_counts.cases(results / run.FIRST_RUN)}
    assert len(cases) == 7 and cases["test_broken"].message.startswith("broken by the build: ")
    assert cases["test_mounts"].state == "skipped" and "Kibosh" in cases["test_mounts"].message
    assert "&lt;the cause&gt;" in (results / run.PAGE).read_text()
    assert sorted(path.name for path in file.parent.iterdir()) == ["__init__.py", "own_test.py"]


@pytest.mark.parametrize(
    ("topic", "allowed"),
    [
        ({}, False),
        ({"replication-factor": 2}, False),
        ({"replication-factor": 3}, True),
        ({"replication-factor": 2, "configs": {"min.insync.replicas": "2"}}, True),
        ({"replication-factor": 3, "configs": {"min.insync.replicas": 1}}, False),
        ({"replica-assignment": "1:2:3,2:3:1", "configs": None}, True),
        ({"replica-assignment": "1:2:3,2"}, False),
    ],
)
def test_a_topic_requires_racks_unless_one_replica_may_have_to_accept_writes(topic, allowed):
    assert services.tolerates_two_racks(topic) is allowed


@pytest.mark.parametrize(("is_dev", "own_rack", "required"), [(True, 0, True), (False, 0, False), (True, 1, False)])
def test_the_option_gives_racks_to_brokers_and_topics(is_dev, own_rack, required, tmp_path, monkeypatch):
    class KafkaService:
        quorum_info = SimpleNamespace(using_zk=False, has_brokers=True)
        controller_quorum = None

        def __init__(self):
            self.nodes = [SimpleNamespace(version=SimpleNamespace(is_dev=is_dev), config={})] * 3
            self.server_prop_overrides = [["broker.rack", "one"]] * own_rack
            self.per_node_server_prop_overrides = {}

        def idx(self, node):
            return 2

        def prop_file(self, node):
            return ""

        def create_topic(self, topic_cfg):
            return topic_cfg.get("configs")

    module = SimpleNamespace(KafkaService=KafkaService)
    monkeypatch.setattr(services, "sys", SimpleNamespace(modules={"kafkatest.services.kafka.kafka": module}))
    services.adapt(Settings(racks=True).as_globals(), tmp_path)
    kafka = KafkaService()
    assert kafka.prop_file(None) == ("" if own_rack else "broker.rack=rack-2\n")
    configs = kafka.create_topic({"topic": "orders", "replication-factor": 3})
    assert configs == ({"min.insync.racks": 2} if required else None)
    assert (tmp_path / TOPICS_FILE).exists() is required


def test_the_options_need_kafkas_tests_and_real_folders(tmp_path):
    file = like_kafkatest.write(tmp_path, "")
    assert has_kafkatest([tmp_path]) and not has_kafkatest([like_kafkatest.write(tmp_path, "", "own")])
    with pytest.raises(RackspanError, match="--racks can only be used with Kafka's own tests"):
        Request(["smoke"], None, Options(), Settings(racks=True)).checked_suites(with_stages=False)
    with pytest.raises(RackspanError, match="is not an unpacked release"):
        Request([str(file)], None, Options(), Settings(old_kafka=[tmp_path])).checked_suites(with_stages=False)
    with pytest.raises(RackspanError, match=r"two folders have Kafka 3\.9\.9"):
        Settings(old_kafka=[old_kafka(tmp_path / "a"), old_kafka(tmp_path / "b")]).as_globals()
