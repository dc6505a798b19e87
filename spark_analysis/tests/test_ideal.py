"""P3 and P4: records beside an ideal quorum, and a paused follower beside a control with as much processor time."""

import math
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from spark_analysis.report import document, render
from spark_analysis.report.benchmark.oracle import not_shown
from spark_analysis.tests import plain_counts
from spark_analysis.tests.generated import START, add_event, event, rows_of, write
from spark_analysis.tests.generated_bench import FAR, bench_run, measured
from spark_analysis.tests.test_bench_report import NEAR_P50, goal
from spark_analysis.tests.test_report import Text

RTT = {"b": 2.0, "c": 2.0}
PAUSE = {"how": "pause", "target": "c1", "seconds": 1.0, "recover": 0.0}
Row = dict[str, Any]


def changed(path: Path, table: str, change: Callable[[Row], Row | None]) -> dict[str, Any]:
    """The benchmark's part of the document of a run of which the rows of one table are changed or skipped."""
    write(path, table, [row for old in rows_of(path, table) if (row := change(old)) is not None])
    return plain_counts.section(path)


def test_p3_is_the_time_after_the_ideal_less_that_of_acks_all_in_ms(equal_racks: dict[str, Any]) -> None:
    row = goal(equal_racks, "P3")
    assert (row["estimate"], row["low"], row["high"], row["noise"]) == pytest.approx((0, 0, 0, 0), abs=1e-9)
    assert row["verdict"] == "meets the goal" and row["unit"] == "ms"
    assert row["goal"] == pytest.approx(0.05 * NEAR_P50, rel=0.01), "5 % of the ideal, in ms"
    assert row["floor"] == pytest.approx(0.15 * NEAR_P50, rel=0.01)
    assert row["note"] == (
        "0.10 ms after the ideal of 1.12 ms, compared with 0.10 ms for acks=all; "
        "the ideal is known for 100.00 % of the records, and for 100.00 % with acks=all"
    )
    modes = {m["role"]: m for m in equal_racks["oracle"]["modes"]}
    assert set(modes) == {"candidate", "baseline", "control"}, "acks=1 waits for no follower"
    assert all((m["records"], m["matched"], m["early"]) == (1500, 1500, 0) for m in modes.values())
    p50 = {role: m["quantiles"][0] for role, m in modes.items()}
    assert p50["baseline"]["ideal_us"] == pytest.approx(3000 * NEAR_P50, rel=0.001), "acks=all waits for the far one"
    assert {q["after_us"] for q in p50.values()} == {100.0}


def test_a_candidate_that_answers_later_after_its_ideal_does_not_meet_p3(tmp_path: Path) -> None:
    def later(row: Row) -> Row:
        return {**row, "done_ns": row["done_ns"] + (400_000 if row["producer"] == "minisr" else 0)}

    data = changed(bench_run(tmp_path / "run", rtt_ms=RTT), "acks", later)
    row = goal(data, "P3")
    assert row["estimate"] == pytest.approx(0.4) and row["verdict"] == "does not meet the floor"
    assert row["note"].startswith("0.50 ms after the ideal of 1.12 ms, compared with 0.10 ms for acks=all")


def test_a_way_back_that_both_modes_have_does_not_count_in_p3(tmp_path: Path) -> None:
    data = changed(
        bench_run(tmp_path / "run", rtt_ms=RTT),
        "acks",
        lambda row: {**row, "done_ns": row["done_ns"] + 1_000_000},
    )
    assert (
        goal(data, "P3")["estimate"] == pytest.approx(0, abs=1e-9) and goal(data, "P3")["verdict"] == "meets the goal"
    )


def test_an_answer_before_its_ideal_is_counted_and_never_moved_to_it(tmp_path: Path) -> None:
    def earlier(row: Row) -> Row:
        soon = row["producer"] == "minisr" and row["seq"] == 7
        return {**row, "done_ns": row["done_ns"] - (300_000 if soon else 0)}

    path = bench_run(tmp_path / "run", rtt_ms=RTT)
    write(path, "acks", [earlier(row) for row in rows_of(path, "acks")])
    raw = plain_counts.raw(path)
    part = document.part(raw).data
    mode = part["bench"]["oracle"]["modes"][0]
    assert (mode["role"], mode["early"], mode["earliest_us"], mode["matched"]) == ("candidate", 1, 200.0, 1500)
    assert goal(part["bench"], "P3")["verdict"] == "meets the goal", "one of 1,500 is below the margin"
    said = "run: 1 record of acks=min.insync.replicas were acknowledged before the ideal quorum, by up to 0.20 ms"
    assert f"{said}: the ideal is wrong there." in part["warnings"]
    assert "1, by up to 0.20 ms" in Text(render.page(document.build([part], []))).text
    assert raw.ideal is not None
    after = [r["value"] for r in raw.ideal.to_pylist() if r["measure"] == "after_us"]
    assert min(after) == -200.0, "not clamped"


