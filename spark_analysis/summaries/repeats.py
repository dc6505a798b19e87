"""The repeats of one set-up: their median, and a guess from the files' names where the user has not named them."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

from spark_analysis.summaries.parallel import Repeat, alone
from spark_analysis.summaries.summary import MEASURES, RECORD_SIZE, Summary, listed

_TIME = r"\d{4}-\d\d-\d\d(?:[-_T ]\d\d(?:[-:]?\d\d){1,2}Z?)?|\d{8}[-_T]\d{4,6}Z?"
_REPEAT = re.compile(rf"{_TIME}|(?<![a-z])(?:run|repeat|rep|trial)[-_ ]?\d+", re.IGNORECASE)
_NUMBERED = re.compile(r"(?<![^-_. /])(\d{1,4})(?=(?:\.[A-Za-z]+)?$)")
# A number after one of these words is a setting, even if it counts 1, 2, 3.
_SETTING = re.compile(
    r"(?<![a-z])(acks?|batch|brokers|buffer|case|cfg|clients|compression|conf|config|consumers|factor|fetchers|flight"
    r"|inflight|isr|kb|level|linger|mb|mode|ms|option|partitions?|producers|profile|racks|rate|replicas|replication|rf"
    r"|scenario|settings?|setup|size|threads|throughput|topics|v|variant|version)[-_. ]\*(?:\.[a-z]+)?$",
    re.IGNORECASE,
)
WORKLOAD = ("workload", "driver", "topics", "partitions per topic", "producers per topic", "consumers per subscription")


@dataclass(frozen=True)
class Setup:
    """The runs of one set-up, a summary with the median of each figure, and the runs of each repeat."""

    runs: list[Summary]
    typical: Summary
    repeats: list[Repeat] = field(default_factory=list)
    is_guessed: bool = False


def setup_of(name: str, repeats: list[Repeat], is_guessed: bool = False) -> Setup:
    """The set-up with these repeats. A single one keeps its own name."""
    typical = _typical(name, repeats) if repeats[1:] else repeats[0].total
    return Setup([run for repeat in repeats for run in repeat.runs], typical, repeats, is_guessed and bool(repeats[1:]))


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


def grouped(runs: Sequence[Summary], warnings: list[str] | None = None) -> list[Setup]:
    """The set-ups that the names suggest. `warnings` receives the reason wherever such runs are kept apart."""
    alike: dict[object, list[Summary]] = {}
    for number, run in enumerate(runs):
        alike.setdefault((run.pattern, run.tool) if run.pattern else number, []).append(run)
    setups = []
    for group in alike.values():
        parts, reason = _parts(group)
        for part in parts:
            name = part[0].pattern if len(parts) == 1 else listed([run.name for run in part], 2)
            setups.append(setup_of(name, list(map(alone, part)), is_guessed=True))
        if parts[1:] and warnings is not None:
            warnings.append(
                f"{listed([run.name for run in group])} are named like repeats, but are not one set-up here, "
                f"because {reason}."
            )
    return setups


def differing_settings(runs: Sequence[Summary]) -> dict[str, list[str]]:
    """The values of each setting that is recorded in several runs, and differs."""
    values: dict[str, dict[str, None]] = {}
    for run in runs:
        for name, value in _recorded(run).items():
            values.setdefault(name, {})[value] = None
    return {name: list(each) for name, each in values.items() if len(each) > 1}


def _recorded(run: Summary) -> dict[str, str]:
    return run.settings | {name: run.details[name] for name in (*WORKLOAD, RECORD_SIZE) if name in run.details}


def _parts(group: list[Summary]) -> tuple[list[list[Summary]], str]:
    """The set-ups among runs with similar names, and why there are several."""
    setting = _SETTING.search(group[0].pattern)
    if setting and not any(_REPEAT.search(Path(run.name).name) for run in group):
        reason = f'the number after "{setting[1]}" looks like a setting; pass --repeats if they are repeats'
        return [[run] for run in group], reason
    differing = differing_settings(group)
    parts: dict[object, list[Summary]] = {}
    for number, run in enumerate(group):
        parts.setdefault(tuple(map(_recorded(run).get, differing)) if run.has_figures else number, []).append(run)
    reasons = [f"they record different values of {name} ({listed(values)})" for name, values in differing.items()]
    reasons += [f"{run.name} measured nothing" for run in group if not run.has_figures]
    return list(parts.values()), listed(reasons)


def _typical(name: str, repeats: list[Repeat]) -> Summary:
    runs = [repeat.total for repeat in repeats]

    def middle(values: list[float | None]) -> float | None:
        return None if None in values else median(value or 0 for value in values)

    def latencies(end_to_end: bool) -> tuple[dict[str, float], dict[str, float]]:
        """The medians of the lower and of the upper bounds enclose the median of the true values."""
        least, most = {}, {}
        for measure in MEASURES:
            bounds = [found for run in runs if (found := run.bounds(measure, end_to_end))]
            if len(bounds) == len(runs):
                least[measure], most[measure] = map(median, zip(*bounds, strict=True))
        return {measure: value for measure, value in least.items() if value != most[measure]}, most

    clients = sorted({len(repeat.runs) for repeat in repeats})
    each = "" if clients == [1] else f", each {' or '.join(map(str, clients))} in parallel"
    typical = Summary(
        f"{name} (median of {len(runs)} runs{each})",
        runs[0].tool,
        middle([run.records_per_s for run in runs]),
        {},
        fetch_records_per_s=middle([run.fetch_records_per_s for run in runs]),
    )
    typical.least_latency_ms, typical.latency_ms = latencies(False)
    typical.least_end_to_end_ms, typical.end_to_end_ms = latencies(True)
    return typical
