"""Writes the report on summaries as HTML, Markdown and JSON. Text from the files is escaped in each."""

import json
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from spark_analysis import own_files, report
from spark_analysis.html_templates import rendered
from spark_analysis.locations import Location
from spark_analysis.report import markdown_table
from spark_analysis.summaries.summary import CONSUMERS, E2E_LATENCY, MEASURES, between, number, printable

_TEMPLATE = Path(report.__file__).parent / "templates" / "summaries.html.j2"
_CHARTED = ("p50", "p99", "p99.9")
# The title of each kind of latency, the key of its figures, and that of their range over repeats.
_LATENCIES = (
    ("Producer latency", "latency_ms", "range_ms"),
    ("End-to-end latency", "end_to_end_ms", "range_end_to_end_ms"),
)


@dataclass(frozen=True)
class Table:
    """A table whose first column names the run or the figure."""

    title: str
    head: Sequence[str]
    rows: Sequence[Sequence[str]]
    has_figures: bool = True


def write(document: dict[str, Any], out: Location) -> Location:
    """Writes report.html, report.md and report.json, and returns the path of the first."""
    tables = [table for table in _tables(document) if table.rows]
    tables.sort(key=lambda table: table.head[0] not in ("set-up", "runs"))  # medians and ratios before single runs
    html = rendered(_TEMPLATE, {}, document=document, tables=tables, bars=_bars(document["setups"]))
    numbers = json.dumps(document, indent=1, allow_nan=False) + "\n"
    own_files.write(out, {"report.json": numbers, "report.md": _markdown(document, tables), "report.html": html})
    return out / "report.html"


def _cell(value: float | None) -> str:
    return "-" if value is None else number(value)


def _latency(row: dict[str, Any], key: str, name: str) -> str:
    """A latency, or the bounds of one of parallel clients."""
    return between(row[f"least_{key}"].get(name, row[key][name]), row[key][name]) if name in row[key] else "-"


def _ratio(row: dict[str, Any], key: str, name: str) -> str:
    if name not in row[f"range_{key}"]:
        return "-"
    low, high = row[f"range_{key}"][name]
    return f"above {number(low)}" if high is None else between(low, high)


def _pair(row: dict[str, Any]) -> str:
    return f"{row['name']} / {row['baseline']}"


def _tables(document: dict[str, Any]) -> list[Table]:
    runs = document["summaries"]
    described = [["tool", *(run["tool"] for run in runs)]]
    details = [
        run["details"] | run["settings"] | ({"client id": run["client_id"]} if run["client_id"] else {}) for run in runs
    ]
    names = dict.fromkeys(name for each in details for name in each)
    described += [[name, *(each.get(name, "-") for each in details)] for name in names]
    return [
        *(table for kind in _LATENCIES for table in _latency_tables(document, *kind)),
        *_producer_tables(document),
        *_consumer_tables(document),
        Table(
            "Ratios of end-to-end latency",
            ["runs", *MEASURES],
            [
                [_pair(row), *(_ratio(row, "end_to_end", name) for name in MEASURES)]
                for row in document["ratios"]
                if row["range_end_to_end"]
            ],
        ),
        _grouping_table(document),
        Table("Details", ["", *(run["name"] for run in runs)], described),
        Table("Ignored files and folders", ["name"], [[name] for name in document["ignored"]]),
    ]


def _grouping_table(document: dict[str, Any]) -> Table:
    source = {run["name"]: run for run in document["sources"]}
    rows = [
        [
            name,
            setup["name"] + (", baseline" if setup["is_baseline"] else ""),
            str(n),
            printable(source[name]["file"], 1000) + (f", line {source[name]['line']}" if source[name]["line"] else ""),
        ]
        for setup in document["setups"]
        for n, repeat in enumerate(setup["repeats"], 1)
        for name in repeat
    ]
    return Table("Set-up and source of each run", ["run", "set-up", "repeat", "source"], rows, has_figures=False)


def _latency_tables(document: dict[str, Any], title: str, key: str, range_key: str) -> list[Table]:
    def spread(setup: dict[str, Any], name: str) -> str:
        ends = " to ".join(map(number, setup[range_key].get(name, ())))
        return f"{_latency(setup, key, name)} ({ends})" if ends else "-"

    setups = [setup for setup in document["setups"] if setup["repeats"][1:] and setup[key]]
    runs = [run for run in (*document["parallel"], *document["summaries"]) if run[key]]
    repeats = [[setup["name"], *(spread(setup, name) for name in MEASURES)] for setup in setups]
    latencies = [[run["name"], *(_latency(run, key, name) for name in MEASURES)] for run in runs]
    return [
        Table(f"{title} of repeats: median and range, ms", ["set-up", *MEASURES], repeats),
        Table(f"{title}, ms", ["run", *MEASURES], latencies),
    ]


