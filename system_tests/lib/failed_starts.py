"""Nodes that exit by themselves."""

import shlex
from contextlib import suppress

from harness.backends.host import ProcessState, exports
from harness.cluster.node import KafkaNode
from harness.cluster.readiness import NodeFailed
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.log_errors import Allowed
from system_tests.lib.outages import SECONDS

LOST_METADATA = "The controller quorum has lost committed metadata"
EXITS = Allowed(
    r"[Ff]atal (error|exception|fault)|while starting SharedServer",
    "the test makes a node exit, and checks the reason",
)


def wait_exit(node: KafkaNode, reason: str) -> str:
    """Waits until the node has exited, and returns the last line of its output with that reason."""
    wait_for(f"{node.name} to exit", lambda: node.look()[1] is ProcessState.GONE, SECONDS)
    lines = [line for line in node.host.read(node.console_file).splitlines() if reason in line]
    assert lines, f"{node.name} exited for another reason than '{reason}': {node.last_error()}"
    return lines[-1]


def start_fails(kafka: KafkaRacks, name: str, reason: str) -> str:
    """Starts a node that must exit, and returns the last line of its output with that reason."""
    with suppress(NodeFailed):
        kafka.kafka.start(name, seconds=SECONDS)
    return wait_exit(kafka.node(name), reason)


def run_to_its_end(node: KafkaNode) -> tuple[int, str]:
    """Exit code and output of a broker that is expected to end by itself."""
    start = shlex.join([node.distribution.script("kafka-server-start.sh"), node.properties_file]) + " 2>&1"
    done = node.host.shell(exports(node.marker | node.jvm().environment(node.node, node.logs_dir)) + start, seconds=60)
    return done.code, done.out
