"""The scorecard's samples by variant, which is one distribution with one set of settings under one load."""

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from statistics import median
from typing import Any

from spark_analysis.report.scorecard.raw import Sample
from spark_analysis.statistics.stats import signed_rank, signed_rank_ratio

OURS, STOCK, RELAY = ("rackspan", "rackspan-tuned"), ("stock", "tuned"), ("relay",)
FIGURES = ("latency_p50_ms", "acked_per_s", "cpu_us", "between_racks", "on_disk")
_OF_BROKERS = ("num.replica.fetchers", "add.partitions.to.txn.", "replica.fetch.relay.enable")
_AT_FULL_SPEED = ("peak", "peak-no-delay", "narrow")
# Their samples are no blocks of rounds.
_WITHOUT_ROUNDS = ("curve", "failover", "pauses")


@dataclass(frozen=True)
class Variant:
    samples: Sequence[Sample]

    @property
    def role(self) -> str:
        return str(self.samples[0]["role"])

    @property
    def settings(self) -> dict[str, str]:
        return dict(self.samples[0].get("settings", {}))

    @property
    def client_settings(self) -> dict[str, str]:
        return {name: value for name, value in self.settings.items() if not name.startswith(_OF_BROKERS)}

    @property
    def time(self) -> str:
        """The figure for the time that its load takes."""
        if self.median("cycle_s"):
            return "cycle_s"
        return "received_p50_ms" if self.samples[0]["load"].startswith("streams") else "latency_p50_ms"

    @property
    def cost(self) -> float:
        """The median of the figure that its load is tuned for; lower is better."""
        if self.samples[0]["load"] in _AT_FULL_SPEED:
            return -(self.median("acked_per_s") or 0)
        return self.median(self.time) or math.inf

    def by_round(self, figure: str) -> dict[int, float]:
        return {sample["round"]: sample[figure] for sample in self.samples if sample.get(figure)}

    def median(self, figure: str) -> float | None:
        values = self.by_round(figure).values()
        return median(values) if values else None


def variants(samples: Iterable[Sample], load: str, roles: Sequence[str]) -> list[Variant]:
    """The load's variants in these roles, in the order of the roles and then of their settings."""
    grouped: dict[tuple[int, str], list[Sample]] = {}
    for sample in samples:
        if sample["load"] == load and sample["role"] in roles:
            key = (roles.index(sample["role"]), str(sorted(sample.get("settings", {}).items())))
            grouped.setdefault(key, []).append(sample)
    return [Variant(grouped[key]) for key in sorted(grouped)]


def best(found: Sequence[Variant]) -> Variant | None:
    return min(found, key=lambda each: each.cost, default=None)


def estimated(values: Sequence[float], *, are_ratios: bool = True) -> dict[str, Any] | None:
    """The estimate of the rounds' values, with its interval if there are enough of them. None without any."""
    if not values:
        return None
    interval = (signed_rank_ratio if are_ratios else signed_rank)(values)
    return {
        "estimate": interval.estimate if interval else median(values),
        "interval": interval and [interval.low, interval.high],
        "by_round": list(values),
    }


def ratio(above: Variant, below: Variant, figure: str) -> dict[str, Any] | None:
    ours, theirs = above.by_round(figure), below.by_round(figure)
    ratios = [ours[n] / theirs[n] for n in sorted(ours.keys() & theirs.keys())]
    return estimated([each for each in ratios if not math.isnan(each)])  # both latencies can be infinite


def equal_pairs(samples: Sequence[Sample], load: str) -> list[tuple[Variant, Variant, list[str]]]:
    """Rackspan and the best stock variant with the same client settings at the same distance.

    The third item names the sides whose best settings these are.
    """
    ours, stock = variants(samples, load, OURS), variants(samples, load, STOCK)
    winners = {"stock": best(stock), "Rackspan": best(ours)}
    pairs = []
    for own in ours:
        other = best([each for each in stock if each.client_settings == own.client_settings])
        if other and other.samples[0]["rtt_ms"] == own.samples[0]["rtt_ms"]:
            pairs.append((own, other, [side for side, winner in winners.items() if winner in (own, other)]))
    return pairs


def variant_rows(samples: Sequence[Sample]) -> list[dict[str, Any]]:
    """The medians of each variant that counted bytes."""
    return [
        _named(each)
        | {"role": each.role, "settings": each.settings, "rounds": len(each.samples)}
        | {figure: each.median(figure) for figure in (*FIGURES, "crossings")}
        | {"jit_share": each.median("jit_share") or 0}
        for load in _loads(samples)
        for each in variants(samples, load, (*RELAY, *OURS, *STOCK))
        if each.median("on_disk")
    ]


def equal_rows(samples: Sequence[Sample]) -> list[dict[str, Any]]:
    """The ratios of Rackspan to stock Kafka for each set of client settings that both ran."""
    rows = []
    for own, other, best_of in (pair for load in _loads(samples) for pair in equal_pairs(samples, load)):
        ratios = {figure: ratio(own, other, figure) for figure in FIGURES} | {FIGURES[0]: ratio(own, other, own.time)}
        if any(ratios.values()):
            rows.append(_named(own) | {"settings": own.client_settings, "best_of": best_of, "ratios": ratios})
    return rows


def _loads(samples: Sequence[Sample]) -> list[str]:
    """Those on the flush have a table of their own."""
    loads = dict.fromkeys(sample["load"] for sample in samples)
    return [load for load in loads if load not in _WITHOUT_ROUNDS and not load.startswith("flush-")]


def _named(variant: Variant) -> dict[str, Any]:
    return {name: variant.samples[0][name] for name in ("load", "rtt_ms")}
