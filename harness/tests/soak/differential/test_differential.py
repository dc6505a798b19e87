"""The differential campaign without a cluster: draws, figures, verdicts and options."""

import json
from dataclasses import replace
from itertools import product
from pathlib import Path

import pytest

from harness.cli.differential import parse_draws
from harness.common.errors import Exit
from harness.common.own_files import require_own
from harness.common.seeds import seeds
from harness.soak.differential import draws, measures
from harness.soak.differential.draws import BLOCK, Draw, draw_of
from harness.soak.differential.margins import compare
from harness.soak.differential.operations import ACTIONS
from harness.soak.differential.results import OK, SIGNATURES, UNKNOWN, WORSE, Attempt, Campaign, Outcome, Played
from harness.tests.support.commands import rackspan

S = 1_000_000_000
PLAIN = Draw(1, 1, "java", "steady", 100_000, 1, (20, 20), "leader", (), ())
GOOD = Played("run", {"lost records": 0, "failed records": 0, "follower lag s": 0, "read delay s": 0})
BROKEN = Played(failure="a1 exited")


def worse_in(figure: str) -> Attempt:
    return Attempt(Played("run", GOOD.figures | {figure: 9}), GOOD)


@pytest.mark.parametrize("first", [1, BLOCK + 1])
def test_thirty_draws_cover_every_workload_and_operation(first: int) -> None:
    for seed in seeds(10):
        block = [draw_of(seed, number) for number in range(first, first + BLOCK)]
        assert [draw.number for draw in block] == list(range(first, first + BLOCK))
        assert {draw.load for draw in block} == set(draws.LOADS)
        assert {draw.size for draw in block} == set(draws.SIZES)
        assert {draw.partitions for draw in block} == set(draws.PARTITIONS)
        assert {draw.round_trips_ms for draw in block} == set(draws.ROUND_TRIPS)
        assert {draw.consumer for draw in block} == set(draws.CONSUMERS)
        assert {extra for draw in block for extra in draw.extras} == {*draws.EXTRAS, *draws.WEAK_ACKS}
        assert {name for draw in block for name in draw.operations} == set(draws.OPERATIONS) == set(ACTIONS)
        pairs = {(draw.client, name) for draw in block for name in draw.operations or [""]}
        assert pairs >= set(product(draws.CLIENTS, {"", *ACTIONS} - {draws.RESTART, *draws.EVENTS, *draws.SILENCES}))
        weak = [(*draw.weak_acks, draw.operations[-1]) for draw in block if draw.weak_acks]
        assert sorted(weak) == sorted(product("01", draws.SILENCES))
        assert not any(draw.saturates for draw in block if {draws.RESTART, draws.OUTAGE} & set(draw.operations))
        assert all(sum(event in draw.operations[1:] for draw in block) == 2 for event in draws.EVENTS)


def test_a_seed_keeps_its_draws() -> None:
    expected = Draw(1, 26, "librdkafka", "steady", 1000, 12, (50, 50), "old data", (), (draws.MOVES,))
    assert draw_of(1, 26) == expected != replace(draw_of(2, 26), seed=1)


def test_under_replication_counts_only_during_the_load() -> None:
    states = [
        {"t_ns": t * S, "isr_size": isr, "replicas": 3} for t, isr in [(0, 2), (11, 3), (14, 2), (16, 3), (19, 1)]
    ]
    assert measures.under_replicated(states, 10 * S, 20 * S) == 1 + 2 + 1


def test_a_leader_that_returns_has_changed_twice() -> None:
    states = [{"t_ns": t * S, "leader": leader} for t, leader in [(0, 3), (5, 1), (11, 1), (12, 2), (13, 2), (14, 1)]]
    assert measures.leader_changes(states, 10 * S) == 2


def test_a_transactional_record_also_waits_for_the_previous_commit() -> None:
    ack = {"producer": "transactional", "result": "OK", "due_ns": 11 * S, "sent_ns": 23 * S, "done_ns": 24 * S}
    assert measures.speed([ack], [], PLAIN, 10 * S, 20 * S)["transactional median s"] == 13


@pytest.mark.parametrize(
    ("leader", "follower", "seconds"),
    [
        ([1, 2, 3, 4, 5], [0, 1, 2, 3, 4], 0),
        ([1, 2, 3, 4, 5], [1, 1, 1, 1, 5], 2),
        ([1, 9, 9, 1, 2], [1, 1, 1, 1, 2], 0),
    ],
    ids=["busy", "stalled", "truncated"],
)
def test_lag_is_the_age_of_the_oldest_missing_byte(leader: list[int], follower: list[int], seconds: int) -> None:
    samples = [{"t_ns": t * S, "value": size} for sizes in (leader, follower) for t, size in enumerate(sizes)]
    assert measures.follower_lag(samples) == seconds


def test_duplicates_are_counted_by_their_first_batches() -> None:
    batches = [("p", [0]), ("p", [1, 2]), ("p", [3]), ("", [-1]), ("", [-1]), ("q", [0]), ("p", [1, 2, 3, 4])]
    log = [
        {"producer": producer, "seq": seq, "leader_epoch": 0, "batch_crc": crc}
        for crc, (producer, seqs) in enumerate(batches)
        for seq in seqs
    ]
    assert measures.duplicated_batches(log) == 2


def test_a_record_that_waits_past_the_load_adds_latency_but_no_throughput() -> None:
    times = [("main", 1, 2), ("main", 11, 12), ("main", 12, 25), ("small", 9, 30), ("quiet", 11, 12)]
    acks = [{"producer": p, "seq": 0, "result": "OK", "sent_ns": a * S, "done_ns": b * S} for p, a, b in times]
    figures = measures.speed(acks, [{"seq": 0, "read_ns": 15 * S}], replace(PLAIN, load="saturating"), 10 * S, 20 * S)
    assert (figures["MB/s"], figures["longest wait s"], figures["read delay s"]) == (0.01, 21, 4)


