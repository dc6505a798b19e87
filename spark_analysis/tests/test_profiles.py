"""Profiles explain a clear difference: the methods, the phase and the flame graph."""

from dataclasses import replace
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pyarrow as pa
import pytest
from pyspark.sql import SparkSession

from spark_analysis.input import kept_counts
from spark_analysis.report import causes, document, render
from spark_analysis.report.benchmark import flame_graph
from spark_analysis.report.benchmark.profiles import profiles
from spark_analysis.report.benchmark.raw import Raw
from spark_analysis.report.markdown import summary
from spark_analysis.tests import plain_counts
from spark_analysis.tests.generated import event, frame
from spark_analysis.tests.generated_bench import MODES, bench_run
from spark_analysis.tests.test_build_verdict import (
    CAMPAIGN,
    CPU_S,
    LOAD,
    around,
    checks_part,
    verdict,
    with_cpu_time,
    with_median,
)
from spark_analysis.transforms.profiles import by_method, by_phase

Row = dict[str, Any]
RECORDS = 1000
PHASES = dict.fromkeys(causes.PHASES, 100)


def spent(
    role: str, kind: str, method: str, us: float, events: int = 500, pairs: tuple[int, ...] = (0, 1)
) -> list[Row]:
    """`us` per record in each of these rounds."""
    row = {"role": role, "kind": kind, "method": method, "stack": f"handler;k.Apis.handle;{method}"}
    return [row | {"pair": pair, "events": events, "us": float(us * RECORDS)} for pair in pairs]


@pytest.fixture(scope="module")
def measured(tmp_path_factory: pytest.TempPathFactory) -> Raw:
    """The candidate has a third of the baseline's latency."""
    return plain_counts.raw(bench_run(tmp_path_factory.mktemp("profiled") / "bench", cpu_s=CPU_S))


def profiled(raw: Raw, rows: list[Row], slower: str = "candidate") -> Raw:
    roles = ("candidate", "baseline")
    blocks = [{"role": role, "pair": pair, "part": "stacks", "acked": RECORDS} for role in roles for pair in (0, 1)]
    common = [row for role in roles for row in spent(role, "cpu", "k.Log.common", 300)]
    requests = [
        {"role": role, "api": "PRODUCE", "requests": 99} | PHASES | ({"local_us": 900} if role == slower else {})
        for role in roles
    ]
    return replace(
        raw,
        events=[*raw.events, *(event(0, "phase", "profile", "end", **block) for block in blocks)],
        stacks=pa.Table.from_pylist(common + rows),
        requests=pa.Table.from_pylist(requests),
    )


@pytest.mark.parametrize(
    ("rows", "of_cpu", "first"),
    [
        (spent("candidate", "cpu", "k.Log.spin", 50), True, "CPU time in Log.spin (+50 µs per record)"),
        (
            spent("candidate", "sleep", "k.Log.nap", 800) + spent("candidate", "lock", "k.Log.append", 3000),
            False,
            "sleeping in Log.nap (+800 µs per record)",
        ),
        (spent("candidate", "flush", "k.Log.flush", 800), True, None),
        (spent("candidate", "cpu", "k.Log.rare", 50, events=2), True, None),
        (spent("candidate", "cpu", "k.Log.once", 200, pairs=(0,)), True, None),
        (spent("baseline", "cpu", "k.Log.gone", 200), True, None),
    ],
    ids=["busy loop", "sleep under a lock", "a wait is no CPU time", "few samples", "one round only", "a gain"],
)
def test_only_a_clear_difference_is_a_cause(measured: Raw, rows: list[Row], of_cpu: bool, first: str | None) -> None:
    (profile,) = profiles(profiled(measured, rows), MODES)
    assert next(iter(causes.causes(profile, is_worse=True, of_cpu=of_cpu)), None) == first


