"""An operator gets 200 topics through the loss of one of two sites with status, degrade and restore."""

import shlex

from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[attr-defined]  # exported without saying so

from harness.admin.cluster_defaults import set_default
from harness.admin.topics import MIN_RACKS, MIN_REPLICAS
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.process import nodes_down
from system_tests.lib import expect
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask

ASSIGNMENTS = ([1, 3, 2, 4], [2, 4, 1, 3], [3, 1, 4, 2], [4, 2, 3, 1])
PLAIN, STRICT, OFFSETS = "topic-000", "topic-199", "__consumer_offsets"
SECONDS = 180.0


class ThreeCommands(RackTest):
    """Two sites of two brokers. Every topic needs both sites, and the last ten also need three replicas."""

    def test_a_lost_site_is_diagnosed_degraded_and_restored(self) -> None:
        """Each command is the one that the previous command suggests. Afterwards the controller is lost."""
        spec = self.spec("a:2,b:2", settings=PATIENT | {"offsets.topic.num.partitions": 1})
        with self.racks(spec, [expect.REPLICAS_REFUSED], shared=False) as kafka:
            create_topics(kafka)
            with nodes_down(kafka.kafka, ["b1", "b2"], how="stop", events=self.run):
                wait_for("site b to leave every ISR", lambda: has_left(kafka), SECONDS)
                status = racks(kafka, ["status"], 1)
                assert status[:2] == [
                    "201 of 201 topics reject writes with acks=all.",
                    "Cause: Rack b is down (brokers 3, 4).",
                ], status

                degraded = racks(kafka, suggested(status), 0)
                assert degraded[0].startswith("Degraded 201 topics until "), degraded
                sent = {topic: self.produce(kafka, f"{topic}-degraded", topic, 10) for topic in (PLAIN, STRICT)}
                for acknowledged in sent.values():
                    expect.all_acknowledged(acknowledged, 10)
                commit_an_offset(kafka)
            kafka.kafka.wait_in_sync(SECONDS)

            restored = racks(kafka, suggested(degraded), 0)
            assert restored[0] == "Restored 201 topics. Writes with acks=all are accepted.", restored
            minimums = [(t["minInsyncRacks"], t["minInsyncReplicas"]) for t in ask(kafka, "status")[1]["topics"]]
            assert minimums == [(2, 2)] * 191 + [(2, 3)] * 10, minimums
            for topic, acknowledged in sent.items():
                expect.once_each([acknowledged], self.read(kafka, topic))
            wait_for("the ledger to be settled", lambda: ask(kafka, "ledger")[0] == 0, SECONDS)
            assert racks(kafka, suggested(restored), 0)[0].startswith("All records acknowledged during a degrade")

            with nodes_down(kafka.kafka, "ctrl-1", how="stop", events=self.run):
                assert racks(kafka, ["status"], 3)[0].startswith("The controller quorum is not available")


def create_topics(kafka: KafkaRacks) -> None:
    set_default(kafka.bootstrap.split(","), MIN_RACKS, "2")
    names = [f"topic-{number:03}" for number in range(200)] + [OFFSETS]
    topics = [
        NewTopic(
            name, 1, replica_assignment=[ASSIGNMENTS[i % 4]], config={MIN_REPLICAS: "3" if 190 <= i < 200 else "2"}
        )
        for i, name in enumerate(names)
    ]
    client = AdminClient({"bootstrap.servers": kafka.bootstrap, "log_level": 0})
    for created in client.create_topics(topics, operation_timeout=SECONDS, request_timeout=SECONDS).values():
        created.result()
    kafka.kafka.wait_in_sync(SECONDS)


def has_left(kafka: KafkaRacks) -> bool | Pending:
    late = [p for p in kafka.kafka.view().partitions if set(p.isr) != {1, 2}]
    return not late or Pending(f"{len(late)} partitions, such as {late[0]}")


def racks(kafka: KafkaRacks, arguments: list[str], code: int) -> list[str]:
    """The lines that kafka-racks.sh prints, which must fit on one screen."""
    done = kafka.running()[0].tool("kafka-racks.sh", "--bootstrap-server", kafka.bootstrap, *arguments, seconds=SECONDS)
    kafka.logger.info("kafka-racks.sh %s\n%s", shlex.join(arguments), done.out)
    lines = done.out.splitlines()
    assert done.code == code and len(lines) <= 25, done
    return lines


def suggested(lines: list[str]) -> list[str]:
    """The arguments of the command on the last line."""
    script, *arguments = shlex.split(lines[-1])
    assert script == "kafka-racks.sh", lines
    return arguments


def commit_an_offset(kafka: KafkaRacks) -> None:
    """Raises KafkaException unless the group coordinator can write to its topic."""
    consumer = Consumer({"bootstrap.servers": kafka.bootstrap, "group.id": "during-the-outage", "log_level": 0})
    try:
        wait_for(
            "an offset commit",
            lambda: consumer.commit(offsets=[TopicPartition(PLAIN, 0, 1)], asynchronous=False)[0].error is None,
            SECONDS,
        )
    finally:
        consumer.close()
