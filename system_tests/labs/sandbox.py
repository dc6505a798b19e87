"""A Debian in its own network, mount, process, host name, IPC and cgroup namespaces, with no route out.

Inside, the root is a writable copy of the cached Debian, /debian is that Debian itself, and /lab is the folder
`Sandbox.files` of this machine. Machine-wide kernel settings are read-only.
"""

import contextlib
import hashlib
import json
import os
import shlex
import shutil
import signal
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from harness.common.errors import Exit, RackspanError, environment_error, usage_error
from harness.common.paths import locked
from harness.common.process_tree import children, end_with_parent
from harness.common.progress import Progress
from harness.common.wait import Pending, wait_for
from harness.distribution.packages import debian_root
from system_tests.labs import cgroups

PATH = "/lab/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_INIT = Path(__file__).with_name("sandbox_init.sh")
_NAMESPACES = ("--net", "--mount", "--pid", "--uts", "--ipc", "--cgroup")
_JOIN = 'while [ "$1" != -- ]; do echo $$ > "$1/cgroup.procs" || exit; shift; done; shift; exec "$@"'


def obstacle() -> str | None:
    """Why this machine cannot run a sandbox, or None if it can."""
    if os.geteuid() != 0:
        return "a lab needs root"
    if not any(hierarchy.kind == "cgroup" for hierarchy in cgroups.hierarchies()):
        return "a lab needs cgroup v1 (boot with systemd.unified_cgroup_hierarchy=0)"
    if subprocess.run(["unshare", *_NAMESPACES, "--fork", "true"], capture_output=True).returncode:
        return "a lab needs the right to create namespaces"
    return None