def test_the_page_explains_a_clear_difference_also_from_kept_counts(measured: Raw, tmp_path: Path) -> None:
    kept_counts.write_run(
        tmp_path / "kept", profiled(measured, spent("baseline", "flush", "k.Log.<init>", 800), "baseline")
    )
    kept = kept_counts.read_run(tmp_path / "kept")
    part = document.part(document.of_files(kept.facts, kept.tables)).data
    assert (
        "Why median latency is better with acks=min.insync.replicas: the first cause is flushing in Log.<init> "
        "(-800 µs per record). A record spends 800 µs less in the local phase of its produce request."
    ) in part["findings"]
    made = document.build([part], [])
    assert "| PRODUCE | 100 (+0) | 100 (-800) |" in summary(made)
    assert "k.Log.&lt;init&gt;: 0 µs against 800 µs per record" in render.page(made)
    assert all(ElementTree.fromstring(svg) is not None for svg in flame_graph.pictures(part["bench"]).values())


def test_the_verdict_names_the_first_cause(measured: Raw, tmp_path: Path) -> None:
    part = document.part(profiled(measured, spent("candidate", "sleep", "k.Log.nap", 800))).data
    part = with_median(part | {"spec": part["spec"] | {"campaign": CAMPAIGN}}, around(2), 1.02)
    made = document.build([checks_part(tmp_path, LOAD), part], [])
    assert made["verdict"]["text"].endswith(". The first cause is sleeping in Log.nap (+800 µs per record).")
    assert any("800 µs more in the local phase" in line for line in made["build"]["lines"])


SPIN = spent("candidate", "cpu", "k.Log.spin", 30)
SLOWER = (
    "acme is slower than Rackspan: CPU time per record in the profile is 10 % higher (330 µs against 300 µs). "
    "The first cause is CPU time in Log.spin (+30 µs per record)."
)


@pytest.mark.parametrize(
    ("rows", "timed", "text"),
    [
        (SPIN, 1.05, SLOWER),
        (spent("baseline", "cpu", "k.Log.spin", 30), 0.95, "is faster than Rackspan: CPU time per record in the"),
        (spent("candidate", "cpu", "k.Log.spin", 12), 1.05, "not clearly"),
        (SPIN + spent("baseline", "cpu", "k.Log.old_name", 30), 1.05, "not clearly"),
        (SPIN, 0.95, "not clearly"),
        (spent("candidate", "cpu", "k.Log.common", 60), 1.05, "not clearly"),
    ],
    ids=["a tenth more", "a tenth less", "4 % more", "a renamed method", "work was moved", "a neighbour slows all"],
)
def test_the_share_of_a_method_shows_what_the_noise_hides(measured, tmp_path, rows, timed, text):
    part = document.part(profiled(measured, rows)).data
    part = with_median(part | {"spec": part["spec"] | {"campaign": CAMPAIGN}}, around(1), 1.4)
    assert text in verdict(checks_part(tmp_path, LOAD), with_cpu_time(part, timed))[1]


def test_spark_gives_the_time_of_libraries_and_lambdas_to_their_method(spark: SparkSession) -> None:
    stacks = [
        "handler;java.lang.Thread.run;k.Log.$anonfun$append$2;k.Utils.sleep;java.lang.Thread.sleep",
        "handler;k.Log.lambda$append$1;scala.Option.map",
        "GC Thread;[native]",
    ]
    place = {"role": "candidate", "pair": 0, "node": "a1", "kind": "cpu", "events": 2, "us": 5.0}
    found = by_method(frame(spark, "profiles", [place | {"stack": stack} for stack in stacks])).collect()
    assert {(row.method, row.stack, row.events, row.us) for row in found} == {
        ("k.Log.append", "handler;k.Log.append", 4, 10),
        ("[native] GC Thread", "GC Thread;[native]", 2, 5),
    }


def test_spark_leaves_a_pause_out_of_the_phases(spark: SparkSession) -> None:
    usual = {"role": "candidate", "pair": 0, "node": "a1", "api": "PRODUCE"} | PHASES
    (row,) = by_phase(frame(spark, "requests", [*[usual] * 19, usual | {"local_us": 1_000_000}])).collect()
    assert (row.requests, row.local_us) == (20, 100)
