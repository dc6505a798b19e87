"""Machines that boot systemd inside a sandbox, each with its own disk, address and host name."""

import shutil
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from harness.common.wait import Pending, wait_for
from system_tests.labs.sandbox import Sandbox

_NETWORK = "198.18.0"

_CREATE = """
name=$1 address=$2
cd "/lab/machines/$name"
mount -t overlay -o lowerdir=/debian,upperdir=disk,workdir=work overlay root
ip netns add "$name"
ip link add "$name" type veth peer name eth0 netns "$name"
ip link set "$name" master lan up
ip -n "$name" address add "$address/24" dev eth0
ip -n "$name" link set eth0 up
ip -n "$name" link set lo up
"""

# systemd takes over the groups in which it starts, so each machine needs its own.
_BOOT = """
for hierarchy in /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
  if [ -d "$hierarchy" ]; then mkdir "$hierarchy/$2" && echo $$ > "$hierarchy/$2/cgroup.procs" || exit; fi
done
exec systemd-nspawn --quiet --boot --directory="/lab/machines/$1/root" --machine="$1" --register=no --keep-unit \
  --console=passive --link-journal=no --resolv-conf=off --timezone=off --rlimit="RLIMIT_NOFILE=$(ulimit -Hn)" \
  --network-namespace-path="/run/netns/$1"
"""

# The lab has no SSH server. Like ssh, this joins its arguments and gives them to a shell on the machine.
_SSH = """#!/bin/sh
while [ "$1" != -- ]; do shift; done
init=$(pgrep --parent "$(cat "/lab/pids/$2")" --exact systemd) || exit 255
shift 2
exec nsenter --target="$init" --all sh -c "$*"
"""


@dataclass(frozen=True)
class Machine:
    """A machine of a sandbox. Commands run on it as root."""

    box: Sandbox
    name: str

    def file(self, path: str) -> Path:
        """A file that the machine has written, as a path of this machine."""
        return self.box.files / "machines" / self.name / "disk" / path.lstrip("/")

    def run(self, script: str, stdin: str = "", seconds: float = 600) -> str:
        """The output of a shell script, which stops at the first error. Raises RackspanError."""
        return self.box.run("ssh", "--", self.name, f"set -e\n{script}", stdin=stdin, seconds=seconds)

    def copy(self, source: str, target: str) -> None:
        """Copies a file of the sandbox to the machine."""
        self.box.run("cp", source, f"/lab/machines/{self.name}/root{target}")

    def unit(self, name: str) -> dict[str, str]:
        """The properties of a systemd unit, such as MainPID."""
        lines = self.run(f"systemctl show --property=MainPID,ActiveState,NRestarts,Result {name}").splitlines()
        return dict(line.split("=", 1) for line in lines)

    def boot(self) -> None:
        """Connects and starts the machine, and waits for systemd. Raises WaitTimeout."""
        self.box.run("ip", "link", "set", self.name, "up")
        self.box.spawn(self.name, "sh", "-c", _BOOT, "sh", self.name, f"{self.name}-{uuid.uuid4().hex[:8]}")

        def booted() -> bool | Pending:
            done = self.box.attempt("ssh", "--", self.name, "systemctl is-system-running")
            return done.stdout.strip() in ("running", "degraded") or Pending(done.stdout + done.stderr)

        wait_for(f"{self.name} to boot", booted, 300, every=1, do=f"read {self.box.logs / self.name}.log")

    def fail(self) -> None:
        """Disconnects the machine and kills all of its processes, so that no peer is told. Its files stay intact."""
        self.box.run("ip", "link", "set", self.name, "down")
        supervisor = self.box.pid_of(self.name)
        self.box.run("kill", "-KILL", self.box.run("pgrep", "--parent", supervisor, "--exact", "systemd").strip())
        wait_for(f"{self.name} to be off", lambda: self.box.attempt("kill", "-0", supervisor).returncode != 0, 120)

    def save_logs(self, folder: Path, *paths: str) -> None:
        """Copies the journal, if the machine runs, and these of its folders."""
        target = folder / self.name
        target.mkdir(parents=True, exist_ok=True)
        journal = self.box.attempt("ssh", "--", self.name, "journalctl --no-pager")
        (target / "journal.log").write_text(journal.stdout + journal.stderr, encoding="utf-8")
        for source in filter(Path.is_dir, map(self.file, paths)):
            shutil.copytree(source, target / source.name, dirs_exist_ok=True)


def hosts_file(box: Sandbox) -> Path:
    """The /etc/hosts of the machines, for programs of this machine that use the network of the sandbox."""
    return box.files / "hosts"


def create_machines(box: Sandbox, names: Sequence[str], environment: Mapping[str, str]) -> list[Machine]:
    """Boots machines on one network with the sandbox, whose `ssh` reaches them. Every service gets `environment`."""
    addresses = {name: f"{_NETWORK}.{number}" for number, name in enumerate(names, 11)}
    hosts = "127.0.0.1 localhost lab\n" + "".join(f"{address} {name}\n" for name, address in addresses.items())
    box.run("cp", box.write(hosts_file(box).name, hosts), "/etc/hosts")
    box.run("chmod", "+x", box.write("bin/ssh", _SSH))
    box.run("sh", "-ec", f"ip link add lan up type bridge; ip address add {_NETWORK}.1/24 dev lan")
    variables = " ".join(f'"{name}={value}"' for name, value in environment.items())
    for name, address in addresses.items():
        files = {
            "etc/hostname": f"{name}\n",
            "etc/hosts": hosts,
            "etc/machine-id": f"{uuid.uuid4().hex}\n",
            "etc/systemd/system.conf.d/lab.conf": f"[Manager]\nDefaultEnvironment={variables}\n",
            "usr/local/bin/sudo": '#!/bin/sh\nexec "$@"\n',
        }
        for path, text in files.items():
            box.write(f"machines/{name}/disk/{path}", text)
        for part in ("work", "root"):
            (box.files / "machines" / name / part).mkdir()
        box.run("chmod", "-R", "u=rwX,go=rX", f"/lab/machines/{name}/disk")
        box.run("chmod", "+x", f"/lab/machines/{name}/disk/usr/local/bin/sudo")
        box.run("sh", "-ec", _CREATE, "sh", name, address)
    machines = [Machine(box, name) for name in names]
    for machine in machines:
        machine.boot()
    return machines
