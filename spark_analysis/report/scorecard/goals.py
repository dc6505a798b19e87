"""The goals for the price of Rackspan and for its relay, and whether a run meets them."""

from collections.abc import Iterator, Sequence
from typing import Any

from spark_analysis.report.scorecard.raw import Sample
from spark_analysis.report.scorecard.variants import OURS, RELAY, STOCK, best, equal_pairs, estimated, ratio, variants
from spark_analysis.report.tuning import named

MET, MISSED, INCONCLUSIVE, TOO_FEW = "met", "missed", "inconclusive", "too few rounds"
Row = dict[str, Any]
# Without an interval, a verdict needs at least so many rounds, all on one side of the goal.
_LEAST_ROUNDS = 3
_STEADY, _FULL_SPEED = "CPU per record at 1,000 records/s / stock", "CPU per record at full speed / stock"
_CPU_GOALS = (
    *((_STEADY, load, 1.03) for load in ("no-delay", "near", "ordinary")),
    *((_FULL_SPEED, load, 0.95) for load in ("peak-no-delay", "peak")),
)
_OVERHEAD_BYTES = 115  # half of what release 4.3.1-4 needed
_MATCHED = {"latency_p50_ms": "p50", "cpu_us": "CPU", "between_racks": "bytes"}


def goals(samples: Sequence[Sample]) -> list[Row]:
    """A row for each goal whose load the run has."""
    rows = [*_cpu(samples), *_overhead(samples), *_matches(samples), *_relay(samples)]
    return [row for row in rows if row]


def _cpu(samples: Sequence[Sample]) -> Iterator[Row | None]:
    for title, load, limit in _CPU_GOALS:
        for ours, stock, best_of in equal_pairs(samples, load):
            if best_of:
                case = f"both with {_settings(ours.client_settings)}"
                yield _row(title, ours.samples[0], case, ratio(ours, stock, "cpu_us"), limit)


def _overhead(samples: Sequence[Sample]) -> Iterator[Row | None]:
    for ours, stock, _ in equal_pairs(samples, "events"):
        if not ours.settings:
            found = estimated(list(ours.by_round("overhead").values()))
            case = f"the defaults, with which stock needs {stock.median('overhead') or 0:.0f}"
            yield _row("Bytes between racks beyond the records", ours.samples[0], case, found, _OVERHEAD_BYTES)


def _matches(samples: Sequence[Sample]) -> Iterator[Row | None]:
    """One of Rackspan's settings must be no worse in any of three figures than the stock variant with the best p50."""
    title = "The worst of p50, CPU and bytes / the fastest stock"
    for load in ("near", "ordinary", "events"):
        stock, candidates = best(variants(samples, load, STOCK)), []
        for ours in variants(samples, load, OURS):
            found = {name: each for key, name in _MATCHED.items() if stock and (each := ratio(ours, stock, key))}
            if stock and len(found) == len(_MATCHED):
                figures = ", ".join(f"{name} {each['estimate']:.2f}" for name, each in found.items())
                case = f"{_settings(ours.settings)} against {_settings(stock.settings)}: {figures}"
                rows = [row for each in found.values() if (row := _row(title, ours.samples[0], case, each, 1))]
                verdict = max((row["verdict"] for row in rows), key=[MET, INCONCLUSIVE, TOO_FEW, MISSED].index)
                candidates.append(max(rows, key=lambda row: row["estimate"]) | {"verdict": verdict})
        yield min(candidates, key=lambda r: (r["verdict"] != MET, r["verdict"] == MISSED, r["estimate"]), default=None)


def _relay(samples: Sequence[Sample]) -> Iterator[Row | None]:
    def pair(load: str, roles: Sequence[str]) -> Iterator[tuple[Any, Any]]:
        if (relay := best(variants(samples, load, RELAY))) and (other := best(variants(samples, load, roles))):
            yield relay, other

    for relay, direct in pair("crossing", OURS):
        first, crossings = relay.samples[0], estimated(list(relay.by_round("crossings").values()))
        yield _row("Relay: bytes into the far site per byte produced", first, "2,000 records/s", crossings, 1.1)
        yield _row("Relay: CPU per record / without it", first, "2,000 records/s", ratio(relay, direct, "cpu_us"), 1.1)
    for relay, direct in pair("crossing-light", OURS):
        on, off = (each.by_round("latency_p50_ms") for each in (relay, direct))
        added = estimated([on[n] - off[n] for n in sorted(on.keys() & off.keys())], are_ratios=False)
        yield _row("Relay: ms added to p50", relay.samples[0], "50 records/s", added, 2)
    for relay, stock in pair("narrow", STOCK):
        case = f"{_settings(relay.client_settings)} against {_settings(stock.settings)}"
        gain = ratio(relay, stock, "acked_per_s")
        yield _row("Relay: records/s over 40 Mbit/s / the best stock", relay.samples[0], case, gain, 1.8, at_least=True)


def _row(title: str, of: Sample, case: str, found: Row | None, goal: float, *, at_least: bool = False) -> Row | None:
    if found is None:
        return None
    reached = [end >= goal if at_least else end <= goal for end in found["interval"] or found["by_round"]]
    verdict = MET if all(reached) else INCONCLUSIVE if any(reached) else MISSED
    return found | {
        "title": title,
        "rtt_ms": of["rtt_ms"],
        "case": case,
        "goal": f"{'at least' if at_least else 'at most'} {goal:g}",
        "verdict": verdict if len(found["by_round"]) >= _LEAST_ROUNDS else TOO_FEW,
    }


def _settings(settings: dict[str, str]) -> str:
    return named(settings) or "the defaults"