def read_delay(delays, done_ns=S + 1):
    ack = {"producer": "quiet", "result": "OK", "sent_ns": S, "done_ns": done_ns}
    polls = [{"seq": seq, "read_ns": (1 + delay) * S} for seq, delay in enumerate(delays)]
    return measures.speed([ack | {"seq": poll["seq"]} for poll in polls], polls, PLAIN, 0, 9 * S)["read delay s"]


def test_the_read_delay_shows_slow_followers_although_leaders_serve_half_of_the_reads():
    assert read_delay([0] * 21 + [0.3] * 19) > 3 * read_delay([0] * 19 + [0.06] * 21) > 0
    assert read_delay([0] * 39 + [5]) == read_delay([]) == 0


def test_an_earlier_acknowledgement_does_not_lengthen_the_read_delay() -> None:
    assert read_delay([2], done_ns=2 * S) == read_delay([2], done_ns=4 * S) == 2


@pytest.mark.parametrize(
    ("figure", "operations", "baseline", "passes", "fails"),
    [
        ("lost records", (), 5, 0, 1),
        ("lost unreplicated records", (draws.SHORT_CUT,), 0, 0, 1),
        ("failed records", (), 5, 5, 6),
        ("duplicated batches", (), 0, 0, 1),
        ("duplicated batches", (draws.MOVES,), 1, 5, 6),
        ("under-replicated s", (), 0, 2, 3),
        ("under-replicated s", (draws.PAUSES,), 0, 6, 10),
        ("under-replicated s", (draws.NARROW,), 0, 2, 3),
        ("leader changes", (draws.LINKS,), 0, 0, 1),
        ("live heap MB", (), 100, 140, 160),
        ("MB/s", (), 4, 40, 1.9),
    ],
)
def test_margins(figure: str, operations: tuple[str, ...], baseline: float, passes: float, fails: float) -> None:
    draw = replace(PLAIN, load="saturating", operations=operations)
    assert not compare(draw, {figure: passes}, {figure: baseline})
    assert [finding.figure for finding in compare(draw, {figure: fails}, {figure: baseline})] == [figure]


@pytest.mark.parametrize(
    ("attempts", "verdict", "needs_repeat"),
    [
        ([Attempt(GOOD, GOOD)], OK, False),
        ([worse_in("failed records")], WORSE, False),
        ([worse_in("follower lag s")], UNKNOWN, True),
        ([worse_in("follower lag s"), Attempt(GOOD, GOOD)], OK, False),
        ([worse_in("follower lag s"), worse_in("read delay s")], OK, False),
        ([worse_in("follower lag s"), worse_in("follower lag s")], WORSE, False),
        ([worse_in("follower lag s"), worse_in("lost records")], WORSE, False),
        ([Attempt(BROKEN, GOOD)], WORSE, False),
        ([Attempt(GOOD, BROKEN)], UNKNOWN, False),
        ([Attempt(Played("run", {"MB/s": 0}), Played("run", {"MB/s": 0}))], UNKNOWN, False),
        ([Attempt(BROKEN, BROKEN)], UNKNOWN, False),
        ([replace(worse_in("lost records"), baseline=BROKEN)], WORSE, False),
        ([Attempt(replace(GOOD, unchecked=("2 of 3 replicas read",)), GOOD)], UNKNOWN, False),
    ],
)
def test_only_timed_figures_get_a_second_attempt(attempts: list[Attempt], verdict: str, needs_repeat: bool) -> None:
    outcome = Outcome(PLAIN, attempts)
    assert (outcome.verdict, outcome.needs_repeat) == (verdict, needs_repeat)


def test_an_unfinished_campaign_has_not_passed_and_its_files_keep_every_finding(tmp_path: Path) -> None:
    campaign = Campaign(1, "ours", "theirs", 2, [Outcome(PLAIN, [worse_in("read delay s"), Attempt(GOOD, GOOD)])])
    assert (campaign.exit_code, replace(campaign, planned=1).exit_code) == (Exit.UNKNOWN, Exit.OK)
    campaign.outcomes.append(Outcome(replace(PLAIN, number=2), [Attempt(BROKEN, GOOD)]))
    assert campaign.exit_code == Exit.FAILED
    campaign.write(tmp_path)
    require_own(tmp_path, SIGNATURES)
    assert [one["verdict"] for one in json.loads((tmp_path / "differential.json").read_text())["draws"]] == [OK, WORSE]
    assert all(text in (tmp_path / "differential.md").read_text() for text in ("read delay s: 9", "a1 exited"))


def test_draws_are_numbers_and_ranges() -> None:
    assert parse_draws("7, 2-4,3") == [7, 2, 3, 4]


@pytest.mark.parametrize(
    ("arguments", "named"),
    [
        ("--draws 3", "--against"),
        ("--control earlier", "--against"),
        ("--against stock --draws 0", "--draws"),
        ("--against stock --draws 5-2", "5-2"),
        ("--against stock --cycles 3", "--cycles"),
        ("--against stock", "overwritten"),
    ],
)
def test_bad_input_is_rejected_before_anything_is_written(tmp_path: Path, arguments: str, named: str) -> None:
    (mine := tmp_path / "differential.md").write_text("mine")
    done = rackspan("soak", *arguments.split(), "--out", str(tmp_path), home=tmp_path / "home")
    assert done.returncode == Exit.USAGE and named in done.stderr
    assert mine.read_text() == "mine" and not (tmp_path / "check.log").exists()
