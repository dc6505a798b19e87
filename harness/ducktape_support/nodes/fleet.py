"""The nodes of the test that runs in this process. Each starts when it is first needed."""

import atexit
import fcntl
import os
import shutil
import socket
import sys
import tempfile
import threading
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from harness.backends.network import namespaces
from harness.common.errors import RackspanError
from harness.common.paths import locked_wait, project_root, state_home
from harness.ducktape_support.nodes import layout
from harness.ducktape_support.nodes.network import DRIVER, Endpoint, Network, relay
from harness.ducktape_support.nodes.sandbox import Sandbox, not_isolated


class Fleet:
    """`folders` are added to each node that starts, by their paths there. `endpoints` are the listeners of the test's
    Rackspan clusters, which nodes reach through this process.
    """

    def __init__(self) -> None:
        self.folders: dict[str, Path] = {}
        self.endpoints: frozenset[Endpoint] = frozenset()
        self._lock = threading.RLock()
        self._network: Network | None = None
        self._folder: tuple[Path, int] | None = None  # with the open file that locks it
        self._layout: dict[str, Path] = {}
        self._nodes: dict[str, Sandbox] = {}
        self._relays: dict[tuple[str, Endpoint], socket.socket] = {}
        self._halted = False

    @property
    def kafka(self) -> Path:
        """The driver's path of the nodes' /opt/kafka-dev, once a node runs."""
        return self._layout[layout.DEV]

    def network(self, addresses: Mapping[str, str]) -> Network:
        """The network of nodes with these names and addresses. Raises RackspanError."""
        with self._lock:
            if self._network is None:
                if not namespaces.capable():
                    raise not_isolated("this process has no user namespace; `rackspan test` makes one where it may")
                try:
                    self._network = Network(addresses)
                except OSError as e:
                    raise not_isolated(f"cannot create a network: {e}") from e
                atexit.register(self.end)
            return self._network

    def node(self, name: str, addresses: Mapping[str, str]) -> Sandbox:
        """The running node of that name. Raises RackspanError."""
        with self._lock:
            if self._halted:
                raise RackspanError(f"node {name} has ended", observed="the test was interrupted", do="run it again")
            network = self.network(addresses)
            if name not in self._nodes:
                self._nodes[name] = self._start(name, addresses, network)
            node = self._nodes[name]
            for endpoint in self.endpoints:
                if (name, endpoint) not in self._relays:
                    self._relays[name, endpoint] = network.listen(node.network, endpoint)
                    relay(self._relays[name, endpoint], endpoint)
            return node

    def offer(self, endpoints: Iterable[Endpoint]) -> None:
        """Lets nodes reach these listeners from their next command on. Names of hosts are left out."""
        self.endpoints |= {endpoint for endpoint in endpoints if endpoint[0].replace(".", "").isdigit()}

    def halt(self) -> None:
        """Kills all nodes, and starts no more. A signal handler may call it."""
        self._halted = True
        for node in list(self._nodes.values()):
            node.halt()

    def end(self) -> None:
        """Ends all nodes, and removes their files."""
        with self._lock:
            while self._relays:
                with suppress(OSError):
                    self._relays.popitem()[1].shutdown(socket.SHUT_RDWR)
            for node in self._nodes.values():
                node.halt()
            while self._nodes:
                self._nodes.popitem()[1].stop()
            if self._folder is not None:
                shutil.rmtree(self._folder[0], ignore_errors=True)
                os.close(self._folder[1])
                self._folder = None

    def _start(self, name: str, addresses: Mapping[str, str], network: Network) -> Sandbox:
        if self._folder is None:
            self._folder = _new_folder()
            self._layout = layout.lay_out(self._folder[0] / ".layout")
        own = self._layout | self.folders
        hosts = {"localhost": "127.0.0.1", "driver": DRIVER, **addresses}
        settings = {
            "own": {target: str(source) for target, source in own.items()},
            "used": sorted(map(str, _used() | layout.linked(own.values()))),
            "current": str(Path.cwd()),
            "hidden": str(self._folder[0].parent),
            "files": {
                "/etc/hosts": "".join(f"{address} {host}\n" for host, address in hosts.items()),
                "/etc/hostname": f"{name}\n",
                "/etc/resolv.conf": "",
            },
        }
        node = Sandbox(name, self._folder[0] / f"node-{len(self._nodes)}", settings, layout.environment())
        try:
            network.attach(node.network, addresses[name])
        except Exception as e:  # pyroute2 has errors of its own
            node.stop()
            raise not_isolated(f"cannot connect a node: {e}") from e
        return node


FLEET = Fleet()


def _used() -> set[Path]:
    """The folders that a test's commands are likely to name."""
    listed = (os.environ.get(name, "") for name in ("PATH", "JAVA_HOME", "HOME"))
    paths: list[str | Path] = [Path.cwd(), project_root(), state_home(), sys.prefix, sys.base_prefix, *sys.path]
    paths += [entry for value in listed for entry in value.split(os.pathsep) if entry]
    return {form for path in paths for form in (Path(path).absolute(), Path(os.path.realpath(path)))}


def _new_folder() -> tuple[Path, int]:
    """Creates and locks a folder for the files of nodes. It removes those that killed tests have left."""
    parent = state_home() / "ducktape-nodes"
    with locked_wait(parent / "lock"):
        for left in parent.glob("test-*"):
            with suppress(OSError):
                held = os.open(left, os.O_RDONLY)
                try:
                    fcntl.flock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    shutil.rmtree(left)
                finally:
                    os.close(held)
        folder = Path(tempfile.mkdtemp(prefix="test-", dir=parent))
        held = os.open(folder, os.O_RDONLY)
        fcntl.flock(held, fcntl.LOCK_EX)
    return folder, held
