"""`kafka-racks.sh verify`, and the wait for the ISRs that it needs."""

import json
from typing import Any

from harness.cluster.cluster_view import view
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib.outages import SECONDS


def wait_in_sync(kafka: KafkaRacks) -> None:
    """Waits until every broker shows full ISRs, because the tool can ask any of them."""
    brokers = [node.node.endpoint for node in kafka.running()]
    wait_for("full ISRs", lambda: not any(view([each]).under_replicated for each in brokers), SECONDS, every=0.5)


def verify(kafka: KafkaRacks, code: int, *options: str, user: str = "") -> dict[str, Any]:
    """Returns the document of a run that must end with this exit code."""
    command = ("kafka-racks.sh", "verify", "-o", "json", *options)
    done = kafka.as_user(user, *command, seconds=SECONDS) if user else kafka.try_tool(*command, seconds=SECONDS)
    assert done.code == code, done
    return dict(json.loads(done.out))
