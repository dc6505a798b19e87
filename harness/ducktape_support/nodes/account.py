"""The ducktape account of an isolated node. It behaves like one over ssh, but needs no server."""

import io
import logging
import os
import posixpath
import select
import socket
import subprocess
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from shlex import quote
from typing import IO, Any

from ducktape.cluster.linux_remoteaccount import LinuxRemoteAccount
from ducktape.cluster.remoteaccount import RemoteAccountSSHConfig, RemoteCommandError, SSHOutputIter

from harness.ducktape_support.nodes.fleet import FLEET
from harness.ducktape_support.nodes.sandbox import Sandbox

_CHANGED_WHILE_READ = 1  # exit code of tar


class NodeAccount(LinuxRemoteAccount):  # type: ignore[misc]  # ducktape has no types
    """`addresses` has all nodes of the cluster by name. Files pass through commands on the node, because its symbolic
    links would lead the driver to the user's files.
    """

    def __init__(self, name: str, node_type: str, addresses: Mapping[str, str]) -> None:
        super().__init__(RemoteAccountSSHConfig(name, hostname=addresses[name]), addresses[name], node_type=node_type)
        self._name = name
        self.addresses = addresses

    def __eq__(self, other: object) -> bool:
        return isinstance(other, NodeAccount) and other._name == self._name

    def __hash__(self) -> int:
        return hash(self._name)

    def __repr__(self) -> str:
        return f"NodeAccount({self._name})"

    def boot(self) -> Sandbox:
        """Starts the node unless it runs. Raises RackspanError."""
        return FLEET.node(self._name, self.addresses)

    def ssh(self, cmd: str, allow_fail: bool = False) -> int:
        """Runs a command to its end and returns its exit code. Raises RemoteCommandError."""
        return self._run(cmd, allow_fail)[0]

    def ssh_output(
        self, cmd: str, allow_fail: bool = False, combine_stderr: bool = True, timeout_sec: float | None = None
    ) -> bytes:
        """The output of a command. Raises RemoteCommandError, or TimeoutError."""
        errors = subprocess.STDOUT if combine_stderr else subprocess.PIPE
        return self._run(cmd, allow_fail, seconds=timeout_sec, stderr=errors)[1]

    def ssh_capture(
        self,
        cmd: str,
        allow_fail: bool = False,
        callback: Callable[[str], Any] | None = None,
        combine_stderr: bool = True,
        timeout_sec: float | None = None,
    ) -> SSHOutputIter:
        """The lines of a command as it prints them. Raises RemoteCommandError at the end of a failed one."""
        process = self._start(cmd, stderr=subprocess.STDOUT if combine_stderr else subprocess.DEVNULL)
        assert process.stdout is not None
        output = _Lines(process.stdout, timeout_sec)

        def lines() -> Iterator[Any]:
            for line in iter(output.readline, ""):
                yield line if callback is None else callback(line)
            if process.wait() != 0 and not allow_fail:
                raise RemoteCommandError(self, cmd, process.returncode, "")

        return SSHOutputIter(lines, output)

    def copy_from(self, src: str, dest: str) -> None:
        """Copies a file or folder into the folder `dest`, or to it if there is none. A missing one is passed over."""
        target = Path(dest, posixpath.basename(src.rstrip("/"))) if Path(dest).is_dir() else Path(dest)
        if self.isfile(src):
            target.parent.mkdir(parents=True, exist_ok=True)
            with target.open("wb") as file:
                self._run(f"cat -- {quote(src)}", stdout=file)
        elif self.isdir(src):
            target.mkdir(parents=True, exist_ok=True)
            pack = f"sudo tar -C {quote(src)} -cS --dereference --hard-dereference --mode=u+rwX --ignore-failed-read ."
            with subprocess.Popen(["tar", "-C", str(target), "-x", "--no-same-owner"], stdin=subprocess.PIPE) as tar:
                self._run(f"{pack}; [ $? -le {_CHANGED_WHILE_READ} ]", stdout=tar.stdin)
            if tar.returncode:
                raise OSError(f"cannot write {target}: tar exited with {tar.returncode}")

    def copy_to(self, src: str, dest: str) -> None:
        """Copies a local file or folder into the node's folder `dest`, or to it if there is none."""
        source = Path(src)
        target = posixpath.join(dest, source.name) if self.isdir(dest) else dest
        if source.is_dir():
            with subprocess.Popen(["tar", "-C", src, "-c", "--dereference", "."], stdout=subprocess.PIPE) as tar:
                self._run(f"mkdir -p -- {quote(target)} && tar -C {quote(target)} -x --no-same-owner", stdin=tar.stdout)
            if tar.returncode:
                raise OSError(f"cannot read {src}: tar exited with {tar.returncode}")
        else:
            with source.open("rb") as file:
                mode = source.stat().st_mode & 0o777 | 0o600
                self._run(f"{_writing(target)} && chmod {mode:o} -- {quote(target)}", stdin=file)

    def create_file(self, path: str, contents: str | bytes) -> None:
        """Writes a file, and creates its folder."""
        data = contents.encode() if isinstance(contents, str) else contents
        self._run(_writing(path), data=data, stdin=subprocess.PIPE)

    def open(self, path: str, mode: str = "r") -> io.BytesIO:
        """The content of a file. What is written to it reaches the node when it is closed."""
        is_new = "w" in mode or ("a" in mode and not self.exists(path))
        if not is_new and not self.isfile(path):
            raise FileNotFoundError(f"{self}: {path}")
        content = b"" if is_new else self._run(f"cat -- {quote(path)}")[1]
        if not set(mode) & set("wa+"):
            return io.BytesIO(content)
        file = _Written(content, lambda data: self.create_file(path, data))
        file.seek(0, os.SEEK_END if "a" in mode else os.SEEK_SET)
        return file

    def mkdir(self, path: str, mode: int = 0o755) -> None:
        """Makes a folder. Raises RemoteCommandError if its parent is missing."""
        self.ssh(f"mkdir -m {mode:o} -- {quote(path)}")

    def isdir(self, path: str) -> bool:
        """True if there is a folder."""
        return self._test(f"-d {quote(path)}")

    def isfile(self, path: str) -> bool:
        """True if there is a file."""
        return self._test(f"-f {quote(path)}")

    def islink(self, path: str) -> bool:
        """True if there is a symbolic link."""
        return self._test(f"-L {quote(path)}")

    def exists(self, path: str) -> bool:
        """True if there is anything of that name."""
        return self._test(f"-e {quote(path)} || -L {quote(path)}")

    def get_network_devices(self) -> list[str]:
        """The interfaces of every node."""
        return ["eth0", "lo"]

    @property
    def ssh_client(self) -> _Forwarding:
        """Only forwards ports of the node to the driver."""
        node = self.boot()
        return _Forwarding(lambda port: FLEET.network(self.addresses).listen(node.network, ("127.0.0.1", port)))

    @property
    def sftp_client(self) -> Any:
        """There is none."""
        raise NotImplementedError("this account has no sftp; use copy_from, copy_to, create_file and open")

    def _test(self, condition: str) -> bool:
        return self.ssh(f"[[ {condition} ]]", allow_fail=True) == 0

    def _start(self, cmd: str, **streams: Any) -> subprocess.Popen[bytes]:
        self._log(logging.DEBUG, f"Running ssh command: {cmd}")
        return self.boot().start(cmd, **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | streams)

    def _run(
        self,
        cmd: str,
        allow_fail: bool = False,
        data: bytes | None = None,
        seconds: float | None = None,
        **streams: Any,
    ) -> tuple[int, bytes]:
        process = self._start(cmd, **streams)
        try:
            out, errors = process.communicate(data, seconds)
        except subprocess.TimeoutExpired:
            raise TimeoutError(f"{self}: {cmd!r} did not end within {seconds} s") from None
        if process.returncode != 0 and not allow_fail:
            raise RemoteCommandError(self, cmd, process.returncode, errors or (out or b"")[-2000:])
        return process.returncode, out or b""


