"""Retention and compaction explain only the records that they may remove."""

from collections.abc import Callable
from pathlib import Path

import pytest

from spark_analysis.checker.check import CheckResult, check
from spark_analysis.checker.history import read_history
from spark_analysis.checker.runner import InProcess
from spark_analysis.tests.copies import Row, Small, folder, real

RETAINED: Row = {"retention_records": 30}
COMPACTED: Row = {"overwriting": "no-retry"}


def cleaned(policy: Row, removed: Callable[[Row], bool]) -> Small:
    part = real()
    part.polls, part.watermarks = [], []
    part.notes.append(("cleanup", {"topic": part.acks[0]["topic"], **policy}))
    part.replicas = [row for row in part.replicas if not removed(row)]
    return part


def checked(path: Path, part: Small) -> CheckResult:
    return check(read_history(folder(path / "run", [part])), InProcess())


def acknowledged(part: Small, producer: str) -> list[Row]:
    return [row for row in part.acks if (row["producer"], row["result"]) == (producer, "OK")]


def test_replicas_may_start_at_different_offsets(tmp_path: Path) -> None:
    found = checked(tmp_path, cleaned(RETAINED, lambda row: row["offset"] < 10 * row["broker"]))
    assert found.counts == {} and found.totals["removed_by_retention"] == 10


def test_retention_must_keep_the_newest_records(tmp_path: Path) -> None:
    end = real().read[0]["end_offset"]
    assert checked(tmp_path, cleaned(RETAINED, lambda row: row["offset"] < end - 25)).counts == {"lost-write": 5}


@pytest.mark.parametrize("policy", [RETAINED, COMPACTED])
@pytest.mark.parametrize(("brokers", "kind"), [({2}, "divergent-replicas"), ({1, 2, 3}, "lost-write")])
def test_a_hole_is_found(tmp_path: Path, policy: Row, brokers: set[int], kind: str) -> None:
    hole = acknowledged(real(), "patient")[20]["offset"]
    part = cleaned(policy, lambda row: row["offset"] == hole and row["broker"] in brokers)
    assert checked(tmp_path, part).counts == {kind: 1}


def test_replicas_with_different_records_are_found(tmp_path: Path) -> None:
    part = cleaned(COMPACTED, lambda _: False)
    part.replicas[5]["value_crc"] ^= 1
    assert checked(tmp_path, part).counts["divergent-replicas"] == 1


def test_a_truncation_is_found_after_retention_has_deleted_its_place(tmp_path: Path) -> None:
    part = cleaned(RETAINED, lambda row: row["offset"] < 100)
    acks = acknowledged(part, "patient")
    acks[10]["offset"] = acks[7]["offset"]
    assert checked(tmp_path, part).counts["lost-write"] == 3


@pytest.mark.parametrize("keeps_newest", [True, False])
def test_compaction_must_keep_the_newest_record_of_a_key(tmp_path: Path, keeps_newest: bool) -> None:
    *older, newest = acknowledged(real(), "no-retry")
    kept = (newest if keeps_newest else older[-1])["offset"]
    found = checked(tmp_path, cleaned(COMPACTED, lambda row: row["producer"] == "no-retry" and row["offset"] != kept))
    assert found.counts == ({} if keeps_newest else {"lost-write": 1})
    assert found.totals["removed_by_compaction"] == len(older) - (not keeps_newest)


@pytest.mark.parametrize(("outcome", "counts"), [("ABORTED", {}), ("COMMITTED", {"lost-write": 1})])
def test_compaction_may_remove_aborted_records(tmp_path: Path, outcome: str, counts: dict[str, int]) -> None:
    ack = acknowledged(real(), "patient")[20]
    part = cleaned(COMPACTED, lambda row: row["offset"] == ack["offset"])
    one = {"topic": ack["topic"], "producer": "patient", "first": ack["seq"], "last": ack["seq"], "outcome": outcome}
    part.notes.append(("transactions", {"transactions": [one]}))
    assert checked(tmp_path, part).counts == counts
