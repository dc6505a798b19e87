"""Machines that are there already: read from an inventory, and which of them each node of a cluster gets."""

import json
import re
from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import cycle, islice
from pathlib import Path
from typing import Any

from pydantic import Field, field_validator

from harness.common.errors import usage_error
from harness.common.validation import read_yaml, validated
from harness.input_files.located import overlaid
from harness.input_files.models import Strict
from harness.spec.node_names import broker_name, controller_name

ADDRESS = r"[A-Za-z0-9][A-Za-z0-9.:-]*"  # nothing that ssh would take for an option
ANY_RACK = "*"  # the rack of a machine that may join whichever rack needs one


class Access(Strict):
    """Access to a machine and its use; what is empty is left to ssh's own configuration or to the machine."""

    user: str = Field("", pattern=r"^([A-Za-z0-9_][A-Za-z0-9_.-]*)?$", description="who logs in")
    port: int | None = Field(None, ge=1, le=65535, description="port of sshd; else Port in the ssh config, or 22")
    key: str = Field("", description="file of the private key; relative to the inventory")
    java_home: str = Field("", description="where the machine has Java; else what is on its PATH")
    folder: str = Field("", description="absolute path below which everything is put; else /var/tmp/rackspan-USER")

    @field_validator("folder")
    @classmethod
    def _own_folder(cls, folder: str) -> str:
        if folder and not re.fullmatch(r"(/[^/\0]+){2,}", folder):
            raise ValueError(f"expected an absolute path at least two levels deep, not {folder!r}")
        return folder


class Machine(Access):
    """One machine: `address` is one of its own and the one that other machines and clients reach it at."""

    address: str = Field(pattern=f"^{ADDRESS}$")
    rack: str = Field(min_length=1)
    ssh_address: str = Field("", pattern=f"^({ADDRESS})?$", description="where ssh finds it, if not at its address")
    host_key: str = Field(
        "", pattern=r"^(\S+ \S+.*)?$", description="public host key, as `ssh-ed25519 AAAA`; else known_hosts"
    )


class Inventory(Access):
    """Machines, and what is the same for all that do not say otherwise."""

    hosts: tuple[dict[str, Any], ...] = Field(min_length=1)


class _SshConfig(Strict):
    host: str | None = None
    hostname: str
    user: str | None = None
    port: int | None = None
    password: str | None = None
    identityfile: str | None = None
    connecttimeout: float | None = None

    @field_validator("password")
    @classmethod
    def _no_password(cls, password: str | None) -> None:
        if password:
            raise ValueError("passwords are not supported; give a key as identityfile")


class _JsonNode(Strict):
    ssh_config: _SshConfig
    externally_routable_ip: str | None = None
    node_type: str | None = Field(None, min_length=1, description="the rack")


class _JsonInventory(Strict):
    comment: Any = Field(None, alias="_comment")  # Kafka's ducker-ak puts its licence here
    nodes: tuple[_JsonNode, ...] = Field(min_length=1)


def load(path: Path) -> list[dict[str, Any]]:
    """The machines of an inventory as data for a spec: our YAML, or ducktape's JSON with the rack as node_type.

    Raises RackspanError (exit code 2).
    """
    data = read_yaml(path, "inventory")
    words = {
        "where": str(path),
        "what": "inventory",
        "begin": "begin with `hosts:` and one `{address: ..., rack: ...}` for each machine",
        "do": "correct it; docs/operations/machines.md has an example",
    }
    if isinstance(data, dict) and "nodes" in data:
        found = [_from_json(n) for n in validated(_JsonInventory, data, **words).nodes]
    else:
        inventory = validated(Inventory, data, **words)
        common = inventory.model_dump(exclude={"hosts"}, exclude_unset=True)
        assert isinstance(data, dict)
        written = data["hosts"]  # unlike inventory.hosts, these know their lines
        found = [overlaid(common, host) for host in written]
    machines = [validated(Machine, m, **(words | {"where": f"host {i} of {path}"})) for i, m in enumerate(found, 1)]
    require_distinct(machines, str(path))
    return [m.model_dump(exclude_defaults=True) | _key(m, path) for m in machines]


