"""The electable set of a topic with one partition, and its leader."""

import re
from dataclasses import dataclass

from harness.common.wait import Pending
from harness.ducktape_support.kafka_service import KafkaRacks


@dataclass(frozen=True)
class ElectableSet:
    """Brokers of the set, and those of them that may lack records since an unclean shutdown."""

    members: frozenset[int]
    unclean: frozenset[int]


def electable_set(kafka: KafkaRacks, topic: str) -> ElectableSet:
    """The set as kafka-topics.sh describes it; empty where there is none."""
    text = kafka.tool("kafka-topics.sh", "--describe", "--topic", topic)
    found = re.search(r"Electable: ([\d,]+)(?: \(may lack records: ([\d,]+)\))?", text)
    members, unclean = (found[1], found[2] or "") if found else ("", "")
    return ElectableSet(_ids(members), _ids(unclean))


def topics_with_set(kafka: KafkaRacks) -> set[str]:
    """The topics that have an electable set now."""
    return set(re.findall(r"Topic: (\S+).*Electable: \d", kafka.tool("kafka-topics.sh", "--describe")))


def is_led(kafka: KafkaRacks, topic: str, broker: int) -> bool | Pending:
    """True when this broker leads the topic; -1 stands for nobody."""
    leaders = [p.leader for p in kafka.kafka.view().partitions if p.topic == topic]
    return leaders == [broker] or Pending(f"leaders {leaders}")


def _ids(text: str) -> frozenset[int]:
    return frozenset(map(int, filter(None, text.split(","))))
