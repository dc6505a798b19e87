"""Gives users the ACLs that docs/reference/permissions.md lists for a verb of kafka-racks.sh."""

import re
from collections.abc import Iterable, Sequence

from confluent_kafka.admin import (  # type: ignore[attr-defined]  # exported without saying so
    AclBinding,
    AclOperation,
    AclPermissionType,
    AdminClient,
    ResourcePatternType,
    ResourceType,
)

from harness.common.paths import project_root
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib.outages import SECONDS

PAGE = project_root() / "docs" / "reference" / "permissions.md"


def documented(user: str, verb: str, topics: Sequence[str] = ("*",)) -> list[AclBinding]:
    """The ACLs of the verb's row, for these topics."""
    ((on_cluster, on_topics),) = re.findall(rf"^\|[^|]*`{verb}`[^|]*\|([^|]*)\|([^|]*)\|$", PAGE.read_text(), re.M)
    cluster = [_acl(user, ResourceType.BROKER, "kafka-cluster", each) for each in _operations(on_cluster)]
    return cluster + [topic_acl(user, topic, each) for topic in topics for each in _operations(on_topics)]


def topic_acl(user: str, topic: str, operation: AclOperation) -> AclBinding:
    """An ACL that allows one operation."""
    return _acl(user, ResourceType.TOPIC, topic, operation)


def cluster_action(user: str) -> AclBinding:
    """The ACL that a broker needs."""
    return _acl(user, ResourceType.BROKER, "kafka-cluster", AclOperation.CLUSTER_ACTION)


def all_transactional_ids(user: str) -> AclBinding:
    """An ACL that allows a user to describe every transaction."""
    return _acl(user, ResourceType.TRANSACTIONAL_ID, "*", AclOperation.DESCRIBE)


def denied_prefix(user: str, prefix: str, kind: ResourceType = ResourceType.TOPIC) -> AclBinding:
    """An ACL that denies everything on the resources with this prefix."""
    pattern = (kind, prefix, ResourcePatternType.PREFIXED)
    return AclBinding(*pattern, f"User:{user}", "*", AclOperation.ALL, AclPermissionType.DENY)


def create(kafka: KafkaRacks, acls: Iterable[AclBinding]) -> None:
    """Creates the ACLs as a super user."""
    client = AdminClient({"bootstrap.servers": kafka.bootstrap})  # It must live until it has its responses.
    for done in client.create_acls(list(set(acls))).values():
        done.result(SECONDS)


def _acl(user: str, kind: ResourceType, name: str, operation: AclOperation) -> AclBinding:
    return AclBinding(kind, name, ResourcePatternType.LITERAL, f"User:{user}", "*", operation, AclPermissionType.ALLOW)


def _operations(cell: str) -> list[AclOperation]:
    return [AclOperation[name.replace("Configs", "_Configs").upper()] for name in re.findall(r"`(\w+)`", cell)]
