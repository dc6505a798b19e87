"""The scorecard's comparisons with equal settings and its goals, and a benchmark's bytes, from planted samples."""

import json
from pathlib import Path
from typing import Any

import pytest

from spark_analysis.report import document, render
from spark_analysis.report.scorecard import goals, table
from spark_analysis.report.scorecard.raw import completed
from spark_analysis.tests import plain_counts
from spark_analysis.tests.generated_bench import bench_run

LARGE, SMALL, LINGER = {"batch.size": "262144"}, {"batch.size": "65536"}, {"linger.ms": "25"}
RELAY = {"replica.fetch.relay.enable": "true"}


def blocks(load: str, role: str, settings: dict[str, str], rounds: int = 6, **figures: Any) -> list[dict[str, Any]]:
    common = {"load": load, "role": role, "rtt_ms": 20, "settings": settings, "on_disk": 100}
    return [common | {"round": number, **figures} for number in range(rounds)]


def verdicts(samples: list[dict[str, Any]], title: str) -> list[tuple[str, float, str]]:
    rows = [row for row in table.scorecard(samples)["goals"] if row["title"].startswith(title)]
    return [(row["case"], round(row["estimate"], 2), row["verdict"]) for row in rows]


def test_the_peak_is_compared_with_the_best_settings_of_either_side() -> None:
    measured = [
        ("rackspan", {}, 30, 30),
        ("rackspan-tuned", SMALL, 66, 12),
        ("rackspan-tuned", LARGE, 63, 9),
        ("stock", {}, 15, 40),
        ("tuned", SMALL, 44, 10),
        ("tuned", LARGE | {"num.replica.fetchers": "2"}, 70, 10),
    ]
    samples = [s for role, own, rate, us in measured for s in blocks("peak", role, own, acked_per_s=rate, cpu_us=us)]
    data = table.scorecard(samples)
    peak = data["rows"][0]
    assert (peak["tuned"], peak["rackspan_tuned"], peak["result"]) == (70, 66, pytest.approx(66 / 70))
    equal = [(row["settings"], row["best_of"], row["ratios"]["acked_per_s"]["estimate"]) for row in data["equal"]]
    assert equal == [({}, [], 2), (LARGE, ["stock"], pytest.approx(0.9)), (SMALL, ["Rackspan"], pytest.approx(1.5))]
    assert verdicts(samples, "CPU per record at full speed") == [
        ("both with batch.size=262144", 0.9, goals.MET),
        ("both with batch.size=65536", 1.2, goals.MISSED),
    ]


@pytest.mark.parametrize(
    ("rounds", "wire", "result", "verdict"),
    [(3, 190, 0.95, goals.MET), (3, 220, 1.1, goals.MISSED), (2, 190, 0.95, goals.TOO_FEW)],
)
def test_one_setting_must_match_the_fastest_stock_in_all_three_figures(
    rounds: int, wire: int, result: float, verdict: str
) -> None:
    measured = [
        ("rackspan", {}, 25, 400, 500),
        ("rackspan-tuned", LINGER, 30, 180, wire),
        ("stock", {}, 120, 100, 100),
        ("tuned", LINGER, 40, 200, 200),
    ]
    samples = [
        sample
        for role, own, ms, us, size in measured
        for sample in blocks("events", role, own, rounds, latency_p50_ms=ms, cpu_us=us, between_racks=size)
    ]
    case = f"linger.ms=25 against linger.ms=25: p50 0.75, CPU 0.90, bytes {wire / 200:.2f}"
    assert verdicts(samples, "The worst of") == [(case, result, verdict)]


def test_the_relay_is_compared_with_the_best_stock() -> None:
    rates = [("relay", RELAY, 4600), ("rackspan", {}, 2300), ("stock", {}, 2000), ("tuned", LARGE, 2400)]
    samples = [s for role, own, rate in rates for s in blocks("narrow", role, own, acked_per_s=rate)]
    assert verdicts(samples, "Relay") == [("the defaults against batch.size=262144", 1.92, goals.MET)]


def test_bytes_follow_from_the_counters() -> None:
    counted = {"records": 10, "into_racks": {"a": 1000, "b": 11_000}, "on_disk": 20_400, "replicas": 2}
    sample = {"load": "crossing", "seconds": 1, "brokers_cpu_s": 1, "size": 1000, "bytes": counted}
    found = completed(sample)
    assert [found[name] for name in ("between_racks", "on_disk", "overhead", "crossings")] == [1200, 1020, 180, 1.1]


def test_the_page_names_missing_loads_and_warm_ups_that_reached_their_limit() -> None:
    warm_up = {"load": "peak", "rtt_ms": 20, "seconds": 12, "jit_cpu_s": 1, "brokers_cpu_s": 4}
    warm_ups = [warm_up | {"side": "stock", "steady": False}, warm_up | {"side": "rackspan", "steady": True}]
    data = table.scorecard(blocks("narrow", "relay", RELAY), sections=["headline"], warm_ups=warm_ups)
    assert "Load narrow of stock" in data["missing"] and "Load narrow of relay" not in data["missing"]
    assert any(line.endswith("last share: stock, peak at 20 ms (12 s, 25%).") for line in table.findings(data))


def test_a_benchmark_shows_bytes_only_if_it_counted_them(tmp_path: Path) -> None:
    run = bench_run(tmp_path / "run", per_block=20)
    assert "Bytes per record" not in render.page(document.build([plain_counts.part(run)], []))
    events = [json.loads(line) for line in (run / "events.jsonl").read_text().splitlines()]
    for event in events:
        if (event["name"], event["state"], event["data"].get("role")) == ("block", "end", "baseline"):
            event["data"]["bytes"] = {
                "records": 20,
                "into_racks": {"a": 560, "b": 9000},
                "on_disk": 7320,
                "replicas": 3,
            }
    (run / "events.jsonl").write_text("".join(json.dumps(event) + "\n" for event in events))
    page = render.page(document.build([plain_counts.part(run)], []))
    assert '<td class="n">478</td><td class="n">122</td>' in page and "478 and 122 with" in page