def _of_producers(rows: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    return [row for row in rows if row["tool"] not in (*CONSUMERS, E2E_LATENCY)]


def _of_consumers(rows: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    return [row for row in rows if row["tool"] in CONSUMERS]


def _rates_of_repeats(title: str, setups: Sequence[dict[str, Any]]) -> Table:
    rows = [
        [s["name"], *map(number, (s["records_per_s"], *s["range_records_per_s"]))] for s in setups if s["repeats"][1:]
    ]
    return Table(f"{title} of repeats, records/s", ["set-up", "median", "lowest", "highest"], rows)


def _producer_tables(document: dict[str, Any]) -> list[Table]:
    runs = _of_producers([*document["parallel"], *document["summaries"]])
    throughput = [
        [run["name"], *(_cell(run[key]) for key in ("records_per_s", "mib_per_s", "records"))] for run in runs
    ]
    ratios = [
        [_pair(row), *(_ratio(row, "latency", name) for name in MEASURES), _cell(row["records_per_s"])]
        for row in _of_producers(document["ratios"])
    ]
    return [
        _rates_of_repeats("Throughput", _of_producers(document["setups"])),
        Table("Throughput", ["run", "records/s", "MiB/s", "records"], throughput),
        Table("Ratios", ["runs", *MEASURES, "records/s"], ratios),
    ]


def _consumer_tables(document: dict[str, Any]) -> list[Table]:
    runs = _of_consumers([*document["parallel"], *document["summaries"]])
    rates = {"records_per_s": "records/s", "fetch_records_per_s": "records/s without joining"}
    figures = rates | {"mib_per_s": "MiB/s", "records": "records"}
    throughput = [[run["name"], *(_cell(run[key]) for key in figures)] for run in runs]
    ratios = [[_pair(row), *(_cell(row[key]) for key in rates)] for row in _of_consumers(document["ratios"])]
    return [
        _rates_of_repeats("Consumer throughput", _of_consumers(document["setups"])),
        Table("Consumer throughput", ["run", *figures.values()], throughput),
        Table("Ratios of consumers", ["runs", *rates.values()], ratios),
    ]


def _bars(setups: Sequence[dict[str, Any]]) -> dict[str, list[dict[str, Any]]]:
    """For each figure that several set-ups have, their values, and both bounds as shares of the highest."""
    charts: dict[tuple[str, str], list[tuple[str, float, float]]] = {}
    for prefix, key in (("", "latency_ms"), ("End-to-end ", "end_to_end_ms")):
        has_percentiles = any("p99" in setup[key] for setup in setups)
        for name in _CHARTED if has_percentiles else ("average", "maximum"):
            title = f"{prefix}{name} latency"
            charts[title if has_percentiles else title.capitalize(), "ms"] = [
                (s["name"], s[f"least_{key}"].get(name, s[key][name]), s[key][name]) for s in setups if name in s[key]
            ]
    for title, own in (("Throughput", _of_producers(setups)), ("Consumer throughput", _of_consumers(setups))):
        charts[title, "records/s"] = [(setup["name"], setup["records_per_s"], setup["records_per_s"]) for setup in own]
    bars = {}
    for (title, unit), values in charts.items():
        if len(values) > 1 and (highest := max(high for _, _, high in values)):
            bars[title] = [
                {
                    "name": name,
                    "value": f"{between(low, high)} {unit}",
                    "percent": round(100 * low / highest, 1),
                    "uncertain": round(100 * (high - low) / highest, 1),
                }
                for name, low, high in values
            ]
    return bars


def _markdown(document: dict[str, Any], tables: Sequence[Table]) -> str:
    parts = [markdown_table.items([*document["headline"], *document["grouping"], *document["warnings"]])]
    for table in tables:
        parts += [markdown_table.heading(table.title), markdown_table.table(table.head, table.rows)]
    parts += ["## What these summaries cannot show", markdown_table.items(document["cannot_show"])]
    return "\n\n".join(parts) + "\n"