def _writing(path: str) -> str:
    return f"mkdir -p -- {quote(posixpath.dirname(path) or '.')} && cat > {quote(path)}"


class _Lines:
    """The output of a command, with the timeout that ducktape sets on an ssh channel."""

    def __init__(self, pipe: IO[bytes], seconds: float | None) -> None:
        self._pipe, self._seconds = pipe, seconds
        self._read = io.BytesIO()

    @property
    def channel(self) -> _Lines:
        return self

    def gettimeout(self) -> float | None:
        return self._seconds

    def settimeout(self, seconds: float | None) -> None:
        self._seconds = seconds

    def readline(self) -> str:
        line = self._read.readline()
        while not line.endswith(b"\n") and not self._pipe.closed:
            self._read = io.BytesIO(line)
            waiting = select.poll()
            waiting.register(self._pipe, select.POLLIN)
            if not waiting.poll(None if self._seconds is None else self._seconds * 1000):
                raise TimeoutError(f"no output within {self._seconds} s")
            if not (more := os.read(self._pipe.fileno(), 1 << 16)):
                self._pipe.close()
            self._read = io.BytesIO(line + more)
            line = self._read.readline()
        return line.decode(errors="replace")


class _Written(io.BytesIO):
    """A file that is saved when it is closed. Like that of sftp, it also takes text."""

    def __init__(self, content: bytes, save: Callable[[bytes], None]) -> None:
        super().__init__(content)
        self._save = save

    def write(self, data: Any) -> int:
        return super().write(data.encode() if isinstance(data, str) else data)

    def close(self) -> None:
        if not self.closed:
            self._save(self.getvalue())
        super().close()


class _Channel(socket.socket):
    origin_addr: Any = None


class _Forwarding:
    """The part of paramiko's client and transport with which Kafka's tests collect the metrics of a node."""

    def __init__(self, listen: Callable[[int], socket.socket]) -> None:
        self._listen = listen
        self._servers: dict[int, socket.socket] = {}

    def get_transport(self) -> _Forwarding:
        return self

    def request_port_forward(self, address: str, port: int) -> int:
        self._servers[port] = self._listen(port)
        return port

    def cancel_port_forward(self, address: str, port: int) -> None:
        if port in self._servers:
            self._servers.pop(port).close()

    def accept(self, timeout: float | None = None) -> _Channel | None:
        for server in select.select(list(self._servers.values()), [], [], timeout)[0]:
            connection, origin = server.accept()
            channel = _Channel(fileno=connection.detach())
            channel.origin_addr = origin
            return channel
        return None
