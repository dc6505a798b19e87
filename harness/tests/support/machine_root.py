"""A root folder with a Debian of its own, and commands that run in it as on a machine of its own.

Processes, mounts and shared memory are the machine's own and end with the command; the network is this machine's.
"""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from harness.common.errors import RackspanError, environment_error
from harness.distribution import jdk
from harness.distribution.packages import RELEASE, mirror
from harness.tests.support.commands import in_background

INCLUDED = "git,ca-certificates"
# How this machine reaches registries: files of the system, files of a home, and variables of the environment.
_SYSTEM_FILES = ("/etc/apt", "/etc/pip.conf", "/etc/npmrc", "/usr/local/share/ca-certificates", "/etc/resolv.conf")
HOME_FILES = (
    ".config/pip",
    ".pip",
    ".m2/settings.xml",
    ".gradle/init.d",
    ".gradle/init.gradle",
    ".gradle/gradle.properties",
    ".npmrc",
    ".config/go",
)
_VARIABLES = re.compile(
    r"(?i)pip_.*|npm_config_.*|go(proxy|nosumdb|sumdb|flags)|.*_proxy|.*ca_bundle|.*ca_?(certs|info)"
)
_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# The first process of the machine: its mounts, then its root. An ordinary user may make user namespaces below a root
# that was pivoted to, and not in one that was changed by chroot.
_BEGIN = """set -e
mount --bind "$1" "$1"
cd "$1"
mkdir -p proc sys dev tmp run .before
mount -t proc proc proc
mount --rbind /sys sys
mount --rbind /dev dev
mount -t tmpfs -o mode=1777 tmpfs dev/shm
mount -t tmpfs -o mode=1777 tmpfs tmp
mount -t tmpfs -o mode=755 tmpfs run
pivot_root . .before
umount --lazy /.before
cd "$2"
shift 2
"$@"
exit $?
"""


@dataclass(frozen=True)
class Ran:
    """Exit code of a command and the file that has its output; `code` is None if its time was over."""

    code: int | None
    log: Path

    @property
    def tail(self) -> str:
        """The last lines of the output."""
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-40:])


class MachineRoot:
    """The root folder of a machine."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def run(
        self, command: Sequence[str], log: Path, *, user: str = "root", place: str = "/", seconds: float = 600
    ) -> Ran:
        """Runs a command as one that a script has begun in the background; it is ended when its time is over, or when
        this process is interrupted.
        """
        home = "/root" if user == "root" else f"/home/{user}"
        environment = registry_variables() | {"HOME": home, "USER": user, "PATH": _PATH, "LANG": "C.UTF-8"}
        become = [] if user == "root" else ["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups"]
        own = ["unshare", "--mount", "--propagation=private", "--pid", "--ipc", "--fork", "--kill-child"]
        begin = ["bash", "-c", _BEGIN, "bash", str(self.folder), place, *become]
        with log.open("ab") as out:
            process = subprocess.Popen(
                [*own, *begin, *command],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
                env=environment,
                start_new_session=True,
                preexec_fn=in_background,
            )
            try:
                return Ran(process.wait(seconds), log)
            except subprocess.TimeoutExpired:
                return Ran(None, log)
            finally:
                process.kill()  # and with it everything on the machine
                process.wait()

    def copy_to(self, other: Path) -> MachineRoot:
        """Another machine with the same files."""
        subprocess.run(["cp", "-a", "--reflink=auto", str(self.folder), str(other)], check=True)
        return MachineRoot(other)

    def add_languages(self) -> None:
        """Copies the Python and the JDK of this machine, which Debian 12 has no packages for."""
        java = jdk.find_jdk()
        assert java is not None
        shutil.copytree(sys.base_prefix, self.folder / "opt/python", symlinks=True)
        shutil.copytree(java, self.folder / "usr/lib/jvm/jdk-25-local", ignore_dangling_symlinks=True)
        (self.folder / "usr/local/bin/python3").symlink_to("/opt/python/bin/python3")

    def add_user(self, name: str, log: Path) -> None:
        """Adds an ordinary user who reaches registries as root does."""
        self._must(["useradd", "--create-home", "--shell", "/bin/bash", name], log)
        _copy_home(self.folder / "home" / name)
        self._must(["chown", "-R", f"{name}:", f"/home/{name}"], log)

    def _must(self, command: Sequence[str], log: Path) -> None:
        ran = self.run(command, log, seconds=120)
        if ran.code != 0:
            raise RackspanError(f"{' '.join(command)} failed", observed=ran.tail, do=f"read {log}")


def make_root(folder: Path, log: Path, seconds: float = 1200) -> MachineRoot:
    """Installs the smallest Debian with git, configured to reach registries as this machine does. Raises
    RackspanError (exit code 4 without the means).
    """
    program = shutil.which("debootstrap", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")
    if os.geteuid() != 0 or program is None:
        raise environment_error(
            "cannot make an empty machine",
            observed="this is not root" if os.geteuid() else "there is no debootstrap",
            do="run it as root on Debian or Ubuntu, with the package debootstrap",
        )
    own = ["unshare", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child", "--mount-proc"]
    command = [*own, program, "--variant=minbase", f"--include={INCLUDED}", RELEASE, str(folder), mirror()]
    with log.open("ab") as out:
        try:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out, timeout=seconds)
        except subprocess.TimeoutExpired as e:
            raise RackspanError("debootstrap did not end", observed=f"{seconds} s are over", do=f"read {log}") from e
    root = MachineRoot(folder)
    if done.returncode:
        raise RackspanError("debootstrap failed", observed=Ran(done.returncode, log).tail, do=f"read {log}")
    # Debian's installer writes this file, debootstrap does not; the name of the machine is in it on some machines only.
    (folder / "etc/hosts").write_text("127.0.0.1 localhost\n::1 localhost\n")
    (folder / "etc/apt/sources.list").unlink(
        missing_ok=True
    )  # debootstrap's: apt warns of what this machine's names too
    for name in _SYSTEM_FILES:
        _copy(Path(name), folder / name.lstrip("/"))
    for value in map(Path, registry_variables().values()):
        if value.is_absolute() and not (folder / value.relative_to("/")).exists():
            _copy(value, folder / value.relative_to("/"))
    _copy_home(folder / "root")
    (folder / "root").chmod(0o700)
    root._must(["update-ca-certificates"], log)
    return root


def registry_variables() -> dict[str, str]:
    """Variables of this process by which programs reach registries."""
    return {name: value for name, value in os.environ.items() if _VARIABLES.fullmatch(name)}


def _copy_home(home: Path) -> None:
    for name in HOME_FILES:
        _copy(Path.home() / name, home / name)


def _copy(source: Path, target: Path) -> None:
    if source.is_dir():
        shutil.copytree(source, target, dirs_exist_ok=True)
    elif source.exists():
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(source, target)
