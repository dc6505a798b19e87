"""The procedure of docs/operations/replace.md that adds a broker."""

from __future__ import annotations

import json
from pathlib import Path

from harness.admin.reassignment import wait_reassigned
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.disks.replace_test import format_new_disk
from system_tests.lib import expect
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask

_REASSIGN = "kafka-reassign-partitions.sh"


class AddBroker(RackTest):
    """A broker in each of three racks, and a new broker 4 in the last one."""

    def test_replicas_move_to_a_new_broker_without_a_failed_write(self) -> None:
        """Kafka's tool plans the moves, and executes them with a throttle."""
        spec = self.spec("a:1,b:1,c:2", settings=PATIENT)
        with self.racks(spec, [expect.OVERTAKEN, expect.NEW_REPLICA], shared=False) as kafka:
            kafka.kafka.stop("c2")
            done = kafka.node("a1").tool("kafka-cluster.sh", "unregister", "-b", kafka.bootstrap, "--id", "4")
            assert done.code == 0, done
            self.topics(kafka).create("orders", [[1, 2, 3]] * 4, min_insync_replicas=2, min_insync_racks=2)
            writer = self.producer(kafka, "during", "orders", rate=100, duration=3600)
            format_new_disk(kafka, kafka.node("c2"))
            kafka.kafka.start("c2")

            plan = self._propose_moves(kafka)
            wanted = {p["partition"]: p["replicas"] for p in json.loads(plan.read_text())["partitions"]}
            assert any(4 in replicas for replicas in wanted.values()), wanted
            code, preview = ask(kafka, "what-if", "--all-racks", "1", "--reassignment", str(plan))
            assert code == 0, preview
            kafka.tool(_REASSIGN, "--execute", "--throttle", "1000000", "--reassignment-json-file", str(plan))
            wait_reassigned(kafka.kafka, "orders", wanted)
            assert "Clearing" in kafka.tool(_REASSIGN, "--verify", "--reassignment-json-file", str(plan))

            sent = writer.end()
            assert ask(kafka, "audit")[1]["findings"] == []
            expect.all_acknowledged(sent, len(sent))
            expect.once_each([sent], self.read(kafka, "orders"))

    def _propose_moves(self, kafka: KafkaRacks) -> Path:
        topics, plan = self.folder / "topics.json", self.folder / "plan.json"
        topics.write_text(json.dumps({"version": 1, "topics": [{"topic": "orders"}]}))
        options = ("--topics-to-move-json-file", str(topics), "--broker-list", "1,2,3,4")
        plan.write_text(kafka.tool(_REASSIGN, "--generate", *options).strip().splitlines()[-1])
        return plan
