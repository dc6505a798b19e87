"""Counts the bytes that the router of this thread's network forwards from one rack to another."""

import re
import subprocess
from collections.abc import Sequence
from pathlib import Path

from harness.backends.host import last_lines
from harness.backends.network.iptables import PROGRAMS, environment
from harness.common.errors import environment_error
from harness.spec.links import interface

_ETHERNET_HEADER = 14
_COUNTER = re.compile(r"^\[(\d+):(\d+)\] -A FORWARD ! -i (\S+) -o \3\s*$", re.MULTILINE)


def bytes_into(racks: Sequence[str], folder: Path) -> dict[str, int]:
    """The bytes, with Ethernet headers, that entered each rack from other racks since the first call.

    The counters are in the table `mangle`, because a change of the links replaces the table `filter`. Clients at the
    router are in no rack and do not count. `folder` is that of the cluster. Raises RackspanError (exit code 4).
    """
    bridges = {interface(racks, rack): rack for rack in racks}
    rules = "".join(f"-A FORWARD ! -i {bridge} -o {bridge}\n" for bridge in bridges)
    tried = []
    for restore in PROGRAMS:
        try:
            saved = _run([restore.replace("restore", "save"), "-c"], folder)
            if counters := _COUNTER.findall(saved):
                return {bridges[name]: int(size) + _ETHERNET_HEADER * int(packets) for packets, size, name in counters}
            _run([restore], folder, f"*mangle\n{rules}COMMIT\n")
        except FileNotFoundError:
            tried.append(f"no {restore}")
        except subprocess.CalledProcessError as e:
            tried.append(f"{restore}: {last_lines(e.stderr)}")
        else:
            return dict.fromkeys(racks, 0)
    raise environment_error(
        "cannot count the bytes between racks",
        observed="; ".join(tried),
        do="install iptables; the kernel needs its table mangle",
    )


def _run(command: list[str], folder: Path, typed: str = "") -> str:
    env = environment(folder / "counters")
    return subprocess.run(command, input=typed, env=env, text=True, capture_output=True, check=True).stdout
