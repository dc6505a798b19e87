"""Steps of rolling upgrades, and the errors that restarts cause."""

import re

from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.log_errors import Allowed
from harness.spec.rackspan_level import FEATURE
from system_tests.lib import expect

NODES = ("a1", "b1", "c1", "ctrl-1")  # the controller last: until then the setting is unknown to everybody
RATE = 20.0  # records per second; the job copies nearly each in a transaction of its own
FEATURES = "kafka-features.sh"

# What stock nodes log as well when nodes restart one by one.
RESTARTS = (
    expect.OVERTAKEN,
    Allowed(
        r"ControllerApis nodeId=\d+\] Unexpected error handling request RequestHeader\(apiKey="
        r"(BROKER_HEARTBEAT|BROKER_REGISTRATION|ALTER_PARTITION|ALLOCATE_PRODUCER_IDS)",
        "the only controller has started and is not active yet: brokers get that answer, and try again",
    ),
)


def roll(kafka: KafkaRacks, name: str, distribution: str) -> None:
    """Restarts one node with another distribution, and waits until every replica is in sync again."""
    kafka.kafka.stop(name)
    kafka.kafka.start(name, distribution=distribution)
    kafka.kafka.wait_in_sync()


def level(kafka: KafkaRacks) -> int:
    """The finalized level of the feature, as an operator sees it."""
    described = kafka.tool(FEATURES, "describe")
    found = re.search(rf"Feature: {FEATURE}\s.*FinalizedVersionLevel: (\d+)", described)
    assert found, described
    return int(found.group(1))
