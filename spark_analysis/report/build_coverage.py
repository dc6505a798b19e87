"""What ran of the patches of a custom build: a table for the page, and sentences for the verdict."""

import re
from collections.abc import Sequence
from typing import Any

from spark_analysis.report import words

MEASURED, NOT_MEASURED, NOT_KNOWN, NO_CHANGE = "measured", "not measured", "not known", "no change of the archive"
HEAD = ("patch", "changed lines", "ran in tests", "with faults", "in benchmarks", "speed")
_NAMED = 3

Row = dict[str, Any]


def load_name(workload: str) -> str:
    """The load of a verdict's benchmark, such as "share groups"."""
    name = words.short_name(workload)
    own = re.fullmatch(r"own-\d+-(.+)", name)
    return own[1] if own else name.replace("-", " ").replace("tls", "TLS")


def patches(spec: Row) -> list[Row]:
    """The recorded patches, each with the state of its `speed`, the `cells` of its row, and a sentence `not_run`."""
    found = []
    for patch in spec.get("patches", []):
        speed = _speed(patch)
        counts = [patch["lines"], *(patch["ran"][part] for part in ("tests", "faults", "benchmarks"))]
        loads = ", ".join(map(load_name, patch["benchmarks"]))
        cells = [patch["subject"], *map(words.count, counts), f"{speed} by {loads}" if loads else speed]
        methods = ", ".join(patch["methods_not_run"])
        not_run = methods and f"Nothing ran the changes in {methods}."
        found.append(patch | {"speed": speed, "cells": cells, "not_run": not_run})
    return found


def _speed(patch: Row) -> str:
    if patch["lines"]:
        return MEASURED if patch["ran"]["benchmarks"] else NOT_MEASURED
    return NOT_KNOWN if patch["changes_archive"] else NO_CHANGE


def is_unmeasured(rows: Sequence[Row]) -> bool:
    """True if no benchmark reaches any of the patches."""
    return {row["speed"] for row in rows} - {NO_CHANGE} == {NOT_MEASURED}


def caveats(rows: Sequence[Row]) -> str:
    """Sentences on the patches that the benchmarks may not reach, each after a space."""
    text = ""
    if named := _subjects(rows, NOT_MEASURED):
        text += f" The speed of {named} was not measured, because no benchmark runs that code."
    if named := _subjects(rows, NOT_KNOWN):
        text += f" It is not known whether a benchmark reaches {named}, because no changed line has code of its own."
    return text


def _subjects(rows: Sequence[Row], speed: str) -> str:
    quoted = [f'"{row["subject"]}"' for row in rows if row["speed"] == speed]
    if quoted[_NAMED + 1 :]:
        quoted[_NAMED:] = [f"{len(quoted) - _NAMED} other patches"]
    return " and ".join(filter(None, [", ".join(quoted[:-1]), *quoted[-1:]]))


def lines(rows: Sequence[Row]) -> list[str]:
    """For the terminal, a line for each patch."""
    pattern = "  {}: changed lines: {}, of which {} ran in tests, {} with faults and {} in benchmarks; speed: {}"
    return [pattern.format(*row["cells"]) for row in rows]
