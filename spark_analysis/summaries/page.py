"""Writes the report on summaries as HTML, Markdown and JSON. Text from the files is escaped in each."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from spark_analysis import own_files, report
from spark_analysis.html_templates import rendered
from spark_analysis.locations import Location
from spark_analysis.report import markdown_table
from spark_analysis.summaries.summary import MEASURES, number

_TEMPLATE = Path(report.__file__).parent / "templates" / "summaries.html.j2"
_CHARTED = ("p50", "p99", "p99.9")


@dataclass(frozen=True)
class Table:
    """A table whose first column names the run or the figure."""

    title: str
    head: Sequence[str]
    rows: Sequence[Sequence[str]]


def write(document: dict[str, Any], out: Location) -> Location:
    """Writes report.html, report.md and report.json, and returns the path of the first."""
    tables = [table for table in _tables(document) if table.rows]
    html = rendered(_TEMPLATE, {"number": number}, document=document, tables=tables, bars=_bars(document["setups"]))
    numbers = json.dumps(document, indent=1, allow_nan=False) + "\n"
    own_files.write(out, {"report.json": numbers, "report.md": _markdown(document, tables), "report.html": html})
    return out / "report.html"


def _cell(value: float | None) -> str:
    return "-" if value is None else number(value)


def _tables(document: dict[str, Any]) -> list[Table]:
    runs = document["summaries"]

    def latencies(key: str) -> list[list[str]]:
        return [[run["name"], *(_cell(run[key].get(name)) for name in MEASURES)] for run in runs if run[key]]

    def ratios(row: dict[str, Any]) -> list[str]:
        values = [*(row["latency"][name] for name in MEASURES), row["records_per_s"]]
        return [f"{row['name']} / {row['baseline']}", *map(_cell, values)]

    def spread(setup: dict[str, Any], name: str) -> str:
        ends = " to ".join(map(number, setup["range_ms"].get(name, ())))
        return f"{number(setup['latency_ms'][name])} ({ends})" if ends else "-"

    repeats = [[s["name"], *(spread(s, name) for name in MEASURES)] for s in document["setups"] if s["runs"][1:]]
    throughput = [[r["name"], *(_cell(r[key]) for key in ("records_per_s", "mib_per_s", "records"))] for r in runs]
    details = dict.fromkeys(name for run in runs for name in run["details"])
    described = [["tool", *(run["tool"] for run in runs)]]
    described += [[name, *(run["details"].get(name, "-") for run in runs)] for name in details]
    return [
        Table("Producer latency of repeats: median and range, ms", ["set-up", *MEASURES], repeats),
        Table("Producer latency, ms", ["run", *MEASURES], latencies("latency_ms")),
        Table("End-to-end latency, ms", ["run", *MEASURES], latencies("end_to_end_ms")),
        Table("Throughput", ["run", "records/s", "MiB/s", "records"], throughput),
        Table("Ratios", ["runs", *MEASURES, "records/s"], list(map(ratios, document["ratios"]))),
        Table("Details", ["", *(run["name"] for run in runs)], described),
    ]


def _bars(runs: Sequence[dict[str, Any]]) -> dict[str, list[dict[str, Any]]]:
    """For each percentile that several runs have, their values and the share of the highest."""
    bars = {}
    for name in _CHARTED:
        values = [(run["name"], run["latency_ms"][name]) for run in runs if name in run["latency_ms"]]
        if len(values) > 1 and (highest := max(ms for _, ms in values)):
            bars[name] = [{"name": run, "ms": ms, "percent": round(100 * ms / highest, 1)} for run, ms in values]
    return bars


def _escaped(text: str) -> str:
    """Markdown that shows the text as it is. `markdown_table` escapes the bars in cells."""
    return re.sub(r"([\\`*_\[\]<>&~$#])", r"\\\1", text)


def _markdown(document: dict[str, Any], tables: Sequence[Table]) -> str:
    def listed(lines: Sequence[str]) -> str:
        return "\n".join(f"- {_escaped(line)}" for line in lines)

    parts = [listed([*document["headline"], *document["warnings"]])]
    for table in tables:
        rows = [list(map(_escaped, row)) for row in table.rows]
        parts += [f"## {table.title}", markdown_table.table(list(map(_escaped, table.head)), rows)]
    return "\n\n".join([*parts, "## What these summaries cannot show", listed(document["cannot_show"])]) + "\n"
