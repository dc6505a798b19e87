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
from spark_analysis.summaries.summary import CONSUMER_PERF_TEST, MEASURES, number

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
    html = rendered(_TEMPLATE, {}, document=document, tables=tables, bars=_bars(document["setups"]))
    numbers = json.dumps(document, indent=1, allow_nan=False) + "\n"
    own_files.write(out, {"report.json": numbers, "report.md": _markdown(document, tables), "report.html": html})
    return out / "report.html"


def _cell(value: float | None) -> str:
    return "-" if value is None else number(value)


def _tables(document: dict[str, Any]) -> list[Table]:
    runs = document["summaries"]
    writers, setups, compared = (_of_producers(document[key]) for key in ("summaries", "setups", "ratios"))

    def latencies(key: str) -> list[list[str]]:
        return [[run["name"], *(_cell(run[key].get(name)) for name in MEASURES)] for run in runs if run[key]]

    def ratios(row: dict[str, Any]) -> list[str]:
        values = [*(row["latency"][name] for name in MEASURES), row["records_per_s"]]
        return [f"{row['name']} / {row['baseline']}", *map(_cell, values)]

    def spread(setup: dict[str, Any], name: str) -> str:
        ends = " to ".join(map(number, setup["range_ms"].get(name, ())))
        return f"{number(setup['latency_ms'][name])} ({ends})" if ends else "-"

    repeats = [[s["name"], *(spread(s, name) for name in MEASURES)] for s in setups if s["runs"][1:]]
    throughput = [[r["name"], *(_cell(r[key]) for key in ("records_per_s", "mib_per_s", "records"))] for r in writers]
    details = dict.fromkeys(name for run in runs for name in run["details"])
    described = [["tool", *(run["tool"] for run in runs)]]
    described += [[name, *(run["details"].get(name, "-") for run in runs)] for name in details]
    return [
        Table("Producer latency of repeats: median and range, ms", ["set-up", *MEASURES], repeats),
        Table("Producer latency, ms", ["run", *MEASURES], latencies("latency_ms")),
        Table("End-to-end latency, ms", ["run", *MEASURES], latencies("end_to_end_ms")),
        Table("Throughput", ["run", "records/s", "MiB/s", "records"], throughput),
        Table("Ratios", ["runs", *MEASURES, "records/s"], list(map(ratios, compared))),
        *_consumer_tables(document),
        Table("Details", ["", *(run["name"] for run in runs)], described),
    ]


def _of_producers(rows: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    return [row for row in rows if row["tool"] != CONSUMER_PERF_TEST]


def _of_consumers(rows: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    return [row for row in rows if row["tool"] == CONSUMER_PERF_TEST]


def _consumer_tables(document: dict[str, Any]) -> list[Table]:
    runs, setups, compared = (_of_consumers(document[key]) for key in ("summaries", "setups", "ratios"))
    rates = {"records_per_s": "records/s", "fetch_records_per_s": "records/s without joining"}
    figures = rates | {"mib_per_s": "MiB/s", "records": "records"}
    repeats = [
        [s["name"], *map(number, (s["records_per_s"], *s["range_records_per_s"]))] for s in setups if s["runs"][1:]
    ]
    throughput = [[run["name"], *(_cell(run[key]) for key in figures)] for run in runs]
    ratios = [[f"{row['name']} / {row['baseline']}", *(_cell(row[key]) for key in rates)] for row in compared]
    return [
        Table("Consumer throughput of repeats, records/s", ["set-up", "median", "lowest", "highest"], repeats),
        Table("Consumer throughput", ["run", *figures.values()], throughput),
        Table("Ratios of consumers", ["runs", *rates.values()], ratios),
    ]


def _bars(runs: Sequence[dict[str, Any]]) -> dict[str, list[dict[str, Any]]]:
    """For each figure that several runs have, their values and the share of the highest."""
    charts = {
        (f"{name} latency", "ms"): [(run["name"], run["latency_ms"][name]) for run in runs if name in run["latency_ms"]]
        for name in _CHARTED
    }
    charts["Consumer throughput", "records/s"] = [(run["name"], run["records_per_s"]) for run in _of_consumers(runs)]
    bars = {}
    for (title, unit), values in charts.items():
        if len(values) > 1 and (highest := max(value for _, value in values)):
            bars[title] = [
                {"name": run, "value": f"{number(value)} {unit}", "percent": round(100 * value / highest, 1)}
                for run, value in values
            ]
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
