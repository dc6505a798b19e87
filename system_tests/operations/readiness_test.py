"""The image's readiness check on real nodes: it waits for ISRs and for the quorum, and for nothing else."""

import re

from confluent_kafka import Producer

from harness.admin import reassignment
from harness.backends.host import exports
from harness.cluster.server_properties import AUTO_JOIN
from harness.cluster.storage import meta_properties, random_id
from harness.common.wait import Pending, pause, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.new_disk import replace_disk, wait_voters_missed
from harness.recording.log_errors import Allowed
from harness.recording.metrics import scrape
from system_tests.lib import controllers, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.mounted_disks import set_log_dirs
from system_tests.lib.outages import SECONDS

_READY = "ready"
_BEHIND = "not ready: the broker is not yet in the ISR of "
_THROTTLED = "follower.replication.throttled.replicas"
_RECORD_BYTES = 10_000
# A throttled follower copies one record in each quota window of 11 s.
_SETTINGS = PATIENT | {"replica.fetch.max.bytes": _RECORD_BYTES}
_OBSERVED_S = 2.0  # four updates of the state
_FAILED_DISK = Allowed(r"/second|KafkaStorageException|KAFKA_STORAGE_ERROR|spread-\d", "the disk has failed")


class Readiness(RackTest):
    """Nodes that `_start` has started write the file that readiness.sh reads."""

    def test_a_broker_waits_for_its_isrs_while_a_zone_is_down(self) -> None:
        """It was killed in sync. It does not wait for leaderless, added, deleted or new replicas."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=_SETTINGS), outages.ALLOWED, shared=False) as kafka:
            topics = self.topics(kafka)
            topics.set_broker(3, "follower.replication.throttled.rate", 1)
            for name, replicas in {"behind": [1, 2, 3], "deleted": [1, 3], "moving": [1], "orphan": [2, 3]}.items():
                topics.create(name, [replicas])
                topics.set(name, _THROTTLED, "*")
            outages.crash(kafka, "c1")
            _write(kafka, "behind", "deleted", "moving")
            reassignment.submit(kafka.kafka, "moving", {0: [1, 3]})
            outages.crash(kafka, "b1")
            assert outages.leaderless(kafka) == ["orphan-0"]

            _start(kafka, "c1")
            _wait(kafka, "c1", _BEHIND + "(behind-0, deleted-0|deleted-0, behind-0)")
            topics = self.topics(kafka)
            topics.create("new", [[1, 3]])
            topics.delete("deleted")
            _wait(kafka, "c1", _BEHIND + "behind-0")
            assert _gauge(kafka, "c1") == 0 and kafka.in_sync("behind") == {0: {1}}
            topics.unset("behind", _THROTTLED)
            _wait(kafka, "c1", _READY)
            assert (kafka.in_sync("behind"), kafka.in_sync("moving")) == ({0: {1, 3}}, {0: {1}})
            assert _gauge(kafka, "c1") == 1

            kafka.kafka.kill(["a1", "ctrl-1"])
            _stays(kafka, "c1", _READY)
            kafka.kafka.kill("c1")
            assert "has ended" in _state(kafka, "c1")

    def test_a_broker_waits_for_a_new_disk_but_not_for_a_failed_one(self) -> None:
        """In both cases the metadata assigns replicas to a directory that the broker does not have."""
        spec = self.spec("a:1,b:1", settings=_SETTINGS)
        with self.racks(spec, [*outages.ALLOWED, _FAILED_DISK], shared=False) as kafka:
            topics, node = self.topics(kafka), kafka.node("b1")
            topics.set_broker(2, "follower.replication.throttled.rate", 1)
            topics.create("behind", [[1, 2]])
            topics.set("behind", _THROTTLED, "*")
            _write(kafka, "behind")
            kafka.kafka.stop("b1")
            replace_disk(node)
            second = f"{node.host.root}/second"
            node.host.run(["mkdir", "-p", f"{second}/lost+found"])
            node.host.write(f"{second}/meta.properties", meta_properties(kafka.kafka.state.cluster_id, 2, random_id()))
            set_log_dirs(node, node.data_dir, second)
            _start(kafka, "b1")
            _wait(kafka, "b1", _BEHIND + "behind-0")
            _stays(kafka, "b1", _BEHIND + "behind-0")
            topics.unset("behind", _THROTTLED)
            _wait(kafka, "b1", _READY)

            topics.create("spread", [[1, 2]] * 4)
            wait_for("logs on the second disk", lambda: "spread-" in node.host.run(["ls", second]), SECONDS)
            kafka.kafka.stop("b1")
            node.host.remove(second)
            node.host.write(second, "")  # Not even root can use this as a directory.
            _start(kafka, "b1")
            _wait(kafka, "b1", _READY)
            assert {frozenset(isr) for isr in kafka.in_sync("spread").values()} == {frozenset({1}), frozenset({1, 2})}

    def test_a_controller_on_a_new_disk_is_ready_once_it_is_a_voter(self) -> None:
        """The quorum still lists its id, with the directory id of the lost disk."""
        with self.racks(self.spec("a:1", 3, settings=PATIENT), outages.ALLOWED, shared=False) as kafka:
            node = kafka.node("ctrl-3")
            directory = controllers.voters(kafka)[node.node.id]["directoryId"]
            kafka.kafka.kill(node.name)
            replace_disk(node)
            wait_voters_missed(kafka.kafka, [node])
            controllers.configure(node, {AUTO_JOIN: "false"})
            _start(kafka, node.name)
            wait_for("its start", lambda: kafka.logged(node.name, "Kafka Server started"), SECONDS)
            _stays(kafka, node.name, "not ready: the controller is not a voter")
            controllers.run(kafka, node, "remove-controller", ID=str(node.node.id), DIRECTORY_ID=directory)
            controllers.run(kafka, node, "add-controller")
            _wait(kafka, node.name, _READY)
            kafka.kafka.kill(["a1", "ctrl-1", "ctrl-2"])
            _stays(kafka, node.name, _READY)

    def test_a_static_quorum_at_level_0_starts_one_broker_at_a_time(self) -> None:
        """After a crash of all nodes, the first broker is not the leader that its partition needs."""
        spec = self.spec("a:1,b:1", 3, features={"kraft.version": 0, "rackspan.version": 0}, settings=PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("orders", [[2, 1]])
            kafka.kafka.stop("a1")
            kafka.kafka.kill("all")
            _start(kafka, "ctrl-1")
            _wait(kafka, "ctrl-1", "not ready: the controller has not caught up with a quorum leader")
            _start(kafka, "ctrl-2", "a1")
            for name in ("ctrl-1", "ctrl-2", "a1"):
                _wait(kafka, name, _READY)
            outages.expect_no_leader(kafka, "orders")
            assert outages.leaderless(kafka) == ["orders-0"]
            _start(kafka, "b1")
            _wait(kafka, "b1", _READY)


def _variable(kafka: KafkaRacks, name: str) -> dict[str, str]:
    return {"RACKSPAN_READINESS_FILE": f"{kafka.node(name).host.root}/readiness"}


def _start(kafka: KafkaRacks, *names: str) -> None:
    """Starts nodes without the harness's own wait, which needs a quorum."""
    for name in names:
        kafka.node(name).marker |= _variable(kafka, name)
        kafka.node(name).start()


