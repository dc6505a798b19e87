"""The scorecard's rows on two sites with two brokers each: the bytes that cross, and the rate over a narrow link."""

from contextlib import ExitStack
from typing import Any

from harness.backends.network import bridges
from harness.benchmark.scorecard import loads, tuning
from harness.benchmark.scorecard.grid import Grid, Variant
from harness.benchmark.scorecard.notes import surviving
from harness.benchmark.scorecard.side import Side, running_side
from harness.benchmark.search import Settings
from harness.recording import metrics

_FAR_SITE, _BANDWIDTH = "b", "40mbit"
_ON: Settings = {tuning.RELAY: "true"}
_FALLBACKS = "kafka_server_ReplicaManager_RelayFallbacksPerSec_total"


def measure_relay(grid: Grid, share: float = 1) -> None:
    """Runs that share of the plan's rounds on new clusters. Raises RackspanError if they do not start.

    The JVMs are `quick`, because neither the bytes nor a rate that the link limits depend on the optimizing compiler.
    """
    with ExitStack() as stack:

        def start(kind: str, build: str) -> Side:
            spec: dict[str, Any] = {"name": f"scorecard-sites-{kind}", "racks": {"a": 2, _FAR_SITE: 2}, "jvm": "quick"}
            side = running_side(kind, grid.run, grid.progress, build, metrics=kind == "rackspan", **spec)
            return stack.enter_context(side)

        ours, stock = start("rackspan", grid.plan.distribution), start("stock", "stock")
        relay, direct, untuned = Variant(ours, _ON), Variant(ours), Variant(stock)
        grid.warm_up(loads.CROSSING, [relay, untuned], loads.CROSSING.patience)
        _record_fallbacks(grid, ours, "the warm-up")
        grid.measure(loads.CROSSING, [relay, direct, untuned, Variant(stock, tuning.ONE_IN_FLIGHT)], share)
        grid.measure(loads.CROSSING_LIGHT, [relay, direct], share)
        _record_fallbacks(grid, ours, "the steady loads")

        for side in (ours, stock):
            side.cluster.backend.enter()
            bridges.limit_into_rack(side.cluster.plan, _FAR_SITE, _BANDWIDTH)
        batched = [Variant(each.side, {**each.settings, **tuning.NARROW_BATCHES}) for each in (relay, untuned)]
        grid.measure(loads.NARROW, [relay, direct, untuned, *batched], share)
        _record_fallbacks(grid, ours, "the narrow link")


def _record_fallbacks(grid: Grid, side: Side, after: str) -> None:
    """Notes how often the far site's brokers have fallen back to the leader since they started."""
    with surviving(grid.run, grid.progress, f"fallbacks after {after}"):
        side.cluster.backend.enter()
        found = [each for node in side.cluster.plan.brokers if node.rack == _FAR_SITE for each in metrics.scrape(node)]
        meters = [each.value for each in found if each.name == _FALLBACKS]
        grid.run.event("note", "fallbacks", "point", {"after": after, "count": round(sum(meters)) if meters else None})
