"""Finds the runs that repeat one set-up. Result files do not record most settings, so their names must say it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from spark_analysis.summaries.summary import MEASURES, Summary

_TIME = r"\d{4}-\d\d-\d\d(?:[-_T ]\d\d(?:[-:]?\d\d){1,2}Z?)?|\d{8}[-_T]\d{4,6}Z?"
_REPEAT = re.compile(rf"{_TIME}|(?<![a-z])(?:run|repeat|rep|trial)[-_ ]?\d+", re.IGNORECASE)
_NUMBERED = re.compile(r"(?<![^-_. /])(\d{1,4})(?=(?:\.[A-Za-z]+)?$)")
_SAME = ("workload", "driver", "record size, bytes", "topics", "partitions per topic", "producers per topic")


@dataclass(frozen=True)
class Setup:
    """The runs of one set-up, and a summary with the median of each figure."""

    runs: list[Summary]
    typical: Summary


def patterns(paths: Sequence[Path]) -> list[str]:
    """Each path with `*` for a time stamp, for `run3` and the like, and for a final number that counts 1, 2, 3.

    Other numbers are taken for settings, as in linger-5.txt and linger-20.txt.
    """
    marked = [_REPEAT.sub("*", str(path)) for path in paths]
    numbers: dict[str, list[int]] = {}
    for text in marked:
        if found := _NUMBERED.search(text):
            numbers.setdefault(_NUMBERED.sub("*", text), []).append(int(found[1]))
    counting = {text for text, seen in numbers.items() if sorted(seen) == list(range(1, len(seen) + 1))}
    return [general if (general := _NUMBERED.sub("*", text)) in counting else text for text in marked]


def grouped(runs: Sequence[Summary]) -> list[Setup]:
    """The set-ups in the order of their first runs. A run that measured nothing stays apart."""
    groups: dict[object, list[Summary]] = {}
    for number, run in enumerate(runs):
        measured = run.records if run.is_consumer else run.latency_ms
        key = (run.pattern, run.tool, *map(run.details.get, _SAME)) if run.pattern and measured else number
        groups.setdefault(key, []).append(run)
    return [Setup(group, _typical(group) if group[1:] else group[0]) for group in groups.values()]


def _typical(runs: list[Summary]) -> Summary:
    first = runs[0]
    shared = [name for name in MEASURES if all(name in run.latency_ms for run in runs)]
    fetch_rates = [run.fetch_records_per_s for run in runs if run.fetch_records_per_s is not None]
    return Summary(
        f"{first.pattern} (median of {len(runs)} runs)",
        first.tool,
        median(run.records_per_s for run in runs),
        {name: median(run.latency_ms[name] for run in runs) for name in shared},
        details={name: first.details[name] for name in _SAME if name in first.details},
        fetch_records_per_s=median(fetch_rates) if len(fetch_rates) == len(runs) else None,
    )
