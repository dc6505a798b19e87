"""The notes that a scorecard writes into its run folder: samples, searches and failures."""

import math
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from confluent_kafka import KafkaException

from harness.benchmark.search import Found
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.run_folder.run_folder import RunFolder


def record_sample(run: RunFolder, load: str, role: str, number: int, observed: dict[str, Any]) -> None:
    run.event("note", "sample", "point", {"load": load, "role": role, "round": number, **observed})


def record_search(run: RunFolder, load: str, side: str, rtt_ms: int, found: Found) -> None:
    tries = [{"settings": settings, "cost": cost if math.isfinite(cost) else None} for settings, cost in found.tries]
    run.event(
        "note",
        "search",
        "point",
        {"load": load, "side": side, "rtt_ms": rtt_ms, "best": found.settings, "tries": tries},
    )


@contextmanager
def surviving(run: RunFolder, progress: Progress, what: str, *, expected: bool = False) -> Iterator[None]:
    """Notes a failure of the block and continues, so that it does not cost the other results.

    The command still fails at its end, unless the failure is `expected` of tuned settings or of an overload.
    """
    try:
        yield
    except Exception as e:  # even a defect in one part must not cost an hour of other results
        is_known = isinstance(e, RackspanError | KafkaException)
        text = f"{what}: {e.brief if isinstance(e, RackspanError) else e if is_known else repr(e)}"
        if not is_known:
            progress.note(traceback.format_exc())
        progress.note(f"warning: {text}")
        run.event("note", "failure", "point", {"text": text, "expected": expected and is_known})
