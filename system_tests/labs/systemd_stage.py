"""The systemd stage: the Debian package on three machines, with failures and upgrades that the checker judges.

python -m system_tests.labs.systemd_stage [--results FOLDER] [LAB...]
"""

import argparse
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.distribution.locate import find
from system_tests.labs import systemd_phases as phases
from system_tests.labs.debian_packages import write_package
from system_tests.labs.sandbox import Sandbox
from system_tests.labs.stage import run_child, run_stage
from system_tests.labs.systemd_cluster import HOSTS, JVM, SystemdCluster
from system_tests.labs.systemd_machine import create_machines, hosts_file
from system_tests.lib.releases import PREVIOUS, has_release, release

FOLDER = project_root() / "build" / "systemd-lab"
# Each lab has new machines, on which its phases run in order.
LABS: dict[str, Sequence[Callable[[SystemdCluster, Path, Progress], None]]] = {
    "readme": (phases.install, phases.fail, phases.restart),
    "release": (phases.install_release, phases.upgrade),
}
_WITH_HOSTS = ("sh", "-c", 'mount --bind "$1" /etc/hosts && shift && exec "$@"', "sh")


def main() -> int:
    """Returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m system_tests.labs.systemd_stage")
    parser.add_argument("labs", metavar="LAB", nargs="*", help=f"default: {' '.join(LABS)}")
    parser.add_argument("--results", type=Path, default=project_root() / "results" / "systemd")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := [name for name in options.labs if name not in LABS]:
        parser.error(f"no lab {', '.join(unknown)}; choose from {', '.join(LABS)}")
    work = _run_phases if options.inside else _run_lab

    def run_all(progress: Progress) -> None:
        for name in options.labs or LABS:
            work(name, options.results.resolve(), progress)

    return run_stage(run_all, None if options.inside else options.results)


def _run_lab(name: str, results: Path, progress: Progress) -> None:
    if name == "release" and not has_release(PREVIOUS):
        progress.note(f"skipped: the upgrade, because commit {PREVIOUS} is not in the git history")
        return
    with Sandbox.running(FOLDER, progress) as box:
        with progress.step("packages built"):
            write_package(find("rackspan"), box.files / Path(phases.CURRENT).name)
            if name == "release":
                write_package(release(PREVIOUS), box.files / Path(phases.RELEASED).name, PREVIOUS)
            box.run("dpkg", "--install", phases.CURRENT, seconds=600)
        with progress.step("machines booted"):
            machines = create_machines(box, HOSTS, JVM)
        # The clients must reach the brokers by name, so the phases run in a process with the lab's network.
        command = [sys.executable, "-m", __spec__.name, "--inside", f"--results={results}", name]
        inside = box.in_network([*_WITH_HOSTS, str(hosts_file(box)), *command])
        try:
            run_child(inside, f"the systemd lab {name}", f"read the error above, and the logs in {results}")
        finally:
            for machine in machines:
                machine.save_logs(results / f"{name}-logs", "/var/log/rackspan-kafka")


def _run_phases(name: str, results: Path, progress: Progress) -> None:
    cluster = SystemdCluster(Sandbox(FOLDER), find("rackspan"), combined=name == "release")
    for phase in LABS[name]:
        with progress.step(f"phase {phase.__name__}"):
            phase(cluster, results, progress)


if __name__ == "__main__":
    sys.exit(main())
