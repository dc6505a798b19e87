"""The outages of a soak: they stay within the durability promise, and a partition that needs an operator fails it."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from harness.cluster.cluster_view import Partition, View
from harness.common.errors import Exit, RackspanError
from harness.common.wait import WaitTimeout
from harness.recording.degrades import ledger_ranges
from harness.recording.metadata_timeline import timeline
from harness.run_folder.run_folder import RunFolder, read_events
from harness.soak.leaders import NeedsOperator, wait_for_leaders
from harness.soak.parts import read
from harness.soak.place import FaultPlace
from harness.soak.results import Cycle, Soak, words
from harness.soak.run import run_soak
from harness.soak.schedule import (
    EVERYWHERE,
    MINIMUMS,
    NETWORK,
    RECOVERY,
    ScheduledFault,
    kinds_of,
    schedule,
    without_degrades,
)
from harness.test_runner.stage_list import all_stages
from harness.tests.conftest import small
from harness.tests.soak.test_soak import record

RACKS, BROKERS = ["a", "b", "c"], ["a1", "b1", "c1"]
ABLE = ("cut", "delay", "slow")


def outages(brokers: list[str]) -> list[ScheduledFault]:
    return [f for n in range(1, 1500) for f in schedule(3, n, RACKS, brokers, RECOVERY) if f.order]


@pytest.mark.parametrize("brokers", [BROKERS, [*BROKERS, "a2"]])
def test_a_rack_that_may_have_acknowledged_records_alone_keeps_its_data(brokers: list[str]) -> None:
    for f in outages(brokers):
        order = f.order.split(",")
        assert len(set(order)) == len(order) >= 2 and f.other in order
        assert f.target in order if f.loses else f.target == ""
        lowered_while_running = f.what == "minimum_restored" or f.kind in (
            "minimum_lowered outage",
            "minimum_degraded outage",
            "minimum_expired outage",
        )
        if lowered_while_running and (f.replicas_too or len(brokers) > len(RACKS)):
            assert f.target != order[-1], f


@pytest.mark.parametrize("what", ["kill_racks_lose_data", "kill_cluster", *MINIMUMS])
def test_the_last_leader_may_return_first_with_an_empty_disk(what: str) -> None:
    assert any(f.what == what and f.loses == "disk" and f.target == f.other == f.order[-1] for f in outages(BROKERS))


def test_the_seeds_of_earlier_releases_replay_with_their_kinds() -> None:
    earlier = EVERYWHERE + NETWORK
    assert kinds_of(",".join(dict.fromkeys(what for what, _ in earlier)), ABLE) == earlier


def test_topics_without_a_minimum_of_racks_get_no_outage(tmp_path: Path) -> None:
    assert {what for what, _ in without_degrades(RECOVERY)} == {"replace_disk"}
    with pytest.raises(RackspanError, match=r"need min\.insync\.racks above 1: kill_racks") as e:
        run_soak(tmp_path, tmp_path, small("unused"), cycles=1, seed=1, kinds=kinds_of("kill_racks", ()))
    assert e.value.code == Exit.USAGE


@pytest.mark.parametrize("full", [False, True])
def test_the_soak_stage_has_a_turn_for_each_of_its_kinds(full: bool) -> None:
    command = next(item.stage() for item in all_stages(Path("results"), full) if item.name == "soak").command
    options = dict(zip(command[2::2], command[3::2], strict=True))
    kinds = kinds_of(options.get("--faults", ""), ABLE)
    assert int(options["--cycles"]) * int(options["--faults-per-cycle"]) >= len(kinds)
    assert {what for what, _ in kinds} >= {"replace_disk", "kill_racks", "kill_racks_lose_data", *MINIMUMS}


def place_with(run: RunFolder, *answers: View | None) -> FaultPlace:
    """A cluster that gives these answers, the last one for ever; None: no broker answers."""
    left = list(answers)

    def view() -> View:
        answer = left.pop(0) if len(left) > 1 else left[0]
        if answer is None:
            raise RackspanError("no broker responds", observed="", do="")
        return answer

    return FaultPlace(cast(Any, SimpleNamespace(view=view)), run, "t", 2)


def leaders(*ids: int) -> View:
    return View({}, 1, (), tuple(Partition("t", n, leader, (1, 2), ()) for n, leader in enumerate(ids)))


def test_only_a_partition_that_stays_without_a_leader_needs_an_operator(tmp_path: Path) -> None:
    with RunFolder.create(tmp_path, "leaders") as run:
        wait_for_leaders(place_with(run, leaders(1, -1), leaders(1, 2)))
        wait_for_leaders(place_with(run, leaders(1, -1)), only=["t-0"])
        with pytest.raises(WaitTimeout):
            wait_for_leaders(place_with(run, None), seconds=0)
        with pytest.raises(NeedsOperator) as e:
            wait_for_leaders(place_with(run, leaders(1, -1)), seconds=0)
    assert (e.value.partitions, e.value.run) == (["t-1"], run.path.name)
    names = [event["name"] for event in read_events(run.path) if event["kind"] == "fault"]
    assert names == ["leaders elected", "leaders elected", "needs an operator"]


def test_a_cycle_that_needs_an_operator_fails_the_soak_and_is_stored(tmp_path: Path) -> None:
    fault = ScheduledFault(
        "minimum_expired", "recovery", "c", 1.0, other="c", much="0ms", order="a,b,c", loses="disk", replicas_too=True
    )
    Soak({"seed": 1}, [Cycle.stuck(1, "run", [fault], ["t-0", "t-2"])]).write(tmp_path)
    soak = read(tmp_path)
    assert not soak.good and soak.exit_code == Exit.FAILED and soak.cycles[0].faults == [fault]
    assert soak.cycles[0].lines() == [
        "anomalies (2 needs-operator), 0 acknowledged",
        "not checked: all records, because there was no leader of t-0, t-2",
    ]
    assert words(fault) == (
        "racks a,b,c killed 0ms apart; c back first; minimum expired with min.insync.replicas in the recovery; "
        "c loses its disk"
    )


def test_the_timeline_follows_an_election_by_recovery() -> None:
    part = {"partitionId": 0, "topicId": "T"}
    created = {"replicas": [1, 2, 3], "isr": [1], "leader": 1, "leaderEpoch": 0, "partitionEpoch": 0}
    lines = [
        record(1, "TOPIC_RECORD", name="t", topicId="T"),
        record(2, "PARTITION_RECORD", **part, **created),
        record(3, "PARTITION_CHANGE_RECORD", **part, isr=[], leader=-1, eligibleLeaderReplicas=[2]),
        record(4, "PARTITION_CHANGE_RECORD", **part),  # a log report, which is only in a tagged field
        record(5, "PARTITION_CHANGE_RECORD", **part, isr=[3], leader=3),
    ]
    rows = timeline("\n".join(lines), {"t"})[0]
    assert [(r["leader"], r["leader_epoch"], r["partition_epoch"], r["isr"], r["elr"]) for r in rows] == [
        (1, 0, 0, "1", ""),
        (-1, 1, 1, "", "2"),
        (-1, 1, 2, "", "2"),
        (3, 2, 3, "3", "2"),
    ]


def test_a_truncated_range_of_the_ledger_is_not_open() -> None:
    ends: list[dict[str, int | None]] = [
        {"to": None},
        {"to": None, "truncatedAt": None},
        {"to": None, "truncatedAt": 7},
        {"to": 9, "truncatedAt": 7},
    ]
    text = json.dumps({"ranges": [{"topic": "t", "partition": 0, "from": 5} | end for end in ends]})
    assert [one["to"] for one in ledger_ranges(text)] == [None, None, 7, 9]
