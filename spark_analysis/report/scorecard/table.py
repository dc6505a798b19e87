"""Computes the scorecard's rows from its samples, and puts them into words."""

from collections.abc import Sequence
from statistics import median
from typing import Any

from spark_analysis.report.scorecard import flush, price, variants
from spark_analysis.report.scorecard.cells import CELLS, OTHER_LOADS, Cell, Result, planned
from spark_analysis.report.scorecard.goals import INCONCLUSIVE, MET, MISSED, TOO_FEW, goals
from spark_analysis.report.scorecard.price import Table
from spark_analysis.report.scorecard.raw import Sample
from spark_analysis.report.tuning import named
from spark_analysis.statistics.stats import signed_rank, signed_rank_ratio

_VARIANTS = {"rackspan": "Rackspan", "stock": "stock", "tuned": "tuned stock", "rackspan_tuned": "tuned Rackspan"}
HEAD = ("load and measure", *_VARIANTS.values(), "result", "95 % interval", "control / stock", "goal", "verdict")
_POINT = ("role", "rtt_ms", "acked_per_s", "latency_p50_ms", "latency_p99_ms")
# The CPU time of a JVM is in doubt if compilation takes more than this share of it.
_BUSY_COMPILER = 0.1


def scorecard(
    samples: Sequence[Sample],
    searches: Sequence[dict[str, Any]] = (),
    failures: Sequence[dict[str, Any]] = (),
    sections: Sequence[str] | None = None,
    warm_ups: Sequence[dict[str, Any]] = (),
    fallbacks: Sequence[dict[str, Any]] = (),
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
        "leader_moves": {s["role"]: s["leader_moves"] for s in samples if "leader_moves" in s},
        "goals": goals(samples),
        "flush": flush.rows(samples),
        "equal": variants.equal_rows(samples),
        "variants": variants.variant_rows(samples),
        "warm_ups": list(warm_ups),
        "fallbacks": list(fallbacks),
        "stalls": [[s["role"], s["rack_s"]] for s in samples if s["load"] == "failover"],
        "sessions": next(
            (s["settings"] for s in samples if (s["load"], s["role"]) == ("pauses", "tuned") and "settings" in s), {}
        ),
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
    has_failover = "failover" in sections or "headline" in sections
    short = [load for load in ("failover", "pauses") if has_failover and ("tuned", load) not in measured]
    others = [(role, load) for name in sections for load, roles in OTHER_LOADS.get(name, {}).items() for role in roles]
    return [
        *(f"Curve of {role} at {ms} ms" for role, ms in curves),
        *(f"Tuned stock: {load}" for load in short),
        *(f"Load {load} of {role}" for role, load in others if (role, load) not in measured),
    ]


def _row(cell: Cell, samples: Sequence[Sample]) -> dict[str, Any] | None:
    """The result compares Rackspan with the better of stock Kafka's defaults and its best tuned settings."""
    roles = (cell.role, "stock", "tuned", "control", "rackspan-tuned")
    chosen = {role: each for role in roles if (each := variants.best(variants.variants(samples, cell.load, [role])))}
    own = [sample for each in chosen.values() for sample in each.samples if sample.get(cell.figure)]
    untuned, stock, tuned, control, ours_tuned = (chosen[r].by_round(cell.figure) if r in chosen else {} for r in roles)
    if not untuned.keys() & stock.keys():
        return None
    sign = -1 if cell.more_is_better else 1
    candidates = [untuned, ours_tuned] if cell.tunes_both and ours_tuned else [untuned]
    ours = min(candidates, key=lambda rounds: sign * median(rounds.values()))
    twins = variants.variants(samples, cell.load, ["tuned", "stock"]) if control else []
    twin = next((each for each in twins if each.settings == chosen["control"].settings), None)
    repeated = twin.by_round(cell.figure) if twin else {}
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
    again = estimator(results(control)) if cell.result.needs_stock and best == repeated else interval
    noise = [control[n] / repeated[n] for n in control.keys() & repeated.keys()]
    medians = [median(rounds.values()) if rounds else None for rounds in (untuned, stock, tuned, ours_tuned)]
    is_level = len({sample["rtt_ms"] for sample in own}) == 1
    return {
        "title": cell.title,
        **dict(zip(_VARIANTS, medians, strict=True)),
        "ours": "rackspan" if ours is untuned else "rackspan_tuned",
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
    """The heads and cells of the results, the price, the false alarms and the searches, as far as the run has them."""
    fencings = data["fencings"]
    pauses = dict.fromkeys(label for counts in fencings.values() for label in counts)
    # Runs of release 4.3.1-4 did not count leader moves, without which the fencings mislead.
    alarms = {
        f"{_VARIANTS[role]}: {name}": counts
        for role, moves in data["leader_moves"].items()
        for name, counts in (("fencings", fencings[role]), ("leader moves", moves))
    }
    fenced = [[label, *(str(counts.get(label, "-")) for counts in alarms.values())] for label in pauses]
    fenced += [["all pauses", *(str(sum(counts.values())) for counts in alarms.values())]]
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
        (flush.HEAD, flush.texts(data["flush"])),
        *price.tables(data),
        (["false alarms after a pause of", *alarms], fenced if alarms else []),
        (["search", "broker", "tries", "best settings"], searched),
    ]
    return [(head, rows) for head, rows in found if rows]


def findings(data: dict[str, Any]) -> list[str]:
    busy = data["busy"]
    lists = {
        "Not measured": data["missing"],
        "Failures": data["failures"],
        "Stock Kafka has a better median than Rackspan": [_win(r) for r in data["rows"] if r["stock_wins"]],
        "The JIT compiler was still busy, which can inflate the CPU time": [
            f"{row['title']} ({', '.join(f'{role} {share:.0%}' for role, share in row['compiling'].items())})"
            for row in data["rows"]
            if row["compiling"]
        ],
        "Warm-ups that reached their time limit before the brokers were steady, with the JIT's last share": [
            f"{_VARIANTS[each['side']]}, {price.load_name(each)} "
            f"({each['seconds']:.0f} s, {each['jit_cpu_s'] / each['brokers_cpu_s']:.0%})"
            for each in data["warm_ups"]
            if not each["steady"]
        ],
        "Fallbacks of the relay since the brokers started": [
            f"{'no metric' if each['count'] is None else each['count']} after {each['after']}"
            for each in data["fallbacks"]
        ],
        "200 busy partitions": [f"{busy['rate']:,} records/s, CPUs {busy['cpu_busy']:.0%} busy"] if busy else [],
        "Fetchers of stock Kafka": [f"{load} {count}" for load, count in data["fetchers"].items()],
        "Records/s during the failovers": list(
            dict.fromkeys(f"{side} {rate:,}" for side, rate in data["failover_rates"])
        ),
        "Stall in each trial when a rack is killed": [f"{role} {seconds:.2f} s" for role, seconds in data["stalls"]],
        "Timeouts of tuned stock": [named(data["sessions"])] if data["sessions"] else [],
        "Tuned settings or high rates that failed": data["failed_tries"],
    }
    return [f"{title}: {'; '.join(items)}." for title, items in lists.items() if items]


def _win(row: dict[str, Any]) -> str:
    theirs = f"{_figure(row, row['against'])}{' when tuned' if row['against'] == 'tuned' else ''}"
    ours = f"{_figure(row, row['ours'])}{'' if row['ours'] == 'rackspan' else ' when tuned'}"
    return f"{row['title']} ({theirs}, compared with {ours})"


def _figure(row: dict[str, Any], variant: str) -> str:
    value = row[variant]
    if value is None:
        return "-"
    return f"{value:,.0f} {row['unit']}" if value >= 99.95 else f"{value:#.3g} {row['unit']}"
