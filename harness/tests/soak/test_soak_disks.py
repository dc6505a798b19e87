"""The choice of disk faults and saturated cycles, and the last comparison of replicas."""

from pathlib import Path

import pytest
from typer.testing import CliRunner

from harness.cli.app import app
from harness.common.errors import Exit, RackspanError
from harness.soak.disks import abilities, complete_racks
from harness.soak.parts import read
from harness.soak.saturation import Saturation
from harness.soak.schedule import DISKS, kinds_of, left_out
from harness.spec.cluster_spec import parse
from harness.tests.soak.test_soak import _GOOD, soak_of


@pytest.mark.parametrize("mounted", [False, True])
@pytest.mark.parametrize("controllers", [1, 3])
def test_each_disk_fault_is_drawn_or_named_as_left_out(mounted: bool, controllers: int) -> None:
    can = abilities(parse({"racks": "a:1,b:1,c:1", "controllers": controllers}), ["ext4"] if mounted else [])
    kinds, said = kinds_of("", can), " ".join(left_out(can))
    assert all((kind in kinds) != (kind[0] in said) for kind in DISKS)
    assert ("disk_hang" in said, "root" in said, "lose_rack" in said) == (not mounted, not mounted, controllers == 1)


@pytest.mark.parametrize(("racks", "lost"), [("q:0,r:0,a:1,b:1", ["a"]), ("a:1,b:1", ["b"]), ("q:0,r:0,s:0,a:1", [])])
def test_a_lost_rack_has_brokers_and_a_minority_of_the_controllers(racks: str, lost: list[str]) -> None:
    assert complete_racks(parse({"racks": racks, "controllers": 3})) == lost


@pytest.mark.parametrize(
    ("arguments", "named", "code"),
    [
        ("--disks ext4", "root", Exit.ENVIRONMENT),
        ("--disks ext4,zfs", "zfs", Exit.USAGE),
        ("--faults disk_hang", "--disks", Exit.USAGE),
        ("--faults lose_controller", "--controllers", Exit.USAGE),
        ("--saturate 50", "0 to 1", Exit.USAGE),
        ("--bandwidth 50mbit", "netns", Exit.USAGE),
        ("--bandwidth fast --backend netns", "fast", Exit.USAGE),
    ],
)
def test_options_that_cannot_work_are_rejected(
    monkeypatch: pytest.MonkeyPatch, arguments: str, named: str, code: Exit
) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 1000)
    error = CliRunner().invoke(app, ["soak", *arguments.split()]).exception
    assert isinstance(error, RackspanError) and error.code == code and named in str(error)


@pytest.mark.parametrize(("share", "cycles"), [(0, []), (0.5, [2, 4, 6]), (0.4, [3, 5]), (1, [1, 2, 3, 4, 5, 6])])
def test_saturated_cycles_are_spread_evenly(share: float, cycles: list[int]) -> None:
    assert list(filter(Saturation(share).includes, range(1, 7))) == cycles


@pytest.mark.parametrize("equal", [True, False])
def test_different_internal_logs_fail_the_soak(tmp_path: Path, equal: bool) -> None:
    soak = soak_of(_GOOD)
    soak.cycles[0].add_internal_logs({"__transaction_state-0": True, "__transaction_state-1": equal})
    soak.write(tmp_path)
    stored = read(tmp_path)
    assert stored.exit_code == (Exit.OK if equal else Exit.FAILED)
    assert ("__transaction_state-1" in stored.text()) != equal
