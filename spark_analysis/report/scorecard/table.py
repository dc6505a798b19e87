"""Computes the scorecard's rows from its samples, and puts them into words."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median
from typing import Any

from spark_analysis.report.scorecard.cells import CELLS, Cell, Result, planned
from spark_analysis.report.scorecard.raw import Sample
from spark_analysis.report.tuning import named
from spark_analysis.statistics.stats import signed_rank, signed_rank_ratio

MET, MISSED, INCONCLUSIVE, TOO_FEW = "met", "missed", "inconclusive", "too few rounds"
_VARIANTS = {"rackspan": "Rackspan", "stock": "stock", "tuned": "tuned stock", "rackspan_tuned": "tuned Rackspan"}
HEAD = ("load and measure", *_VARIANTS.values(), "result", "95 % interval", "control / stock", "goal", "verdict")
_POINT = ("role", "rtt_ms", "acked_per_s", "latency_p50_ms", "latency_p99_ms")
# The CPU time of a JVM is in doubt if compilation takes more than this share of it.
_BUSY_COMPILER = 0.1
Table = tuple[Sequence[str], list[list[str]]]


def scorecard(
    samples: Sequence[Sample],
    searches: Sequence[dict[str, Any]] = (),
    failures: Sequence[dict[str, Any]] = (),
    sections: Sequence[str] | None = None,
) -> dict[str, Any]:
    """The run's part of the document. `missing` names the planned rows without a complete round."""
    found = {cell: _row(cell, samples) for cell in CELLS}
    curve = [{name: s[name] for name in _POINT} for s in samples if s["load"] == "curve" and "latency_p50_ms" in s]
    missing = [cell.title for cell in planned(sections) if not found[cell]]
    missing += _missing_variants(samples, curve, sections or ())
    busy = [s for s in samples if (s["load"], s["role"]) == ("busy", "rackspan") and "rate" in s]
    return {
        "rows": [row for row in found.values() if row],
        "missing": missing,
        "curve": curve,
        "searches": list(searches),
        "fencings": {s["role"]: s["fencings"] for s in samples if s["load"] == "pauses"},
        "failures": [failure["text"] for failure in failures if not failure["expected"]],
        "failed_tries": [failure["text"] for failure in failures if failure["expected"]],
        "busy": {"rate": busy[0]["rate"], "cpu_busy": median(s["cpu_busy"] for s in busy)} if busy else None,
        # Release 4.3.1-3 tuned only these, and had no variant with the defaults.
        "fetchers": {s["load"]: s["fetchers"] for s in samples if s["role"] == "control" and "fetchers" in s},
        "failover_rates": [[s["role"], s["rate"]] for s in samples if s["load"] == "failover"],
    }


def _missing_variants(samples: Sequence[Sample], curve: Sequence[Sample], sections: Sequence[str]) -> list[str]:
    """The parts that can fail without failing their section, and that a fair comparison still needs."""
    distances = [ms for name, all_ms in (("ordinary", [20]), ("curves", [2, 100])) if name in sections for ms in all_ms]
    drawn = {(point["role"], point["rtt_ms"]) for point in curve}
    measured = {(sample["role"], sample["load"]) for sample in samples}
    curves = [(role, ms) for ms in distances for role in ("rackspan", "stock") if (role, ms) not in drawn]
    short = [load for load in ("failover", "pauses") if "failover" in sections and ("tuned", load) not in measured]
    return [*(f"Curve of {role} at {ms} ms" for role, ms in curves), *(f"Tuned stock: {load}" for load in short)]


def _row(cell: Cell, samples: Sequence[Sample]) -> dict[str, Any] | None:
    """The result compares Rackspan's defaults with the better of stock Kafka's defaults and its tuned settings."""
    own = [sample for sample in samples if sample["load"] == cell.load and sample.get(cell.figure)]
    ours, stock, tuned, control, ours_tuned = (
        {sample["round"]: sample[cell.figure] for sample in own if sample["role"] == role}
        for role in (cell.role, "stock", "tuned", "control", "rackspan-tuned")
    )
    if not ours.keys() & stock.keys():
        return None
    sign = -1 if cell.more_is_better else 1
    repeated = tuned or stock
    best = min(filter(None, (tuned, stock)), key=lambda rounds: sign * median(rounds.values()))
    rtt_ms = max(sample["rtt_ms"] for sample in own)

    def results(other: dict[int, float]) -> list[float]:
        rounds = sorted(ours.keys() & other.keys() if cell.result.needs_stock else ours)
        return [cell.result.of(ours[n], other.get(n, 0), rtt_ms) for n in rounds]

    by_round = results(best)
    if not by_round:
        return None
    estimator = signed_rank_ratio if cell.result is Result.RATIO else signed_rank
    interval = estimator(by_round)
    again = estimator(results(control)) if cell.result.needs_stock and best is repeated else interval
    noise = [control[n] / repeated[n] for n in control.keys() & repeated.keys()]
    medians = [median(rounds.values()) if rounds else None for rounds in (ours, stock, tuned, ours_tuned)]
    is_level = len({sample["rtt_ms"] for sample in own}) == 1
    return {
        "title": cell.title,
        **dict(zip(_VARIANTS, medians, strict=True)),
        "against": "tuned" if best is tuned else "stock",
        "stock_wins": is_level and sign * median(best.values()) < sign * median(ours.values()),
        "unit": cell.unit,
        "by_round": by_round,
        "result": interval.estimate if interval else median(by_round),
        "result_unit": cell.result.value,
        "interval": interval and [interval.low, interval.high],
        "control": median(noise) if noise else None,
        "goal": cell.goal,
        "verdict": _verdict(cell, [interval.low, interval.high, again.low, again.high] if interval and again else []),
        "compiling": _compiling(own, (cell.role, "stock", "tuned")) if cell.figure.startswith("cpu") else {},
    }