@pytest.mark.parametrize(
    ("sets", "verdict", "ideal"),
    [
        ([(0, [1, 3])], "meets the goal", 3 * NEAR_P50),  # the far one is waited for, and is in time for its ideal
        ([(0, [1, 2])], "does not meet the floor", NEAR_P50),
        ([(0, [])], "does not meet the floor", NEAR_P50),  # no set: any who suffice
        ([(0, [1, 3]), (0.98, None)], "not shown: the ideal is known for 98.00 % of the records", None),
        ([(0, [1, 3]), (0.98, None), (0.982, [1, 3])], "meets the goal", 3 * NEAR_P50),
        ([], "not shown: the ideal is known for 0.00 % of the records of acks=min.insync.replicas", None),
    ],
)
def test_the_ideal_at_level_2_is_that_of_the_electable_set(
    tmp_path: Path, sets: list[tuple[float, list[int] | None]], verdict: str, ideal: float | None
) -> None:
    """The candidate is answered like acks=all here, when the far follower has its records."""
    path = bench_run(tmp_path / "run", rtt_ms=RTT, of_modes={"candidate": {"level": 2}})
    acks = rows_of(path, "acks")
    far = {row["seq"]: row["done_ns"] - row["due_ns"] for row in acks if row["producer"] == "all"}

    def later(row: Row) -> Row:
        return {**row, "done_ns": row["due_ns"] + far[row["seq"]]} if row["producer"] == "minisr" else row

    due = sorted(row["due_mono_ns"] for row in acks if row["producer"] == "minisr")
    leader = {row["leader"] for row in rows_of(path, "fetches") if row["topic"] == "minisr"}.pop()
    noted = [
        {"topic": "minisr", "partition": 0, "leader": leader, "from_ns": due[int(at * len(due))], "members": members}
        for at, members in sets
    ]
    if noted:
        add_event(path, event(acks[-1]["due_ns"] - START, "note", "awaited-sets", sets=noted))
    row = goal(changed(path, "acks", later), "P3")
    assert row["verdict"].startswith(verdict)
    if ideal is not None:
        assert f"after the ideal of {ideal:.2f} ms" in row["note"]


@pytest.mark.variant
def test_p3_is_not_shown_where_many_answers_are_before_their_ideal(tmp_path: Path) -> None:
    def earlier(row: Row) -> Row:
        soon = row["producer"] == "all" and row["seq"] % 100 == 7
        return {**row, "done_ns": row["done_ns"] - (300_000 if soon else 0)}

    data = changed(bench_run(tmp_path / "run", rtt_ms=RTT), "acks", earlier)
    reason = "not shown: 15 records of acks=all were acknowledged before the ideal quorum, by up to 0.20 ms"
    assert goal(data, "P3")["verdict"] == reason == goal(data, "P3", 1)["verdict"]


@pytest.mark.variant
def test_p3_is_not_shown_where_the_ideal_of_many_records_is_not_known(tmp_path: Path) -> None:
    def logged(row: Row) -> Row | None:
        return None if row["topic"] == "all" and row["follower"] == FAR and row["leo"] > 1450 else row

    data = changed(bench_run(tmp_path / "run", rtt_ms=RTT), "fetches", logged)
    assert goal(data, "P3")["verdict"] == "not shown: the ideal is known for 96.67 % of the records of acks=all"
    (mode,) = [m for m in data["oracle"]["modes"] if m["role"] == "baseline"]
    assert (mode["matched"], mode["records"]) == (1450, 1500)
    assert not_shown([{**mode, "matched": 1485, "early": 1}]) == "", "99 % suffice"


@pytest.mark.variant
def test_p4_needs_a_control_that_frees_the_same_processor_time(tmp_path: Path) -> None:
    data = measured(tmp_path / "run", per_block=100, fault=PAUSE)
    first, second = data["goals"]
    assert (first["id"], first["verdict"]) == ("P4", "not shown: no control that frees the same processor time")
    assert first["estimate"] is None and second["verdict"] == "meets the goal"


def test_p4_is_measured_against_the_mode_that_the_fault_does_not_affect(tmp_path: Path) -> None:
    invalid: dict[tuple[int, str], list[str] | None] = {(1, "baseline"): ["2 in sync"]}
    fault = {**PAUSE, "seconds": 2.5}
    path = bench_run(tmp_path / "run", rounds=7, fault=fault, unaffected=True, invalid=invalid)
    slower = {
        row["topic"] + str(row["seq"])
        for row in rows_of(path, "acks")
        if row["producer"] == "calm"  # without its fault the candidate would be twice as fast
    }

    def halved(row: Row) -> Row:
        took = row["done_ns"] - row["due_ns"]
        return {**row, "done_ns": row["due_ns"] + took // (2 if row["topic"] + str(row["seq"]) in slower else 1)}

    data = changed(path, "acks", halved)
    (skipped,) = data["invalid"]
    assert (skipped["role"], skipped["part"], skipped["pair"]) == ("baseline", "fault", 0)
    first, second = data["goals"]
    assert first["verdict"] == "not enough runs" and "p99.9 needs 100,000 records" in first["note"]
    assert first["estimate"] == pytest.approx(2, rel=0.01) and "p90 is shown instead" in first["note"]
    # The first record of the fault waits for its full 2.5 s and 50 ms; the candidate's longest is 1.249 + 0.1 ms.
    assert second["estimate"] == pytest.approx(1.349 / 2550, rel=0.001)
    assert (second["rounds"], second["verdict"]) == (6, "meets the goal"), "the invalid round does not count"
    line = data["fault"]["timeline"]
    assert line["round"] == 1 and line["fault_s"] == 2.5
    assert max(p["max_us"] for p in line["points"] if p["role"] == "baseline") == pytest.approx(2_550_000)
    assert not math.isinf(second["high"])