def require_distinct(machines: Sequence[Machine], where: str) -> None:
    """Raises RackspanError (exit code 2) if two machines have the same address."""
    twice = sorted(address for address, times in Counter(m.address for m in machines).items() if times > 1)
    if twice:
        raise usage_error(
            f"{where} is not valid", observed=f"{', '.join(twice)} is listed twice", do="name each host once"
        )


def _key(machine: Machine, path: Path) -> dict[str, str]:
    if not machine.key:
        return {}
    key = (path.resolve().parent / Path(machine.key).expanduser()).resolve()
    if not key.is_file():
        raise usage_error(
            f"the key of host {machine.address} does not exist",
            observed=f"no file {key}",
            do=f"correct `key` in {path}",
        )
    return {"key": str(key)}


def _from_json(node: _JsonNode) -> dict[str, Any]:
    ssh = node.ssh_config
    address = node.externally_routable_ip or ssh.hostname
    rack = node.node_type or ANY_RACK
    data = {"address": address, "rack": rack, "user": ssh.user, "port": ssh.port, "key": ssh.identityfile}
    data["ssh_address"] = ssh.hostname if ssh.hostname != address else None
    return {key: value for key, value in data.items() if value is not None}


def fill_racks(racks: Mapping[str, int], controllers: int, labels: Sequence[str]) -> list[str | None]:
    """The rack of each machine with these labels that a cluster needs, and None for the others.

    A rack takes its own machines first, then those labelled ANY_RACK. Raises ValueError if there are too few.
    """
    voters = Counter(islice(cycle(racks), controllers))
    filled: list[str | None] = [None] * len(labels)
    for rack, brokers in racks.items():
        needed = max(brokers, voters[rack])
        free = [i for wanted in (rack, ANY_RACK) for i, label in enumerate(labels) if label == wanted and not filled[i]]
        if len(free) < needed:
            raise ValueError(f"rack {rack} needs {needed} hosts, and {len(free)} are left for it")
        for i in free[:needed]:
            filled[i] = rack
    return filled


def assign(racks: Mapping[str, int], controllers: int, machines: Sequence[Machine]) -> dict[str, Machine]:
    """The machine of each node by its name: each broker has one to itself among brokers; controllers get those that are
    left over in their rack, then share. Raises ValueError.
    """
    if any(m.rack == ANY_RACK for m in machines):
        filled = fill_racks(racks, controllers, [m.rack for m in machines])
        machines = [m.model_copy(update={"rack": rack or m.rack}) for m, rack in zip(machines, filled, strict=True)]
    there = {rack: [m for m in machines if m.rack == rack] for rack in racks}
    found: dict[str, Machine] = {}
    for rack, count in racks.items():
        if len(there[rack]) < count:
            raise ValueError(f"rack {rack} has {count} brokers and {len(there[rack])} hosts; a broker needs its own")
        found |= {broker_name(rack, n + 1): there[rack][n] for n in range(count)}
    waiting = {rack: there[rack][count:] + there[rack][:count] for rack, count in racks.items()}
    for number, rack in enumerate(islice(cycle(racks), controllers), 1):
        if not waiting[rack]:
            raise ValueError(
                f"rack {rack} has {len(there[rack])} hosts, fewer than controllers; a controller needs one"
            )
        found[controller_name(number)] = waiting[rack].pop(0)
    return found


def dump(machines: Mapping[str, Machine]) -> str:
    """Text that `restore` reads."""
    return json.dumps({name: m.model_dump() for name, m in machines.items()}, indent=1) + "\n"


def restore(text: str) -> dict[str, Machine]:
    """The machines of each node from the text of `dump`."""
    return {name: Machine.model_validate(m) for name, m in json.loads(text).items()}
