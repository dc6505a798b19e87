"""Processes that take turns, so that all of them meet the same changes of the machine's speed.

A process connects to the socket that `RACKSPAN_TURNS` names. Before each turn it writes a byte and waits for one.
"""

import os
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from kpatch.errors import KpatchError

_POLL_S = 0.1


def take_turns(commands: Mapping[str, Sequence[str]], at_once: int) -> None:
    """Runs commands, by name, to their ends. `at_once` of them prepare side by side; turns begin when all are ready,
    in the order given and then backwards. Raises KpatchError if one fails; none is left running.
    """
    with ExitStack() as stack:
        players: list[_Player] = []
        for name, command in commands.items():
            if len(players) >= at_once:
                players[-at_once].wait_ready()
            players.append(stack.enter_context(_started(name, command)))
        for player in players[-at_once:]:
            player.wait_ready()
        while players:
            players = [player for player in players if player.turn()][::-1]


class _Player:
    """One process, and the socket on which it asks for turns."""

    def __init__(self, name: str, process: subprocess.Popen[bytes], listener: socket.socket, log: Path) -> None:
        self._name, self._process, self._socket, self._log = name, process, listener, log

    def wait_ready(self) -> None:
        """Waits until it asks for its first turn."""
        with self._socket as listener:  # closed: a second connection is refused instead of waiting for ever
            listener.settimeout(_POLL_S)
            while self._process.poll() is None:
                with suppress(TimeoutError):
                    self._socket, _ = listener.accept()
                    self._socket.recv(1)
                    return
        raise self._failure("exited before its first turn")

    def turn(self) -> bool:
        """Gives it a turn and waits for the end of that; false if it was its last one."""
        with suppress(ConnectionError):
            self._socket.sendall(b"\0")
            if self._socket.recv(1):
                return True
        if self._process.wait():
            raise self._failure("failed")
        return False

    def close(self) -> None:
        """Ends it, and the processes that it started."""
        self._socket.close()
        if self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()

    def _failure(self, what: str) -> KpatchError:
        output = self._log.read_text(errors="replace")[-4000:]
        observed = f"exit code {self._process.returncode}; last output:\n{output}"
        return KpatchError(f"{self._name} {what}", observed, "Fix the reported error")


@contextmanager
def _started(name: str, command: Sequence[str]) -> Iterator[_Player]:
    with tempfile.TemporaryDirectory(prefix="turns-") as folder, socket.socket(socket.AF_UNIX) as listener:
        address, log = str(Path(folder) / "socket"), Path(folder) / "log"
        listener.bind(address)
        listener.listen()
        with log.open("wb") as out:
            env = {**os.environ, "RACKSPAN_TURNS": address}
            process = subprocess.Popen(command, stdout=out, stderr=out, env=env, cwd=folder, start_new_session=True)
        player = _Player(name, process, listener, log)
        try:
            yield player
        finally:
            player.close()