def _compiling(samples: Sequence[Sample], roles: Sequence[str]) -> dict[str, float]:
    """The roles whose JIT compilers were busy in the median block, with their time as a share of the other work."""
    shares = {
        role: [s["jit_cpu_s"] / s["brokers_cpu_s"] for s in samples if s["role"] == role and "jit_cpu_s" in s]
        for role in roles
    }
    return {role: median(each) for role, each in shares.items() if each and median(each) > _BUSY_COMPILER}


def _verdict(cell: Cell, ends: Sequence[float]) -> str:
    """A verdict must hold for the intervals against both stock Kafka and its control."""
    if cell.goal is None:
        return ""
    if not ends:
        return TOO_FEW
    reached = [end >= cell.goal if cell.more_is_better else end <= cell.goal for end in ends]
    return MET if all(reached) else INCONCLUSIVE if any(reached) else MISSED


def texts(data: dict[str, Any]) -> list[list[str]]:
    """The cells below `HEAD`."""
    return [
        [
            row["title"],
            *(_figure(row, variant) for variant in _VARIANTS),
            f"{row['result']:.2f} {row['result_unit']}".replace("of stock", f"of {_VARIANTS[row['against']]}"),
            " to ".join(f"{end:.2f}" for end in row["interval"] or ()) or "-",
            "-" if row["control"] is None else f"{row['control']:.2f}",
            "-" if row["goal"] is None else f"{row['goal']:g}",
            row["verdict"] or "-",
        ]
        for row in data["rows"]
    ]


def tables(data: dict[str, Any]) -> list[Table]:
    """The heads and cells of the results, the needless fencings and the searches, as far as the run has them."""
    fencings = data["fencings"]
    pauses = dict.fromkeys(label for counts in fencings.values() for label in counts)
    fenced = [[label, *(str(counts.get(label, "-")) for counts in fencings.values())] for label in pauses]
    searched = [
        [
            f"{search['load']} at {search['rtt_ms']} ms",
            _VARIANTS[search["side"]],
            str(len(search["tries"])),
            named(search["best"]) or "the defaults",
        ]
        for search in data["searches"]
    ]
    found: list[Table] = [
        (HEAD, texts(data)),
        (["needless fencings after a pause of", *(_VARIANTS[role] for role in fencings)], fenced),
        (["search", "broker", "tries", "best settings"], searched),
    ]
    return [(head, rows) for head, rows in found if rows]


def findings(data: dict[str, Any]) -> list[str]:
    busy = data["busy"]
    lists = {
        "Not measured": data["missing"],
        "Failures": data["failures"],
        "Stock Kafka has a better median than Rackspan's defaults": [_win(r) for r in data["rows"] if r["stock_wins"]],
        "The JIT compiler was still busy, which can inflate the CPU time": [
            f"{row['title']} ({', '.join(f'{role} {share:.0%}' for role, share in row['compiling'].items())})"
            for row in data["rows"]
            if row["compiling"]
        ],
        "200 busy partitions": [f"{busy['rate']:,} records/s, CPUs {busy['cpu_busy']:.0%} busy"] if busy else [],
        "Fetchers of stock Kafka": [f"{load} {count}" for load, count in data["fetchers"].items()],
        "Records/s during the failovers": list(
            dict.fromkeys(f"{side} {rate:,}" for side, rate in data["failover_rates"])
        ),
        "Tuned settings or high rates that failed": data["failed_tries"],
    }
    return [f"{title}: {'; '.join(items)}." for title, items in lists.items() if items]


def _win(row: dict[str, Any]) -> str:
    theirs = f"{_figure(row, row['against'])}{' when tuned' if row['against'] == 'tuned' else ''}"
    return f"{row['title']} ({theirs}, compared with {_figure(row, 'rackspan')})"


def _figure(row: dict[str, Any], variant: str) -> str:
    value = row[variant]
    if value is None:
        return "-"
    return f"{value:,.0f} {row['unit']}" if value >= 99.95 else f"{value:#.3g} {row['unit']}"
