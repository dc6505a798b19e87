"""Reads and sets the cluster's dynamic defaults, which apply to all brokers."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial

from kafka import KafkaAdminClient
from kafka.admin import ConfigResource, ConfigResourceType

from harness.common.errors import RackspanError
from harness.common.wait import Pending, wait_for

_VISIBLE_SECONDS = 60


class _Admin(KafkaAdminClient):  # type: ignore[misc]  # it has no types
    """The client with the one resource that it, like the other one we use, knows no broker for: any broker will do."""

    @staticmethod
    def _group_config_resources(
        config_resources: Sequence[ConfigResource],
    ) -> tuple[dict[int, list[ConfigResource]], list[ConfigResource]]:
        return {}, list(config_resources)


def default_of(brokers: Sequence[str], name: str) -> str | None:
    """The value set for all brokers, None if none is."""
    with _client(brokers) as admin:
        found = admin.describe_configs([_resource({})], config_filter="all")["broker"][""]
    value: str | None = found.get(name, {}).get("value")
    return value


def set_default(brokers: Sequence[str], name: str, value: str | None) -> None:
    """Sets a value for all brokers, or with None takes it away. Raises RackspanError with the cluster's own words."""
    if value is None and name == "min.insync.racks" and default_of(brokers, name) is not None:
        set_default(brokers, name, "1")  # The controller deletes this default only when it is 1.
    change = ("DELETE", None) if value is None else ("SET", value)
    with _client(brokers) as admin:
        answer = admin.alter_configs([_resource({name: change})], raise_on_unknown=False, incremental=True)
    if answer["broker"][""] != "OK":
        raise RackspanError(
            f"cannot set {name} for all brokers", observed=answer["broker"][""], do="use a different value"
        )


def ensure_defaults(brokers: Sequence[str], defaults: Mapping[str, str]) -> None:
    """Sets the defaults that have another value, and waits until the brokers report them. Raises RackspanError."""
    for name, value in defaults.items():
        if default_of(brokers, name) != value:
            set_default(brokers, name, value)
            wait_for(f"the default of {name} to be {value}", partial(_has, brokers, name, value), _VISIBLE_SECONDS)


def _has(brokers: Sequence[str], name: str, value: str) -> bool | Pending:
    found = default_of(brokers, name)
    return (found or "").lower() == value.lower() or Pending(f"it is {found}")


def _resource(configs: dict[str, tuple[str, str | None]]) -> ConfigResource:
    return ConfigResource(ConfigResourceType.BROKER, "", configs)


@contextmanager
def _client(brokers: Sequence[str]) -> Iterator[KafkaAdminClient]:
    admin = _Admin(bootstrap_servers=list(brokers), client_id="rackspan")
    try:
        yield admin
    finally:
        admin.close()
