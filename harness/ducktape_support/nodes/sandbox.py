"""One isolated node: its namespaces, and commands in them."""

import json
import os
import shlex
import subprocess
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from harness.backends.host import last_lines
from harness.common.errors import RackspanError, environment_error

HOME = "/node"  # where commands start, and relative paths
_FIRST_PROCESS = Path(__file__).with_name("first_process.py")
# The options of unshare and nsenter, and the files in /proc/PID/ns.
_NAMESPACES = {"user": "user", "mount": "mnt", "net": "net", "pid": "pid", "uts": "uts", "ipc": "ipc"}
# Commands are subject to file permissions, which tests use to break a disk. With `setpcap`, the node's `sudo` gains the
# rest of the bounding set. That lacks `sys_admin`, so no command can change a mount.
_ORDINARY = "+setpcap,+net_admin,+net_raw,+net_bind_service"
_LIMITED = (
    *("setpriv", "--securebits=+noroot", f"--inh-caps=-all,{_ORDINARY}", f"--ambient-caps={_ORDINARY}"),
    f"--bounding-set=-all,{_ORDINARY},+dac_override,+fowner,+chown,+kill",
)


class Sandbox:
    """A node, which ends with `stop` or with this process. Raises RackspanError if it cannot be isolated."""

    def __init__(self, name: str, folder: Path, settings: Mapping[str, Any], environment: Mapping[str, str]) -> None:
        self._name, self._environment = name, environment
        self._namespaces: dict[str, int] = {}
        folder.mkdir()
        unshare = ["unshare", *(f"--{kind}" for kind in _NAMESPACES), "--map-root-user", "--fork", "--kill-child"]
        try:
            self._first = subprocess.Popen(
                [*unshare, "--", sys.executable, "-I", "-S", "-B", str(_FIRST_PROCESS)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                bufsize=0,
                start_new_session=True,
            )
        except OSError as e:
            raise not_isolated(str(e)) from e
        assert self._first.stdin is not None and self._first.stdout is not None
        with suppress(BrokenPipeError):
            line = json.dumps({**settings, "name": name, "folder": str(folder), "home": HOME})
            self._first.stdin.write(f"{line}\n".encode())
        answer = self._first.stdout.readline().strip()
        if not answer.isdigit():
            rest, _ = self._first.communicate()
            raise not_isolated(last_lines((answer + b"\n" + rest).decode(errors="replace"), 1))
        # Commands enter through these files. The process id could be another process' once the node has ended.
        for kind, file in _NAMESPACES.items():
            self._namespaces[kind] = os.open(f"/proc/{int(answer)}/ns/{file}", os.O_RDONLY)

    @property
    def network(self) -> int:
        """An open file of the node's network."""
        return self._namespaces["net"]

    def start(self, command: str, stdout: Any, stderr: Any, stdin: Any = subprocess.DEVNULL) -> subprocess.Popen[bytes]:
        """Starts a shell command on the node. Raises RackspanError if the node has ended."""
        namespaces = dict(self._namespaces)
        if not namespaces:
            raise RackspanError(f"node {self._name} has ended", observed=command, do="use it only during its test")
        enter = [f"--{kind}=/proc/self/fd/{fd}" for kind, fd in namespaces.items()]
        closed = " ".join(f"{fd}<&-" for fd in namespaces.values())
        script = f"exec {closed}; cd {shlex.quote(HOME)} || exit\n{command}"
        return subprocess.Popen(
            ["nsenter", *enter, "--preserve-credentials", "--", *_LIMITED, "--", "/bin/bash", "-c", script],
            stdin=stdin,
            stdout=stdout,
            stderr=stderr,
            env=self._environment,
            pass_fds=tuple(namespaces.values()),
            start_new_session=True,
        )

    def halt(self) -> None:
        """Has the kernel kill all processes of the node. A signal handler may call it."""
        assert self._first.stdin is not None
        self._first.stdin.close()

    def stop(self) -> None:
        """Ends the node, and waits for its processes."""
        self.halt()
        self._first.wait()
        assert self._first.stdout is not None
        self._first.stdout.close()
        namespaces, self._namespaces = self._namespaces, {}
        for fd in namespaces.values():
            os.close(fd)


def not_isolated(observed: str) -> RackspanError:
    """The error for a machine that cannot isolate nodes."""
    return environment_error(
        "a ducktape service gets no nodes, because they cannot be isolated from this machine",
        observed=observed,
        do="use Linux 5.12 or later with util-linux, and allow user namespaces "
        "(see kernel.apparmor_restrict_unprivileged_userns and user.max_user_namespaces)",
    )