def _state(kafka: KafkaRacks, name: str) -> str:
    node = kafka.node(name)
    variables = _variable(kafka, name) | {
        "RACKSPAN_SETTINGS": node.logs_dir,  # has no settings, as with another start script
        "SCRIPT": str(node.distribution.home / "docker" / "readiness.sh"),
    }
    done = node.host.shell(exports(variables) + '"$SCRIPT"')
    assert done.code == (1 if done.err else 0), done
    return done.err.strip() or _READY


def _wait(kafka: KafkaRacks, name: str, pattern: str) -> None:
    def has_state() -> bool | Pending:
        state = _state(kafka, name)
        assert state != _READY or pattern == _READY, f"{name} is ready too early"
        return bool(re.fullmatch(pattern, state)) or Pending(state)

    wait_for(f"{name} to report '{pattern}'", has_state, SECONDS, every=0.3, at_once=AssertionError)


def _stays(kafka: KafkaRacks, name: str, state: str) -> None:
    pause(_OBSERVED_S)
    assert _state(kafka, name) == state


def _gauge(kafka: KafkaRacks, name: str) -> float:
    (value,) = (s.value for s in scrape(kafka.node(name).node) if s.name == "kafka_server_Readiness_NodeReady")
    return value


def _write(kafka: KafkaRacks, *topics: str) -> None:
    """Writes more than a throttled follower copies during a test."""
    errors: list[object] = []
    servers = ",".join(kafka.kafka.alive_brokers())
    producer = Producer({"bootstrap.servers": servers, "batch.num.messages": 1, "log_level": 0})
    for topic in topics:
        for _ in range(200):
            producer.produce(topic, bytes(_RECORD_BYTES), on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(SECONDS) == 0 and not any(errors), errors
