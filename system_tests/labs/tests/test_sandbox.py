"""The isolation of labs, and their clean-up."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.common.wait import wait_for
from system_tests.labs.cgroups import MOUNTED, Hierarchy, hierarchies
from system_tests.labs.sandbox import Sandbox, obstacle

MOUNTS = """\
25 1 0:22 / /sys/fs/cgroup ro - tmpfs tmpfs ro,mode=755
26 25 0:23 /box /sys/fs/cgroup/cpu,cpuacct rw shared:9 - cgroup cgroup rw,cpu,cpuacct
27 25 0:24 / /sys/fs/cgroup/systemd rw - cgroup cgroup rw,xattr,name=systemd
28 25 0:25 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw,nsdelegate
"""
HOLD = """
import pathlib, sys
from harness.common.progress import Progress
from system_tests.labs.sandbox import Sandbox
with Sandbox.running(pathlib.Path(sys.argv[1]), Progress()) as box:
    box.spawn("sleeper", "sleep", "infinity")
    print("up", flush=True)
    input()
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    if reason := obstacle():
        pytest.skip(reason)
    return tmp_path / "a lab, with: signs"


def groups_of(folder: Path) -> list[Path]:
    return list(map(Path, json.loads((folder / "state.json").read_text())["groups"]))


def test_groups_are_found_in_joint_named_and_partly_mounted_hierarchies() -> None:
    assert hierarchies(MOUNTS, "2:cpu,cpuacct:/box/job\n1:name=systemd:/a:b\n0::/\n") == [
        Hierarchy(MOUNTED / "cpu,cpuacct", "cgroup", "cpu,cpuacct", MOUNTED / "cpu,cpuacct/job"),
        Hierarchy(MOUNTED / "systemd", "cgroup", "name=systemd", MOUNTED / "systemd/a:b"),
        Hierarchy(MOUNTED / "unified", "cgroup2", "rw", MOUNTED / "unified"),
    ]


def test_attaching_to_no_lab_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(RackspanError, match="no lab runs in"):
        Sandbox(tmp_path)


@pytest.mark.slow
@pytest.mark.timeout(1800)
def test_a_sandbox_has_no_route_and_changes_nothing_outside(folder: Path, tmp_path: Path) -> None:
    (tmp_path / "shared").mkdir()
    with Sandbox.running(folder, Progress(), {"/mnt/shared": tmp_path / "shared"}) as box:
        groups = groups_of(folder)
        assert [link["ifname"] for link in json.loads(box.run("ip", "-json", "link", "show", "up"))] == ["lo"]
        assert box.run("ip", "route") == ""
        for path in ("/proc/sys/vm/swappiness", "/proc/sys/kernel/panic", "/debian/etc", "/mnt/shared"):
            assert box.attempt("test", "-w", path).returncode == 1, path
        assert Sandbox(folder).run("cat", box.write("note", "shared")) == "shared"
        box.run("mkdir", "/sys/fs/cgroup/pids/child")
        box.spawn("greeter", "echo", "hello")
        wait_for("the greeting", (box.logs / "greeter.log").read_text, 60)
        with pytest.raises(RackspanError, match="exited with 1"):
            box.run("false")
    assert sorted(file.name for file in folder.iterdir()) == ["lock", "logs"]
    assert (folder / "logs/greeter.log").read_text() == "hello\n"
    assert not any(group.exists() for group in groups)


@pytest.mark.slow
@pytest.mark.timeout(1800)
def test_a_killed_owner_leaves_no_process_and_the_next_start_cleans_up(folder: Path) -> None:
    command = [sys.executable, "-c", HOLD, str(folder)]
    with subprocess.Popen(command, cwd=project_root(), stdin=subprocess.PIPE, stdout=subprocess.PIPE) as owner:
        assert owner.stdout is not None and owner.stdout.readline() == b"up\n"
        groups = groups_of(folder)
        assert (groups[0] / "cgroup.procs").read_text()
        owner.kill()
    wait_for("the processes to end", lambda: not (groups[0] / "cgroup.procs").read_text(), 60)
    with Sandbox.running(folder, Progress()) as box:
        assert not (box.files / "pids/sleeper").exists()
    assert not any(group.exists() for group in groups)
