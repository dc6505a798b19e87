"""The published limits: what they allow, what they never allow, and that the manual states the same ones."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from harness.common.errors import Exit
from harness.common.markdown import line
from harness.common.seeds import seeds
from harness.soak.differential.campaign import limits_of, spec_of
from harness.soak.differential.draws import BLOCK, NARROW, PAUSES, Draw, draw_of
from harness.soak.differential.limits import PUBLISHED, Limit
from harness.soak.differential.margins import LIGHTER, SATURATING, TIMED_FIGURES, margins
from harness.soak.differential.results import LIMITED, OK, UNKNOWN, WORSE, Attempt, Campaign, Outcome, Played
from harness.tests.support.markdown_pages import read

WAIT, LAG = "longest wait s", "follower lag s"
NARROWED = Draw(1, 1, "java", "saturating", 999_000, 3, (2, 2), "leader", (), (NARROW,))
NOISE = {kind: dict.fromkeys(TIMED_FIGURES, 1.0) for kind in (SATURATING, LIGHTER)}


def attempt(figures: dict[str, float]) -> Attempt:
    """The baseline has 2 of each duration, and 0 of each count."""
    return Attempt(Played("run", figures), Played("run", {name: 2 * (name in TIMED_FIGURES) for name in figures}))


def outcome(*attempts: dict[str, float], draw: Draw = NARROWED) -> Outcome:
    return Outcome(draw, [attempt(figures) for figures in attempts], NOISE, PUBLISHED)


@pytest.mark.parametrize(
    ("attempts", "verdict"),
    [
        ([{WAIT: 2.5}], OK),
        ([{WAIT: 5, LAG: 8}], LIMITED),
        ([{WAIT: 5.001}], UNKNOWN),
        ([{WAIT: 5.001}] * 2, WORSE),
        ([{LAG: 8.001}] * 2, WORSE),
        ([{WAIT: 9}, {WAIT: 5}], LIMITED),
        ([{WAIT: 5, "quiet topic median s": 3}] * 2, WORSE),
    ],
)
def test_a_limit_allows_its_figure_up_to_its_bound(attempts: list[dict[str, float]], verdict: str) -> None:
    played = outcome(*attempts)
    assert (played.verdict, played.needs_repeat) == (verdict, verdict == UNKNOWN)


@pytest.mark.parametrize("draw", [replace(NARROWED, load="steady"), replace(NARROWED, operations=(PAUSES,))])
def test_a_limit_needs_its_whole_condition(draw: Draw) -> None:
    assert outcome({WAIT: 4}, {WAIT: 4}, draw=draw).verdict == WORSE


@pytest.mark.parametrize(("size", "delay", "verdict"), [(999_000, 4, LIMITED), (999_000, 4.1, WORSE), (100, 4, WORSE)])
def test_only_large_records_may_be_read_later(size: int, delay: float, verdict: str) -> None:
    assert outcome(*[{"read delay s": delay}] * 2, draw=replace(NARROWED, size=size)).verdict == verdict


def test_the_limits_of_a_narrowing_link_hold_on_every_seed() -> None:
    draws = [draw_of(seed, number) for seed in seeds(10) for number in range(1, BLOCK + 1)]
    allowed = [draw for draw in draws if outcome({WAIT: 5, LAG: 8}, draw=draw).passes]
    assert allowed and allowed == [draw for draw in draws if draw.saturates and NARROW in draw.operations]


@pytest.mark.parametrize("figure", ["MB/s", *sorted(margins(NARROWED).keys() - TIMED_FIGURES)])
def test_only_a_duration_can_have_a_limit(figure: str) -> None:
    with pytest.raises(ValueError, match="cannot have a limit"):
        Limit({"load": "saturating"}, figure, 2)


@pytest.mark.parametrize("figure", ["lost records", "duplicated batches", "failed records", "other anomalies"])
def test_one_bad_record_fails_a_draw_that_has_a_limit(figure: str) -> None:
    assert outcome({WAIT: 5, figure: 1}).verdict == WORSE


def test_a_run_that_shows_only_limits_passes_and_prints_them(tmp_path: Path) -> None:
    campaign = Campaign(1, "ours", "theirs", 1, [outcome({WAIT: 5})])
    campaign.write(tmp_path)
    assert (campaign.exit_code, replace(campaign, planned=2).exit_code) == (Exit.OK, Exit.UNKNOWN)
    shown = "Draw 1, attempt 1, longest wait s: 5, compared with 2, within the published limit of 2.5 x baseline"
    assert shown in campaign.summary() and shown in (tmp_path / "differential.md").read_text()
    assert json.loads((tmp_path / "differential.json").read_text())["draws"][0]["verdict"] == LIMITED


def test_a_figure_beyond_its_limit_names_that_limit() -> None:
    assert "beyond the published limit of 2.5 x baseline" in outcome({WAIT: 6}).details()[0]


@pytest.mark.parametrize(
    ("candidate", "level", "baseline", "apply"),
    [
        ("rackspan", None, "stock", True),
        ("rackspan", 3, "stock", True),
        ("rackspan", 2, "stock", False),
        ("rackspan", 4, "stock", True),
        ("rackspan", None, "rackspan", False),
        ("stock", None, "stock", False),
    ],
)
def test_limits_are_for_level_3_against_stock(candidate: str, level: int | None, baseline: str, apply: bool) -> None:
    assert limits_of(spec_of("ours", candidate, level), spec_of("theirs", baseline)) == (PUBLISHED if apply else ())


def test_the_manual_states_the_same_limits() -> None:
    section = read("docs/reference/guarantees.md").partition("### Timing limits")[2].partition("\n#")[0]
    _head, _ruler, *rows = (row for row in section.splitlines() if row.startswith("|"))
    expected = [line((f"`{one.condition}`", f"`{one.figure}`", f"{one.factor:g} times stock's")) for one in PUBLISHED]
    assert [row[row.index("|", 1) :] for row in rows] == expected
