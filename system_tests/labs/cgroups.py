"""Control groups of a sandbox: a child of this process's group in each hierarchy."""

import errno
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from harness.common.wait import wait_for

MOUNTED = Path("/sys/fs/cgroup")
_SHARES = 10 * 1024  # by default, all processes of a lab together would get the CPU time of one thread outside it


@dataclass(frozen=True)
class Hierarchy:
    """A mounted hierarchy: its folder, the type and options that mount it again, and the group of this process."""

    folder: Path
    kind: str
    options: str
    group: Path


def hierarchies(mounts: str | None = None, memberships: str | None = None) -> list[Hierarchy]:
    """The hierarchies below /sys/fs/cgroup, from the text of /proc/self/mountinfo and /proc/self/cgroup."""
    mounts = Path("/proc/self/mountinfo").read_text() if mounts is None else mounts
    memberships = Path("/proc/self/cgroup").read_text() if memberships is None else memberships
    groups = dict(line.split(":", 2)[1:] for line in memberships.splitlines())
    found = {}
    for line in mounts.splitlines():
        before, _, after = line.partition(" - ")
        top, folder = map(Path, before.split()[3:5])
        kind, *_, options = after.split()
        if kind not in ("cgroup", "cgroup2") or folder.parent != MOUNTED:
            continue
        names = "" if kind == "cgroup2" else next(n for n in groups if n.split(",")[0] in options.split(","))
        found[folder] = Hierarchy(folder, kind, names or "rw", folder / Path(groups[names]).relative_to(top))
    return list(found.values())


def create(group: Path) -> None:
    """Creates a group with the processors and memory of its parent."""
    group.mkdir(exist_ok=True)
    if (group / "cpu.shares").exists():
        (group / "cpu.shares").write_text(str(_SHARES))
    if (group / "tasks").exists():  # a cpuset of version 1 starts empty, and then accepts no process
        for name in ("cpuset.cpus", "cpuset.mems"):
            if (group / name).exists():
                (group / name).write_text((group.parent / name).read_text())


def remove(groups: Iterable[Path]) -> None:
    """Removes groups with their descendants, once their processes have ended. Raises WaitTimeout."""
    groups = list(groups)
    # A frozen process does not end, even when it is killed.
    for state in (file for group in groups for file in group.glob("**/freezer.state")):
        state.write_text("THAWED")
    wait_for(
        "the processes of a lab to end",
        lambda: all(_remove(group) for group in groups),
        120,
        do=f"end the processes that the files cgroup.procs below {groups[0] if groups else MOUNTED} list",
    )


def _remove(group: Path) -> bool:
    try:
        for folder in sorted(group.glob("**/"), reverse=True):
            folder.rmdir()
    except OSError as e:
        if e.errno in (errno.EBUSY, errno.ENOENT):
            return False
        raise
    return True
