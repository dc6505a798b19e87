"""Profiles a running node of this machine: waits with Flight Recorder, and CPU time with async-profiler."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from harness.backends.host import last_lines
from harness.cluster.node import KafkaNode
from harness.common.errors import RackspanError
from harness.common.jvm_flags import QUICK
from harness.common.paths import locked_wait, project_root
from harness.recording import async_profiler

# Short waits add up, so all are recorded. A read or write below the threshold only copies from or to the page cache.
_EVERY = {"threshold": "0 ms", "stackTrace": "true"}
_SLOW = {"threshold": "200 us", "stackTrace": "true"}
_EVENTS = {
    "jdk.ThreadAllocationStatistics": {"period": "everyChunk"},  # names every thread
    **dict.fromkeys(("jdk.JavaMonitorEnter", "jdk.JavaMonitorWait", "jdk.ThreadPark", "jdk.ThreadSleep"), _EVERY),
    "jdk.FileForce": _EVERY,
    **dict.fromkeys(("jdk.FileRead", "jdk.FileWrite"), _SLOW),
}
_NAME, _SECONDS = "rackspan", 120
_SAMPLES, _WAITS = "samples.jfr", "waits.jfr"


@dataclass(frozen=True)
class ThreadTime:
    """The kernel's name of a thread, and its CPU time."""

    name: str
    us: float

    def since(self, earlier: ThreadTime | None) -> ThreadTime:
        """The time after an earlier reading. A thread without one has started since."""
        return ThreadTime(self.name, self.us - (earlier.us if earlier else 0))


def thread_times(node: KafkaNode) -> dict[int, ThreadTime]:
    """The threads of a node, by the id that they have inside its process namespace. Raises RackspanError."""
    found = {}
    for task in Path(f"/proc/{_pid(node)}/task").glob("*"):
        with suppress(OSError):  # it has ended
            name, inner_id = _identity(task)
            found[inner_id] = ThreadTime(name, int((task / "schedstat").read_bytes().split()[0]) / 1000)
    return found


def start(node: KafkaNode) -> None:
    """Starts both recordings. Their files are in the node's folder. Raises RackspanError."""
    root = Path(node.host.root)
    async_profiler.unpack(root)
    events = "".join(_event(name, values | {"enabled": "true"}) for name, values in _EVENTS.items())
    settings = root / "waits.jfc"
    settings.write_text(f'<?xml version="1.0"?>\n<configuration version="2.0">\n{events}</configuration>\n')
    commands = [
        f'JFR.configure stackdepth=256 repositorypath="{root / "waits"}"',
        f'JFR.start name={_NAME} settings="{settings}"',
        # This timer needs no rights, and no list of threads, whose ids in /proc are wrong in a process namespace.
        async_profiler.command(root, f"start,event=itimer,interval=1ms,jfr,file={root / _SAMPLES}"),
    ]
    _jcmd(node, commands, "Started recording")


def stop(node: KafkaNode) -> list[Path]:
    """Ends both recordings, and returns their files. Raises RackspanError."""
    root = Path(node.host.root)
    commands = [async_profiler.command(root, "stop"), f'JFR.stop name={_NAME} filename="{root / _WAITS}"']
    _jcmd(node, commands, "Stopped recording")
    return [root / _SAMPLES, root / _WAITS]


def _event(name: str, values: dict[str, str]) -> str:
    settings = "".join(f'<setting name="{key}">{value}</setting>' for key, value in values.items())
    return f'<event name="{name}">{settings}</event>\n'


def _jcmd(node: KafkaNode, commands: list[str], success: str) -> None:
    """The exit code of jcmd does not show whether a command failed."""
    pid = _pid(node)
    command = ["jcmd", *(f"-J{flag}" for flag in QUICK), str(pid), "\n".join(commands)]
    try:
        with _own_socket(pid):
            done = subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=_SECONDS)
        printed = done.stdout + done.stderr
    except (OSError, subprocess.TimeoutExpired) as e:
        printed = str(e)
    if success not in printed or "return code: 0" not in printed:
        raise RackspanError(
            f"cannot profile {node.name}",
            observed=last_lines(printed) or "jcmd printed nothing",
            do="run the brokers on a JDK that has jcmd and Flight Recorder, and lets agents attach",
        )


@contextmanager
def _own_socket(pid: int) -> Iterator[None]:
    """Makes sure that jcmd reaches this JVM. Raises OSError.

    A JVM names its socket in /tmp after the id that it sees, which nodes in process namespaces share. So these take
    turns, and each has its socket only during its turn. The JVM creates it again for the next command.
    """
    _, inner_id = _identity(Path(f"/proc/{pid}"))
    if inner_id == pid:
        yield
        return
    socket = Path(f"/proc/{pid}/root/tmp/.java_pid{inner_id}")
    with locked_wait(project_root() / "build" / "attach.lock"):
        if socket.exists():
            raise FileExistsError(f"/tmp/{socket.name} may belong to another JVM")
        try:
            yield
        finally:
            socket.unlink(missing_ok=True)


def _identity(task: Path) -> tuple[str, int]:
    """The name of a thread or process in /proc, and its id inside its process namespace."""
    lines = (task / "status").read_text(errors="replace").splitlines()
    status = {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}
    return status["Name"], int(status.get("NSpid", task.name).split()[-1])


def _pid(node: KafkaNode) -> int:
    process = node.look()[0]
    if process is None:
        raise RackspanError(f"cannot profile {node.name}", observed="it is not running", do=f"read {node.console_file}")
    return process.pid
