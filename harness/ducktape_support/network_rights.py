"""The rights over networks with which a session starts ducktape."""

import shutil
import subprocess
from collections.abc import Mapping, Sequence
from typing import Any

from harness.backends.host import Capability
from harness.backends.network import namespaces
from harness.backends.network.netns_support import attempt
from harness.backends.registry import BACKENDS
from harness.common.errors import usage_error


def network_rights(globals_: Mapping[str, Any]) -> tuple[list[str], str]:
    """The command that ducktape is started with, so that it may make networks: once it has threads it is too late; and
    why there are none, "" if there are.
    """
    name = globals_.get("backend", "local")
    if name not in BACKENDS:
        raise usage_error(
            f"backend {name!r} not found", observed=f"known: {', '.join(BACKENDS)}", do="choose one of them"
        )
    skip_reason = attempt().skip_reason
    why = skip_reason
    if "backend" in globals_ and Capability.DELAY not in BACKENDS[name].capabilities:
        why = f"the {name} backend has none"
    prefix = namespaces.user_prefix()
    # Isolated nodes need only the user namespace, and not the rest of what the netns backend needs.
    if skip_reason and name != "netns" and not (prefix and _succeeds([*prefix, "unshare", "--net", "true"])):
        prefix = []
    return prefix, why


def _succeeds(command: Sequence[str]) -> bool:
    return shutil.which(command[0]) is not None and subprocess.run(command, capture_output=True).returncode == 0
