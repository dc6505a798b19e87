"""The variants of the load, and the faults that take records or tombstones from one rack."""

from pathlib import Path
from types import SimpleNamespace
from typing import cast

from harness.backends.local import LocalHost
from harness.cluster.node import KafkaNode
from harness.faults.snapshot import roll_back
from harness.soak.results import Cycle, Soak, words
from harness.soak.schedule import ScheduledFault, kinds_of, schedule
from harness.soak.variants import variant_of

_KILL = ScheduledFault("kill", "node", "a1", 2)


def test_cycles_have_the_variants_in_turn() -> None:
    found = [variant_of(cycle, [_KILL], one_broker_each=True) for cycle in range(1, 7)]
    assert found == ["", "one rack", "acks=1"] * 2


def test_one_rack_is_required_only_where_two_replicas_are_two_racks() -> None:
    assert variant_of(2, [_KILL], one_broker_each=False) == ""
    assert variant_of(2, [_KILL, ScheduledFault("minimum_lowered", "outage", "a", 2)], one_broker_each=True) == ""


def test_the_report_names_the_cycles_of_each_variant() -> None:
    cycles = [Cycle(1, "", [], {}), *(Cycle(number, "", [], {"variant": "acks=1"}) for number in (3, 6))]
    assert Soak({}, cycles).variants() == "cycles with a producer with acks=1: 3, 6"
    assert Soak({}, cycles[:1]).variants() == ""


def test_each_place_of_a_segment_is_deleted_and_cut() -> None:
    kinds = kinds_of("delete_segment,cut_segment", ())
    drawn = {words(fault) for cycle in range(1, 60) for fault in schedule(1, cycle, ["a", "b"], ["a1"], kinds)}
    places = ("oldest", "middle", "newest")
    assert drawn == {f"the {place} segment of a1 is {how}" for place in places for how in ("deleted", "cut")}


def test_a_rollback_keeps_inodes_and_removes_newer_files(tmp_path: Path) -> None:
    for name in ("snapshot/t-0/old", "snapshot/t-0/deleted", "data/t-0/old", "data/t-0/new", "data/u-0/new"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(name)
    data = tmp_path / "data"
    inode = (data / "t-0/old").stat().st_ino
    roll_back(cast(KafkaNode, SimpleNamespace(host=LocalHost("a1", "127.0.0.1", str(tmp_path)), data_dir=str(data))))
    assert sorted(str(path.relative_to(data)) for path in data.rglob("*")) == ["t-0", "t-0/deleted", "t-0/old"]
    assert ((data / "t-0/old").read_text(), (data / "t-0/old").stat().st_ino) == ("snapshot/t-0/old", inode)
