"""The scorecard's section on the price of the flush: both distributions with and without one, on equal disks."""

from contextlib import ExitStack
from typing import Any

from harness.benchmark.scorecard import loads, tuning
from harness.benchmark.scorecard.grid import Grid, Variant
from harness.benchmark.scorecard.price import undelayed_side
from harness.benchmark.scorecard.side import broker_settings
from harness.cluster.disk_image import obstacle

_VOLUME = {"file_system": "ext4", "write_latency": "1ms"}
_STOCK = {tuning.FETCHERS: "8"}  # Its followers flush in their fetcher threads.


def measure_flush(grid: Grid) -> None:
    """Uses emulated volumes, or without the rights the machine's own disk. Raises RackspanError."""
    reason = obstacle("ext4", emulated=True)
    disks: dict[str, Any] = {} if reason else _VOLUME
    used = (
        f"the machine's own disk, because {reason}" if reason else "ext4 on emulated volumes with 1 ms for each write"
    )
    spec = grid.run.manifest["spec"]
    grid.run.update(spec=spec | {"conditions": [*spec["conditions"], f"The flush is measured on {used}."]})
    with ExitStack() as stack:
        ours, stock = (
            stack.enter_context(undelayed_side(grid, kind, disks=disks, broker=broker_settings(kind) | more))
            for kind, more in (("rackspan", {}), ("stock", tuning.RETRIES))
        )
        grid.warm_up(loads.WARM_UP.at_distance(0), [Variant(ours), Variant(stock)], loads.WARM_UP.patience)
        for load in loads.FLUSH:
            tuned = tuning.BEST_TRANSACTION if load.jobs else _STOCK
            variants = [Variant(ours), Variant(ours, tuning.NO_FLUSH)]
            variants += [Variant(stock, tuned), Variant(stock, tuned | tuning.EACH_FLUSH)]
            grid.warm_up(load, variants[::2], load.patience)
            grid.measure(load, variants)
