"""The sentences at the top of the page, and the goals that it lists."""

from typing import Any

import pytest

from spark_analysis.report import question_charts, words
from spark_analysis.report.benchmark.headline import headline
from spark_analysis.report.benchmark.rounds import BY_ROUND, POOLED
from spark_analysis.report.questions import questions
from spark_analysis.statistics.verdict_words import IMPROVED, NO_CONTROL, NOT_ENOUGH, NOT_HERE, REGRESSED, WITHIN_NOISE

MEDIANS = "far: median latency is 6.90 ms with A, compared with 43.8 ms for B"


@pytest.mark.parametrize(
    ("verdict", "ratios", "end"),
    [
        (IMPROVED, (0.157, 0.122, 0.163), " (84 % lower; 95 % interval 84 to 88 %)."),
        (IMPROVED, (0.0007, 0.00001, 0.02), " (99.93 % lower; 95 % interval 98.0 to 99.99 %)."),
        (REGRESSED, (2.0, 1.5, 2.5), " (2.00 times as high; 95 % interval 1.50 to 2.50)."),
        (WITHIN_NOISE, (0.9, 0.8, 1.1), ". The difference is within noise."),
        (NO_CONTROL, (0.2, 0.1, 0.3), ". There is no verdict: no control."),
    ],
)
def test_the_headline_has_both_latencies(verdict: str, ratios: tuple[float, ...], end: str) -> None:
    assert lead({500: (verdict, BY_ROUND)}, ratios) == f"{MEDIANS}{end}"


@pytest.mark.parametrize(
    ("tail", "shown"),
    [((WITHIN_NOISE, POOLED), False), ((WITHIN_NOISE, BY_ROUND), True), ((REGRESSED, POOLED), True)],
)
def test_the_median_leads_and_p99_follows_only_if_it_says_something(tail: tuple[str, str], shown: bool) -> None:
    text = lead({500: (IMPROVED, BY_ROUND), 990: tail}, (0.3, 0.2, 0.4))
    assert text.startswith(f"{MEDIANS} (70 % lower") and ("At p99 it is 6.90 ms" in text) == shown


def lead(verdicts: dict[int, tuple[str, str]], ratios: tuple[float, ...]) -> str:
    """The headline of a run with a verdict and a method for each of these quantiles."""
    ratio = dict(zip(("estimate", "low", "high"), ratios, strict=True)) | {"not_shown": ""}
    values = {"candidate": 6900, "baseline": 43800}
    data = {
        "modes": [{"role": "candidate", "label": "A"}, {"role": "baseline", "label": "B"}],
        "fault": None,
        "pooled": [
            {"role": role, "value_us": us, "part": "quiet", "per_thousand": q}
            for role, us in values.items()
            for q in verdicts
        ],
        "ratios": [
            {"role": "candidate", "verdict": verdict, "method": method, "part": "quiet", "per_thousand": q, **ratio}
            for q, (verdict, method) in verdicts.items()
        ],
    }
    (text,) = headline([{"name": "far", "bench": data}])
    return text


@pytest.mark.parametrize(
    ("rtt_ms", "stock_us", "shown"),
    [
        ({"b": 100}, 612_000, True),
        ({"b": 2, "c": 100}, 612_000, False),
        ({"b": 0}, 1, False),
        ({"b": 100}, None, False),
    ],
)
def test_stock_is_compared_in_round_trips(rtt_ms: dict[str, float], stock_us: int | None, shown: bool) -> None:
    of = {"part": "quiet", "per_thousand": 500}
    data = {
        "modes": [{"role": "baseline", "label": "A"}, {"role": "stock", "label": "B"}],
        "rtt_ms": rtt_ms,
        "knee": None,
        "pooled": [{"role": "baseline", "value_us": 108_000, **of}, {"role": "stock", "value_us": stock_us, **of}],
    }
    sentence = "far: median latency is 108 ms (1.08 round trips) with A, compared with 612 ms (6.12 round trips) for B."
    assert headline([{"name": "far", "bench": data}]) == [sentence] * shown


def test_tuned_stock_is_named_with_its_settings_in_the_headline_and_on_the_first_screen() -> None:
    medians = {"baseline": 108_000, "stock": 612_000, "best": 150_000}
    data = {
        "modes": [{"role": role, "label": role, "distribution": "stock", "tuned": role == "best"} for role in medians],
        "search": [{"role": "best", "best": {"linger.ms": "25"}, "tries": [{}, {}]}],
        "pooled": [{"role": r, "value_us": us, "part": "quiet", "per_thousand": 500} for r, us in medians.items()],
        "rtt_ms": {"b": 100},
        "workload": {"fault": None},
        **dict.fromkeys(("knee", "fault", "noisy", "processor_time")),
    }
    waits = {"stock": 9.0, "tuned": 2.0, "rackspan": 0.3}
    short = {"settings": {"broker.session.timeout.ms": "2000"}}
    fault = {"label": "rack c down"} | {name: {"acknowledged": 9, "longest_s": s, **short} for name, s in waits.items()}
    parts: list[dict[str, Any]] = [
        {"name": "far", "run_id": "far", "bench": data, "outage": None},
        {"run_id": "outage", "bench": None, "outage": {"stock": [fault]}, "spec": {}},
    ]
    assert headline(parts)[0].endswith("for stock and 150 ms (1.50 round trips) for best (linger.ms=25).")
    stall, latency = questions(parts)
    assert [bar["value"] for bar in stall["groups"][0]["bars"]] == [9.0, 2.0, 0.3]
    assert [bar["value"] for bar in latency["groups"][0]["bars"]] == [612_000, 150_000, 108_000]
    assert "broker.session.timeout.ms=2000" in stall["note"] and "linger.ms=25" in latency["note"]
    assert all("<svg" in question_charts.picture(question) for question in (stall, latency))


def segment(label: str, kind: str, last_ack: float | None, **errors: int) -> dict[str, Any]:
    refusals = [{"name": name, "records": records} for name, records in errors.items()]
    times = {"at_s": 10, "until_s": 20, "first_ack_after_s": 0.2, "last_ack_after_s": last_ack}
    counts = {"acknowledged": 5 if last_ack else 0, "refused": sum(errors.values()), "refusals": refusals}
    return {"label": label, "kind": kind, "data": {"from": 2, "to": 1}, **times, **counts}


def test_the_outage_is_summarised_fault_by_fault() -> None:
    segments = [
        segment("rack c down", "fault-begin", 9.9, TIMEOUT=3),
        segment("rack b down", "fault-begin", 0.01, NOT_ENOUGH_RACKS=90, TIMEOUT=2),
        segment("min.insync.racks 2 → 1", "config", 9.9),
        segment("rack c back", "fault-end", 9.9),
        segment("rack b back", "fault-end", 9.9),
        segment("rack a down", "fault-begin", None),
    ]
    assert words.outage_summary(segments) == (
        "With rack c down, writes continued (3 records failed). "
        "With rack c and rack b down, writes failed, mostly with NOT_ENOUGH_RACKS. "
        "They resumed 0.20 s after the change min.insync.racks 2 → 1. With rack a down, writes stopped."
    )


def test_goals_that_were_not_measured_are_left_out() -> None:
    shown = [(0.2, NOT_ENOUGH), (None, "not shown: records were lost")]
    hidden = [(None, NOT_ENOUGH), (0.2, f"{NOT_HERE}: no delays")]
    goals = [{"estimate": estimate, "verdict": verdict} for estimate, verdict in (*hidden, *shown)]
    assert words.measured(goals) == goals[len(hidden) :]
