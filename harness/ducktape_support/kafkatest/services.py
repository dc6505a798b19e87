"""Changes to Kafka's services in the process of one test. Their files stay as they are."""

import contextlib
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from harness.distribution.locate import find
from harness.ducktape_support.kafkatest import settings
from harness.ducktape_support.nodes.fleet import FLEET


def adapt(globals_: Mapping[str, Any], results: Path) -> None:
    """Adapts the services that the test has imported. `results` is its folder."""
    if connect := sys.modules.get("kafkatest.services.connect"):
        _find_plugins(connect.ConnectServiceBase)
    kafka = sys.modules.get("kafkatest.services.kafka.kafka")
    if kafka and globals_.get(settings.key(settings.RACKS)):
        _give_racks(kafka.KafkaService)
        if find("rackspan").kind == "rackspan":
            _require_racks(kafka.KafkaService, results / settings.TOPICS_FILE)


def tolerates_two_racks(topic: Mapping[str, Any]) -> bool:
    """True unless a test may expect writes to this topic with one replica, each broker being a rack of its own."""
    if assignment := topic.get("replica-assignment"):
        replicas = min(partition.count(":") + 1 for partition in assignment.split(","))
    else:
        replicas = int(topic.get("replication-factor", 1))
    minimum = (topic.get("configs") or {}).get("min.insync.replicas")
    return replicas >= 3 if minimum is None else replicas >= 2 and int(minimum) >= 2


def _find_plugins(service: Any) -> None:
    """Connect's service looks for the jars of plugins below the current folder, which it takes for a built tree."""
    if look := getattr(service, "append_module_to_classpath", None):

        def in_the_build(self: Any, module: str) -> Any:
            with contextlib.chdir(FLEET.kafka):
                return look(self, module)

        service.append_module_to_classpath = in_the_build


def _give_racks(service: Any) -> None:
    """Makes each broker a rack, unless the test chooses racks."""
    render = service.prop_file

    def prop_file(self: Any, node: Any) -> Any:
        text = render(self, node)
        if self.quorum_info.using_zk or self.quorum_info.has_brokers:
            return text if _racks_of(self) else f"{text}broker.rack=rack-{self.idx(node)}\n"
        return text

    service.prop_file = prop_file


def _require_racks(service: Any, record: Path) -> None:
    """Sets min.insync.racks=2 on the topics that the test creates through the service."""
    create = service.create_topic

    def create_topic(self: Any, topic_cfg: Mapping[str, Any], *arguments: Any, **named: Any) -> Any:
        nodes = [*self.nodes, *getattr(self.controller_quorum, "nodes", ())]
        racks = _racks_of(self)
        is_spread = not racks or len(set(racks)) == len(self.nodes)
        if is_spread and all(node.version.is_dev for node in nodes) and tolerates_two_racks(topic_cfg):
            topic_cfg = {**topic_cfg, "configs": {"min.insync.racks": 2, **(topic_cfg.get("configs") or {})}}
            record.parent.mkdir(parents=True, exist_ok=True)
            with record.open("a", encoding="utf-8") as file:
                print(topic_cfg["topic"], file=file)
        return create(self, topic_cfg, *arguments, **named)

    service.create_topic = create_topic


def _racks_of(kafka: Any) -> list[str]:
    """The values of broker.rack that the test sets."""
    overrides = [kafka.server_prop_overrides, *kafka.per_node_server_prop_overrides.values()]
    overrides += [node.config.items() for node in kafka.nodes]
    return [setting[1] for group in overrides for setting in group if setting[0] == "broker.rack"]