class Sandbox:
    """A running sandbox. `Sandbox(folder)` attaches to the one that another process keeps running."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder.resolve()
        self.files = self.folder / "files"
        self.logs = self.files / "logs"
        state = _state(self.folder)
        self._groups = [Path(group) for group in state.get("groups", ())]
        self._pid = state.get("pid", "")
        if not self._groups or not _is_member(self._pid, self._groups[0]):
            raise usage_error(f"no lab runs in {folder}", observed="its first process is gone", do="start the lab")

    @classmethod
    @contextlib.contextmanager
    def running(cls, folder: Path, progress: Progress, binds: Mapping[str, Path] | None = None) -> Iterator[Sandbox]:
        """Runs a sandbox whose files are in `folder`; `binds` maps paths inside to folders that it may read.

        Its processes end with the calling thread, even if that is killed. The next start removes what a killed one
        left. Only `logs` remains afterwards. Raises RackspanError.
        """
        if reason := obstacle():
            raise environment_error("cannot start a lab", observed=reason, do="run it on another machine")
        debian, folder = debian_root(progress), folder.resolve()
        with locked(folder / "lock", busy=f"a lab already runs in {folder}"), contextlib.ExitStack() as stack:
            _clean(folder)
            shutil.rmtree(folder / "logs", ignore_errors=True)
            stack.callback(_clean, folder)
            _start(folder, debian, binds or {}, stack)
            yield cls(folder)

    def command(self, arguments: Sequence[str], environment: Mapping[str, str] | None = None) -> list[str]:
        """The command of this machine that runs `arguments` inside."""
        variables = {"PATH": PATH, "HOME": "/root", "LANG": "C.UTF-8", **(environment or {})}
        enter = ["nsenter", f"--target={self._pid}", *_NAMESPACES, "env", "-i"]
        return _in_groups(self._groups, [*enter, *(f"{name}={value}" for name, value in variables.items()), *arguments])

    def in_network(self, arguments: Sequence[str]) -> list[str]:
        """The command that runs a program of this machine with the network and the name servers of the sandbox."""
        script = 'mount --bind "$1" /etc/resolv.conf && shift && exec "$@"'
        resolver = ["sh", "-c", script, "sh", str(self.folder / "upper/etc/resolv.conf")]
        return ["nsenter", f"--target={self._pid}", "--net", "unshare", "--mount", *resolver, *arguments]

    def attempt(self, *arguments: str, stdin: str = "", seconds: float = 120) -> subprocess.CompletedProcess[str]:
        """Runs a command inside, whatever its exit code. Raises RackspanError (exit code 3) after `seconds`."""
        limited = self.command(["timeout", "--kill-after=10", str(seconds), *arguments])
        done = subprocess.run(limited, input=stdin, capture_output=True, text=True, errors="replace")
        if done.returncode == 124:
            raise self._failure(arguments, f"did not end in {seconds:g} s", done, Exit.TIMEOUT)
        return done

    def run(self, *arguments: str, stdin: str = "", seconds: float = 120) -> str:
        """The output of a command that must succeed inside. Raises RackspanError."""
        done = self.attempt(*arguments, stdin=stdin, seconds=seconds)
        if done.returncode:
            raise self._failure(arguments, f"exited with {done.returncode}", done, Exit.FAILED)
        return done.stdout

    def spawn(self, name: str, *arguments: str) -> None:
        """Starts a daemon inside. It appends to `logs`/NAME.log, writes its inner pid to /lab/pids/NAME, and ends with
        the sandbox at the latest.
        """
        script = 'name=$1; shift; setsid "$@" >> "/lab/logs/$name.log" 2>&1 < /dev/null & echo $! > "/lab/pids/$name"'
        self.run("sh", "-c", script, "sh", name, *arguments)

    def pid_of(self, name: str) -> str:
        """The pid inside of the daemon that was last spawned with this name."""
        return (self.files / "pids" / name).read_text().strip()

    def write(self, name: str, text: str) -> str:
        """Writes a file below /lab and returns its path inside."""
        file = self.files / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        return f"/lab/{name}"

    def _failure(
        self, arguments: Sequence[str], how: str, done: subprocess.CompletedProcess[str], code: Exit
    ) -> RackspanError:
        return RackspanError(
            f"`{shlex.join(arguments)[:300]}` {how} in the lab",
            observed="\n".join((done.stdout + done.stderr).splitlines()[-20:]) or "no output",
            do=f"read the logs below {self.folder}",
            code=code,
        )


def _start(folder: Path, debian: Path, binds: Mapping[str, Path], stack: contextlib.ExitStack) -> None:
    hierarchies = cgroups.hierarchies()
    name = f"rackspan-lab-{hashlib.sha256(bytes(folder)).hexdigest()[:12]}"
    groups = [hierarchy.group / name for hierarchy in hierarchies]
    state: dict[str, object] = {"groups": list(map(str, groups))}
    (folder / "state.json").write_text(json.dumps(state))
    for group in groups:
        cgroups.create(group)
    for part in ("logs", "pids", "bin"):
        (folder / "files" / part).mkdir(parents=True)
    mounts = [word for h in hierarchies for word in ("cgroup", h.folder.name, h.kind, h.options)]
    mounts += [word for target, source in binds.items() for word in ("bind", str(source), target)]
    unshare = ["unshare", *_NAMESPACES, "--propagation=private", "--fork", "--kill-child"]
    log = folder / "files/logs/sandbox.log"
    with log.open("wb") as out:
        process = subprocess.Popen(
            _in_groups(groups, [*unshare, "bash", str(_INIT), str(debian), str(folder), *mounts]),
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=out,
            env={"PATH": PATH},
            start_new_session=True,  # Ctrl-C reaches only the caller, which can then collect logs
            preexec_fn=lambda: end_with_parent(signal.SIGKILL),
        )
    stack.callback(process.wait)
    stack.callback(process.kill)

    def started() -> bool | Pending:
        if process.poll() is not None:
            raise environment_error("cannot start a lab", observed=log.read_text(), do="run it on another machine")
        return (folder / "files/.started").exists() or Pending("mounting")

    wait_for("the lab's namespaces", started, 120, at_once=RackspanError, do=f"read {log}")
    (folder / "state.json").write_text(json.dumps(state | {"pid": str(children(process.pid)[0])}))


def _clean(folder: Path) -> None:
    """Removes the groups and files of a sandbox that has been told to end. Its mounts ended with its namespace."""
    cgroups.remove(Path(group) for group in _state(folder).get("groups", ()))
    if (folder / "files/logs").is_dir():
        shutil.rmtree(folder / "logs", ignore_errors=True)
        (folder / "files/logs").rename(folder / "logs")
    for part in ("files", "lower", "upper", "work", "root"):
        shutil.rmtree(folder / part, ignore_errors=True)
    (folder / "state.json").unlink(missing_ok=True)


def _state(folder: Path) -> dict[str, Any]:
    try:
        return dict(json.loads((folder / "state.json").read_text()))
    except FileNotFoundError, ValueError:
        return {}


def _is_member(pid: str, group: Path) -> bool:
    """Guards against a pid that now belongs to another process."""
    try:
        return bool(pid) and group.name in Path(f"/proc/{pid}/cgroup").read_text()
    except OSError:
        return False


def _in_groups(groups: Sequence[Path], command: Sequence[str]) -> list[str]:
    return ["sh", "-c", _JOIN, "sh", *map(str, groups), "--", *command]
