"""The power cut of all racks: its schedule, and the check of each rack's disks."""

from pathlib import Path

import pytest

from harness.common.errors import Exit, RackspanError
from harness.soak.disk_copies import LEADER_ONLY, Kept
from harness.soak.parts import read
from harness.soak.schedule import FLUSHING, for_several_directories, kinds_of, schedule
from harness.soak.variants import variant_of
from harness.tests.soak.test_soak import _GOOD, soak_of


def test_every_rack_has_its_turn_and_the_topic_stays_flushed() -> None:
    kinds = kinds_of("blackout", [FLUSHING])
    faults = [fault for cycle in range(1, 60) for fault in schedule(1, cycle, ["a", "b"], ["a1", "b1"], kinds)]
    assert {(f.order, f.loses) for f in faults} == {
        (order, loses) for order in ("a,b", "b,a") for loses in ("", "disk")
    }
    assert variant_of(2, faults[:1], one_broker_each=True) == ""


def test_only_records_that_were_promised_before_the_cut_must_be_on_disk() -> None:
    rows = [("p", 0, "OK", 1), ("p", 1, "OK", 2), ("p", 2, "OK", 11), ("p", 3, "TIMEOUT", 3), (LEADER_ONLY, 0, "OK", 1)]
    acks = [dict(zip(("producer", "seq", "result", "done_ns"), row, strict=True)) for row in rows]
    assert Kept(10, frozenset({("p", 0)})).check(acks) == {"checked": 2, "few": 1, "first": [("p", 1)]}


@pytest.mark.parametrize("few", [0, 3])
def test_a_record_in_too_few_racks_fails_the_soak(tmp_path: Path, few: int) -> None:
    soak = soak_of(_GOOD)
    soak.cycles[0].add_disk_checks([{"checked": 9, "few": few, "first": []}])
    soak.write(tmp_path)
    stored = read(tmp_path)
    assert stored.exit_code == (Exit.FAILED if few else Exit.OK)
    assert f"on the disks of too few racks: {few}" in stored.text()


def test_snapshots_are_left_out_with_several_directories() -> None:
    kinds = kinds_of("kill:node,roll_back", ())
    assert for_several_directories(kinds, named=False) == (kinds[:1], ["left out: roll_back (omit --directories)"])
    with pytest.raises(RackspanError, match="cannot inject roll_back"):
        for_several_directories(kinds, named=True)
