"""The remedies of `kafka-racks.sh verify`: its printed steps, and "One replica" in docs/operations/replace.md."""

import json
import re
import shlex
import shutil
from contextlib import closing
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

from harness.backends.host import exports
from harness.common.paths import project_root
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import expect, outages, values
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.upgrades import RESTARTS
from system_tests.lib.verify import verify, wait_in_sync
from system_tests.recovery.disks.damage import lose_batch

_Record = tuple[bytes | None, bytes | None]

_PLAIN: list[_Record] = [(b"a", b"first"), (b"b", b"second"), (b"c", b"third")]
_DELETING: list[_Record] = [(b"a", b"deleted"), (b"a", None), (b"b", b"kept")]
_RECORDS = {"orders": _PLAIN, "accounts": _PLAIN, "users": _DELETING}
_DAMAGED_OFFSET = 1  # A record of orders, the first commit marker of accounts, and the tombstone of users.
_CHECKPOINT = "cleaner-offset-checkpoint"


class RebuildReplica(RackTest):
    """Three racks with a broker each. Broker 2 is damaged, and leads every partition."""

    def test_printed_and_documented_steps_restore_the_records(self) -> None:
        """Two topics have a proven damage. In the third, the only good replica is in the minority."""
        spec = self.spec("a:1,b:1,c:1", settings=TIMEOUTS_ONLY)
        with self.racks(spec, (*outages.ALLOWED, *RESTARTS), shared=False) as kafka:
            self._write(kafka)
            self._damage(kafka)
            self._rebuild_as_printed(kafka)
            self._inspect_as_documented(kafka)
            verify(kafka, 0)
            assert {p.leader for p in kafka.kafka.view().partitions if p.topic in _RECORDS} == {2}
            assert {topic: _read(kafka, topic) for topic in _RECORDS} == _RECORDS

    def test_a_deletion_that_the_leader_has_missed_is_repeated(self) -> None:
        """Only broker 3 has the later log start, as after an election of an earlier release."""
        spec = self.spec("a:1,b:1,c:1", settings=TIMEOUTS_ONLY)
        with self.racks(spec, (*outages.ALLOWED, *RESTARTS), shared=False) as kafka:
            self.topics(kafka).create("orders", [[2, 1, 3]], **TWO_RACKS)
            written = values.write(kafka, "orders", "order", 5)
            node = kafka.broker(3)
            kafka.kafka.stop(node.name)
            node.host.write(f"{node.data_dir}/log-start-offset-checkpoint", "0\n1\norders 0 2\n")
            kafka.kafka.start(node.name)
            wait_in_sync(kafka)
            found = {(f["kind"], f["cure"]) for f in verify(kafka, 1)["findings"]}
            assert found == {("missing-start", "inspect"), ("extra", "inspect")}, found
            deletion = {"version": 1, "partitions": [{"topic": "orders", "partition": 0, "offset": 2}]}
            node.host.write(f"{node.host.root}/offsets.json", json.dumps(deletion))
            kafka.tool("kafka-delete-records.sh", "--offset-json-file", f"{node.host.root}/offsets.json")
            verify(kafka, 0)
            values.expect_logs(kafka, {"orders": written[2:]})

    def _write(self, kafka: KafkaRacks) -> None:
        client = {"bootstrap.servers": kafka.bootstrap, "log_level": 0, "enable.idempotence": True}
        plain, transactional = Producer(client), Producer(client | {"transactional.id": "accounts"})
        for topic in _RECORDS:
            policy = "delete" if topic == "orders" else "compact"
            self.topics(kafka).create(topic, [[2, 1, 3]], cleanup_policy=policy, **TWO_RACKS)
        for topic in ("orders", "users"):
            for key, value in _RECORDS[topic]:
                plain.produce(topic, value, key)
                assert plain.flush(SECONDS) == 0
        transactional.init_transactions(SECONDS)
        for key, value in _RECORDS["accounts"]:
            transactional.begin_transaction()
            transactional.produce("accounts", value, key)
            transactional.commit_transaction(SECONDS)

    def _damage(self, kafka: KafkaRacks) -> None:
        """Broker 1 then gets a new replica of users, which copies the damage from its leader."""
        kafka.kafka.stop("b1")
        for topic in _RECORDS:
            lose_batch(Path(kafka.broker(2).data_dir, f"{topic}-0"), _DAMAGED_OFFSET)
        kafka.kafka.start("b1")
        wait_in_sync(kafka)
        kafka.tool("kafka-leader-election.sh", "--election-type", "preferred", "--all-topic-partitions")
        self._restart_without(kafka, 1, ["users-0"])

    def _rebuild_as_printed(self, kafka: KafkaRacks) -> None:
        report = self._shell(kafka, _racks(kafka, "verify --topic orders --topic accounts"), code=1)
        assert "already leads accounts-0, orders-0" in report, report
        assert "lacks the marker" in report, report
        drain, ok_to_stop = _commands(report)
        removal = re.search(r"^Stop broker (\d+), and move .*\n(.*)", report, re.MULTILINE)
        assert removal, report
        assert removal[2].split() == ["accounts-0", "orders-0", _CHECKPOINT], report
        (undo,) = _commands(self._shell(kafka, drain))
        self._shell(kafka, ok_to_stop)
        self._restart_without(kafka, int(removal[1]), removal[2].split())
        verify(kafka, 0, "--topic", "orders", "--topic", "accounts")
        self._shell(kafka, undo)

    def _inspect_as_documented(self, kafka: KafkaRacks) -> None:
        findings = verify(kafka, 1)["findings"]
        found = [(f["topic"], f["broker"], f["kind"], f["cure"]) for f in findings]
        kinds = {1: "missing", 2: "missing", 3: "extra"}
        assert found == [("users", broker, kind, "inspect") for broker, kind in kinds.items()], findings
        wrong = [broker for broker in kinds if "valueSize: -1" not in self._back_up(kafka, broker, "users-0")]
        assert wrong == [1, 2]
        (undo,) = _commands(self._shell(kafka, _racks(kafka, "drain 1 2")))
        for broker in wrong:
            self._shell(kafka, _racks(kafka, f"ok-to-stop {broker} --wait 300"))
            self._restart_without(kafka, broker, ["users-0", _CHECKPOINT])
        self._shell(kafka, undo)

    def _back_up(self, kafka: KafkaRacks, broker: int, partition: str) -> str:
        """Runs the commands of the page, and returns the list of records."""
        page = (project_root() / "docs/operations/replace.md").read_text()
        commands = page.partition("### Choose the replica to keep")[2].partition("```sh")[2].partition("```")[0]
        backup = self.folder / f"backup-{broker}"
        names = {"BACKUP": str(backup), "LOG_DIR": kafka.broker(broker).data_dir, "PARTITION": partition}
        self._shell(kafka, exports(names) + commands)
        return (backup / "records").read_text()

    def _restart_without(self, kafka: KafkaRacks, broker: int, entries: list[str]) -> None:
        node = kafka.broker(broker)
        kafka.kafka.stop(node.name)
        moved = Path(node.host.root, "moved")
        shutil.rmtree(moved, ignore_errors=True)
        moved.mkdir()
        for entry in entries:
            shutil.move(Path(node.data_dir, entry), moved)
        kafka.kafka.start(node.name)
        wait_in_sync(kafka)

    def _shell(self, kafka: KafkaRacks, commands: str, code: int = 0) -> str:
        """Runs commands with Kafka's scripts on the path. They must end with this exit code."""
        node = kafka.broker(3)
        scripts = shlex.quote(str(Path(node.distribution.script("kafka-racks.sh")).parent))
        setup = f"cd {shlex.quote(node.host.root)}; PATH={scripts}:$PATH\n"
        done = node.host.shell(exports(node.tool_environment()) + setup + commands, seconds=SECONDS)
        self.logger.info("%s\n%s", commands, done.out)
        assert done.code == code, done
        return done.out


def _racks(kafka: KafkaRacks, arguments: str) -> str:
    return f"kafka-racks.sh --bootstrap-server {kafka.bootstrap} {arguments}"


def _commands(report: str) -> list[str]:
    return re.findall(r"^  (kafka-racks\.sh .*)", report, re.MULTILINE)


def _read(kafka: KafkaRacks, topic: str) -> list[_Record]:
    """Returns the keys and values that a read_committed consumer gets from the leader."""
    records: list[_Record] = []
    settings = {"group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True, "log_level": 0}
    with closing(Consumer({"bootstrap.servers": kafka.bootstrap} | settings)) as consumer:
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])

        def reaches_end() -> bool:
            while (record := consumer.poll(0.2)) is not None:
                if (error := record.error()) is None:
                    records.append((record.key(), record.value()))
                elif error.code() == KafkaError._PARTITION_EOF:
                    return True
            return False

        expect.arrives(f"the end of {topic}", reaches_end, SECONDS)
    return records
