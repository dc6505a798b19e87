"""Shared connections of OpenSSH's own client: one a machine and cluster, kept between commands."""

import hashlib
import os
import subprocess
import tempfile
from contextlib import suppress
from pathlib import Path

from harness.backends.host import last_lines
from harness.common.errors import RackspanError, environment_error
from harness.common.paths import locked_wait
from harness.common.wait import WaitTimeout, wait_for
from harness.spec.inventory import Machine

LINGER = 120  # seconds that an unused connection is kept
OPTIONS = {
    "BatchMode": "yes",
    "StrictHostKeyChecking": "yes",
    "LogLevel": "ERROR",
    "ConnectTimeout": "15",
    "ServerAliveInterval": "5",
    "ServerAliveCountMax": "6",
    "ClearAllForwardings": "yes",
}
_END_SECONDS = 5.0


class Connection:
    """A connection to one machine, for one cluster: opened at its first use, shared by processes, closed at the end."""

    def __init__(self, machine: Machine, folder: Path) -> None:
        self.machine = machine
        self.target = f"{machine.user}@{address_of(machine)}" if machine.user else address_of(machine)
        self._known = folder / "known_hosts"
        key = hashlib.sha256(f"{folder}|{self.target}|{machine.port}".encode()).hexdigest()[:16]
        # a socket's path is short by law of the kernel, and a cluster's folder may be deep
        self.socket = Path(tempfile.gettempdir()) / f"rackspan-ssh-{os.getuid()}" / key

    def command(self, *more: str) -> list[str]:
        """The beginning of a command line of ssh, up to where the machine is named."""
        options = OPTIONS | {"ControlPath": _path_option(self.socket)}
        if self.machine.key:
            options |= {"IdentityFile": _path_option(self.machine.key), "IdentitiesOnly": "yes"}
        if self.machine.host_key:
            options |= {"UserKnownHostsFile": _path_option(self._known), "GlobalKnownHostsFile": "/dev/null"}
            if self.machine.port is None:  # otherwise ssh adds the port from its config to the name that it looks up
                options |= {"HostKeyAlias": address_of(self.machine)}
        given = [part for name, value in options.items() for part in ("-o", f"{name}={value}")]
        port = [] if self.machine.port is None else ["-p", str(self.machine.port)]
        return ["ssh", *given, *port, *more]

    @property
    def known_host(self) -> str:
        """The machine's line of a file of known hosts, if the inventory has its key."""
        port = self.machine.port
        name = address_of(self.machine) if port in (None, 22) else f"[{address_of(self.machine)}]:{port}"
        return f"{name} {self.machine.host_key}\n" if self.machine.host_key else ""

    def open(self) -> None:
        """Opens the shared connection if there is none. Raises RackspanError (exit code 4)."""
        if self.socket.exists():
            return
        self.socket.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with locked_wait(self.socket.with_suffix(".lock")), tempfile.TemporaryFile() as errors:
            if self.socket.exists():
                return
            keep = ["-o", "ControlMaster=yes", "-o", f"ControlPersist={LINGER}", "-N", "-f"]
            done = subprocess.run(
                [*self.command(*keep), self.target],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=errors,  # what stays in the background holds it open
                start_new_session=True,
            )
            self.socket.with_suffix(".lock").unlink(missing_ok=True)  # who waits for it finds the socket
            if done.returncode != 0:
                errors.seek(0)
                raise unreachable(self, last_lines(errors.read().decode(errors="replace")))

    def close(self) -> None:
        """Ends the shared connection; none there is success."""
        if self.socket.exists():
            subprocess.run([*self.command("-O", "exit"), self.target], capture_output=True)
            with suppress(WaitTimeout):  # it takes its socket away after it has answered
                wait_for("the shared connection to end", lambda: not self.socket.exists(), _END_SECONDS, every=0.02)


def _path_option(path: Path | str) -> str:
    """Returns a path as the value of an ssh option, which is split at spaces and in which % starts a token."""
    escaped = str(path).replace("\\", "\\\\").replace('"', '\\"').replace("%", "%%")
    return f'"{escaped}"'


def unreachable(connection: Connection, observed: str) -> RackspanError:
    """The machine cannot be entered."""
    port = connection.machine.port
    do = f"check that `ssh {connection.target}` works" + ("" if port is None else f" on port {port}")
    if "ost key verification failed" in observed or "REMOTE HOST IDENTIFICATION" in observed:
        do = "verify its host key out of band, then set `host_key` in the inventory or add it to known_hosts"
    elif "Permission denied" in observed:
        do = "set `user` and `key` in the inventory, and put the public key in that user's authorized_keys"
    return environment_error(
        f"cannot connect to {connection.target} with ssh", observed=observed or "no output from ssh", do=do
    )


def address_of(machine: Machine) -> str:
    """The address that ssh connects to; nodes of the machine may listen on another one."""
    return machine.ssh_address or machine.address
