"""The network of a test's nodes: one bridge, which leads nowhere else, and the driver's ways onto it."""

import ipaddress
import multiprocessing
import os
import signal
import socket
import threading
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from typing import Any

from harness.backends.network import namespaces
from harness.common.process_tree import end_with_parent

_SUBNET = ipaddress.ip_network("198.19.0.0/16")  # reserved for benchmarks; the netns backend has 198.18
DRIVER = str(_SUBNET[-2])
_BRIDGE = "nodes"
Endpoint = tuple[str, int]


def address_of(number: int) -> str:
    """The address of a slot, from 1."""
    return str(_SUBNET[number])


class Network:
    """A network namespace with a bridge, and a thread that works in it. Raises OSError."""

    def __init__(self, addresses: Mapping[str, str]) -> None:
        from harness.backends.network import bridges  # here, as most tests need no netlink

        self._bridges = bridges
        self._addresses = addresses
        self._thread = ThreadPoolExecutor(1, "network of nodes")
        self._file, self._identity = self._run(self._create)
        self._lead_sockets()

    def join(self) -> None:
        """Moves the calling thread here, with the threads and programs that it starts later."""
        namespaces.enter_network(f"/proc/self/fd/{self._file}")

    def attach(self, node: int, address: str) -> None:
        """Connects the network of a node, given as an open file."""
        port = f"node{int(ipaddress.ip_address(address)) & 0xFFFF}-{os.fstat(node).st_ino % 10_000}"
        self._run(partial(self._bridges.attach, node, port, _BRIDGE, address, DRIVER, _SUBNET.prefixlen))

    def listen(self, node: int, endpoint: Endpoint) -> socket.socket:
        """A server socket of this process in a node's network. The node gets the address if it lacks it."""

        def create() -> socket.socket:
            with self._bridges.inside(node):
                if not ipaddress.ip_address(endpoint[0]).is_loopback:
                    self._bridges.add_local_address(endpoint[0])
                return socket.create_server(endpoint)

        return self._run(create)

    def _run[T](self, work: Callable[[], T]) -> T:
        return self._thread.submit(work).result()

    def _create(self) -> tuple[int, tuple[int, int]]:
        if multiprocessing.parent_process() is not None:
            end_with_parent(signal.SIGKILL)  # A killed ducktape would leave its test running, and so the nodes.
        file = self._bridges.build_single(_BRIDGE, DRIVER, _SUBNET.prefixlen)
        return file, namespaces.network()

    def _lead_sockets(self) -> None:
        """Lets Python code resolve the nodes' names, and connect to nodes from threads in other networks."""
        resolve, nodes = socket.getaddrinfo, set(self._addresses.values())
        by_name = socket.gethostbyname

        def leading[T](connect: Callable[[socket.socket, Any], T]) -> Callable[[socket.socket, Any], T]:
            def led(client: socket.socket, to: Any) -> T:
                if client.family == socket.AF_INET and (address := self._addresses.get(to[0], to[0])) in nodes:
                    to = (address, to[1])
                    if namespaces.network() != self._identity:
                        with self._run(partial(socket.socket, client.family, client.type)) as here:
                            here.setblocking(os.get_blocking(client.fileno()))
                            os.dup2(here.fileno(), client.fileno(), inheritable=False)
                return connect(client, to)

            return led

        replacements = (
            (socket, "getaddrinfo", lambda host, *a, **k: resolve(self._addresses.get(host, host), *a, **k)),
            (socket, "gethostbyname", lambda host: by_name(self._addresses.get(host, host))),
            (socket.socket, "connect", leading(socket.socket.connect)),
            (socket.socket, "connect_ex", leading(socket.socket.connect_ex)),
        )
        for owner, name, replacement in replacements:
            setattr(owner, name, replacement)
        for name in ("no_proxy", "NO_PROXY"):
            os.environ[name] = ",".join(filter(None, [os.environ.get(name), *self._addresses, *sorted(nodes)]))


def relay(server: socket.socket, to: Endpoint) -> None:
    """Passes the connections of a server socket on to an endpoint in the calling thread's network, until it closes."""

    def copy(source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while data := source.recv(1 << 16):
                target.sendall(data)
        with suppress(OSError):
            target.shutdown(socket.SHUT_WR)

    def serve(client: socket.socket) -> None:
        with client, suppress(OSError), socket.create_connection(to) as onward:
            for end in (client, onward):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            back = _in_background(copy, onward, client)
            copy(client, onward)
            back.join()

    def accept() -> None:
        with server, suppress(OSError):
            while True:
                _in_background(serve, server.accept()[0])

    _in_background(accept)


def _in_background(work: Callable[..., None], *arguments: Any) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread
