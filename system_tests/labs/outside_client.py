"""A Kafka client in a network of its own, whose only route leads to one machine of the lab.

The process reads its task as a line of JSON, and prints a line of JSON once it writes and another once it has ended.
"""

import json
import os
import select
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import IO, Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

from harness.common.paths import project_root
from harness.common.process_tree import end_with_parent
from system_tests.labs.stage import expect

_SECONDS = 180
# Takes a process in the lab's network, the machine's address, a hosts file and the command. The link ends with it.
_NETWORK = """
ip link set lo up
ip link add lab type veth peer name outside netns "$1"
nsenter --target "$1" --net sh -ec 'ip address add 198.19.1.1/30 dev outside; ip link set outside up'
ip address add 198.19.1.2/30 dev lab
ip link set lab up
ip route add "$2" via 198.19.1.1
mount --bind "$3" /etc/hosts
shift 3
exec "$@"
"""


@dataclass(frozen=True)
class OutsideClient:
    """The pipes of the running client."""

    commands: IO[str]
    reports: IO[str]

    def report(self) -> dict[str, Any]:
        """The next report. The first says what the client can reach. Raises RackspanError."""
        line = self.reports.readline()
        expect(line, "a report of the outside client", "its end, with the error above")
        return dict(json.loads(line))

    def finish(self) -> dict[str, Any]:
        """Ends the writes, and returns the counts of written and read records. Raises RackspanError."""
        self.commands.close()
        return self.report()


@contextmanager
def outside_client(
    machine: str, names: Sequence[str], settings: Mapping[str, str], topic: str, pod: str
) -> Iterator[OutsideClient]:
    """Writes to a topic from outside the caller's network. `names` resolve to the machine, and `pod` is an address."""
    with tempfile.NamedTemporaryFile("w") as hosts:
        print(f"127.0.0.1 localhost\n{machine} {' '.join(names)}", file=hosts, flush=True)
        network = ["unshare", "--net", "--mount", "sh", "-ec", _NETWORK, "sh", str(os.getpid()), machine, hosts.name]
        with subprocess.Popen(
            [*network, sys.executable, "-m", __name__],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            cwd=project_root(),
            preexec_fn=lambda: end_with_parent(signal.SIGKILL),
        ) as process:
            assert process.stdin and process.stdout
            try:
                print(
                    json.dumps({"settings": dict(settings), "topic": topic, "pod": pod}), file=process.stdin, flush=True
                )
                yield OutsideClient(process.stdin, process.stdout)
            finally:
                process.kill()


def _run(settings: dict[str, Any], topic: str, pod: str) -> None:
    producer = Producer(settings | {"enable.idempotence": True, "message.timeout.ms": _SECONDS * 1000})
    metadata = producer.list_topics(topic, timeout=_SECONDS)
    partitions = len(metadata.topics[topic].partitions)
    expect(partitions, f"the partitions of {topic}", metadata.topics[topic].error)
    first = {
        "brokers": sorted(f"{broker.host}:{broker.port}" for broker in metadata.brokers.values()),
        "reaches_pod": _reaches(pod),
        "wrong_password_rejected": _is_rejected(settings | {"sasl.password": "wrong"}),
    }
    sent, errors, latencies = 0, set(), []

    def count(error: KafkaError | None, message: Any) -> None:
        if error:
            errors.add(error.name())
        else:
            latencies.append(message.latency())

    while not select.select([sys.stdin], [], [], 0.1)[0]:
        producer.produce(topic, str(sent).encode(), partition=sent % partitions, on_delivery=count)
        producer.poll(0)
        sent += 1
        if sent == partitions:
            producer.flush(_SECONDS)
            print(json.dumps(first), flush=True)
    producer.flush(_SECONDS)
    read = _read(settings, topic, partitions)
    counts = {"sent": sent, "acknowledged": len(latencies), "read": len(read), "distinct": len(set(read))}
    longest = round(max(latencies, default=0), 1)
    print(json.dumps(counts | {"errors": sorted(errors), "longest_write_seconds": longest}), flush=True)


def _reaches(address: str) -> bool:
    with socket.socket() as connection:
        connection.settimeout(5)
        return connection.connect_ex((address, 9092)) == 0


def _is_rejected(settings: dict[str, Any]) -> bool:
    names: list[str] = []
    producer = Producer(settings | {"log_level": 0, "error_cb": lambda error: names.append(error.name())})
    deadline = time.monotonic() + 60
    while "_AUTHENTICATION" not in names and time.monotonic() < deadline:
        producer.poll(0.2)
    return "_AUTHENTICATION" in names


def _read(settings: dict[str, Any], topic: str, partitions: int) -> list[bytes | None]:
    consumer = Consumer(settings | {"group.id": topic, "enable.auto.commit": False, "enable.partition.eof": True})
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(partitions)])
    read = []
    ended: set[int | None] = set()
    while len(ended) < partitions and (message := consumer.poll(_SECONDS)) is not None:
        if (error := message.error()) is None:
            read.append(message.value())
        else:
            expect(error.name() == "_PARTITION_EOF", f"the records of {topic}", error)
            ended.add(message.partition())
    consumer.close()
    return read


if __name__ == "__main__":
    _run(**json.loads(sys.stdin.readline()))
