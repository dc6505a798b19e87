"""The first screen of the page: what was lost, what each mode promises and costs, and ratios with their limits."""

from collections.abc import Callable, Sequence
from operator import itemgetter
from typing import Any

from spark_analysis.report import words
from spark_analysis.report.promises import survives, topic_settings
from spark_analysis.report.read_back import unchecked
from spark_analysis.statistics.verdict_words import BEYOND, FLOOR_MET, GOAL_MET, IMPROVED, REGRESSED

LOST, KEPT, UNKNOWN = "lost", "kept", "not checked"
# Beside a colour, so that neither is needed to read the other.
MARKS = {LOST: "✗", KEPT: "✓", UNKNOWN: "?"}
_MARK_OF = {GOAL_MET: "✓", FLOOR_MET: "✓", IMPROVED: "✓", BEYOND: "✗", REGRESSED: "✗"}
_QUANTILES = (500, 990)
_LIMITS = ("goal", "floor")


def mark(verdict: str) -> str:
    """A tick or a cross for a verdict; a question mark for one that was not shown."""
    return _MARK_OF.get(verdict, "?")


def verdict(parts: Sequence[dict[str, Any]], skipped: int = 0) -> dict[str, str]:
    """The state and the sentence on lost records of all runs: lost in any, kept where all that are to be read back
    were, or not checked. Benchmarks read nothing back: beside one the sentence names the runs that did. ``skipped``
    is the number of folders that could not be read.
    """
    outages = [part["outage"]["durability"] for part in parts if part["outage"]]
    benches = [row for part in parts if part["bench"] for row in part["bench"]["success"]]
    if any(data["totals"]["lost"] for data in outages) or any(row["lost"] for row in benches):
        return _verdict(LOST, f"LOST: {'; '.join(line for line in map(_lost, parts) if line)}.")
    acknowledged = sum(data["totals"]["acknowledged"] for data in outages)
    kept = f"all {words.count(acknowledged)} acknowledged records were read back"
    if not acknowledged and any(data["state"] != "not checked" for data in outages):
        return _verdict(UNKNOWN, "Data loss is unknown: no record was acknowledged in the runs that were read back.")
    if not acknowledged:
        return _verdict(UNKNOWN, "Data loss was not checked: no records were read back.")
    gaps = [gap for part in parts if part["outage"] for gap in unchecked(part)]
    gaps += [f"{skipped} folder{'' if skipped == 1 else 's'} skipped"] if skipped else []
    measured = ", ".join(part["name"] for part in parts if not part["outage"])
    if on_stock := sum(row["lost"] for data in outages for row in data.get("on_stock", [])):
        ours = "Data loss on Rackspan was only partly checked" if gaps else "Rackspan lost no acknowledged record"
        others = "; ".join(filter(None, [*gaps, measured]))
        text = f"{ours}; stock Kafka lost {words.records(on_stock)}." + (f" Not checked: {others}." if others else "")
        return _verdict(UNKNOWN if gaps else KEPT, text)
    if not gaps and measured:
        checked = ", ".join(part["name"] for part in parts if part["outage"])
        return _verdict(
            KEPT, f"Nothing was lost in {checked}: {kept}. Benchmarks do not read records back: {measured}."
        )
    if not gaps:
        return _verdict(KEPT, f"Nothing was lost: {kept}.")
    others = "; ".join(gaps)
    return _verdict(UNKNOWN, f"Data loss was only partly checked: {kept}. Not checked: {others}.")


def _verdict(state: str, text: str) -> dict[str, str]:
    return {"state": state, "mark": MARKS[state], "text": text}


def _lost(part: dict[str, Any]) -> str:
    """Losses of a run, by the acks of its producers or by mode; empty for nothing."""
    found: dict[str, list[int]] = {}
    for label, lost, acknowledged in _kept_by(part):
        total = found.setdefault(label, [0, 0])
        total[0] += lost
        total[1] += acknowledged
    return ", ".join(
        f"{words.records(lost)} of {words.count(acknowledged)} acknowledged with {label} in {part['name']}"
        for label, (lost, acknowledged) in found.items()
        if lost
    )


def _kept_by(part: dict[str, Any]) -> list[tuple[str, int, int]]:
    """Label, lost and acknowledged records of each producer or mode of a run."""
    if part["outage"]:
        producers = part["outage"]["durability"]["producers"]
        return [(f"acks={row['acks']}", row["lost"], row["acknowledged"]) for row in producers]
    if not part["bench"]:
        return []
    # Losses are known by mode: the row of each part of its blocks has the same ones.
    return [
        (mode["label"], rows[0]["lost"], sum(row["answered"] for row in rows))
        for mode in part["bench"]["modes"]
        if (rows := [row for row in part["bench"]["success"] if row["role"] == mode["role"]])
    ]


def modes(parts: Sequence[dict[str, Any]], trials: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """One row for each mode of each benchmark, or for each part where it has a fault: what a record survives after its
    acknowledgement, the acknowledged share, median and 99th percentile. ``trials`` share their rows, which have the
    lowest and the highest value.
    """
    together = {run: (group["runs"][0], _name(group)) for group in trials for run in group["runs"]}
    groups: dict[tuple[str, str], list[dict[str, Any]]] = {}
    for part in (part for part in parts if part["bench"]):
        groups.setdefault(together.get(part["run_id"], (part["run_id"], part["name"])), []).append(part["bench"])
    return [row for (_, name), runs in groups.items() for mode in runs[0]["modes"] for row in _mode(name, mode, runs)]


def _name(trials: dict[str, Any]) -> str:
    return f"{trials['name']}, {len(trials['runs'])} trials"


def _mode(name: str, mode: dict[str, Any], runs: list[dict[str, Any]]) -> list[dict[str, Any]]:
    def rows(table: str, **having: object) -> list[dict[str, Any]]:
        wanted = {"role": mode["role"], **having}.items()
        return [row for data in runs for row in data[table] if wanted <= row.items()]

    return [
        {
            "run": name,
            "mode": mode["label"],
            "part": part,
            "survives": survives(
                mode["acks"],
                topic_settings(runs[0]["workload"], mode),
                mode.get("level"),
                mode.get("replicas_by_rack", ()),
            ),
            "acknowledged": _range(rows("success", part=part), "rate", itemgetter("percent")),
            "latencies": [
                _range(rows("pooled", part=part, per_thousand=q), "value_us", words.latency) for q in _QUANTILES
            ],
        }
        for part in dict.fromkeys(row["part"] for row in rows("success"))
    ]


def _range(rows: list[dict[str, Any]], column: str, text: Callable[[dict[str, Any]], str]) -> str:
    """The texts of the rows with the lowest and the highest value; one without a value counts only if none has one."""
    known = sorted((row for row in rows if row[column] is not None), key=itemgetter(column)) or rows
    return " to ".join(dict.fromkeys(map(text, known[:1] + known[-1:]))) or "-"


def ratios(parts: Sequence[dict[str, Any]], trials: Sequence[dict[str, Any]] = ()) -> list[dict[str, Any]]:
    """Rows of the plot of ratios: of each benchmark its goals that are ratios, or without any the candidate's median
    and 99th percentile. Goals with an interval over ``trials`` stand for those of the single runs.
    """
    single = {part["run_id"]: part for part in parts if part["bench"]}
    rows = []
    for together in trials:
        runs = together["runs"]
        goals = _goals(together["goals"], single[runs[0]]["bench"]["modes"])
        if any(row["low"] is not None for row in goals):
            rows += [{"run": _name(together), **row} for row in goals]
            single = {run: part for run, part in single.items() if run not in runs}
    return rows + [row for part in single.values() for row in _ratios(part["name"], part["bench"])]


def _goals(goals: list[dict[str, Any]], modes: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [
        {"what": words.goal_name(row, modes), **{n: row[n] for n in _LIMITS}, **_of(row)}
        for row in words.measured(goals)
        if row["unit"] == "ratio" and row["estimate"] is not None
    ]


def _ratios(name: str, data: dict[str, Any]) -> list[dict[str, Any]]:
    label = {m["role"]: m["label"] for m in data["modes"]}
    rows = _goals(data["goals"], data["modes"])
    if not rows:
        rows = [
            {"what": _what(row, label), **dict.fromkeys(_LIMITS), **_of(row)}
            for row in data["ratios"]
            if row["role"] == "candidate" and row["per_thousand"] in _QUANTILES and row["estimate"] is not None
        ]
    return [{"run": name, **row} for row in rows]


def _what(row: dict[str, Any], label: dict[str, str]) -> str:
    measure = words.percentile(row["per_thousand"]) + words.during(row["part"])
    return f"{measure}, {label['candidate']} / {label['baseline']}"


def _of(row: dict[str, Any]) -> dict[str, Any]:
    known = {name: row[name] for name in ("estimate", "low", "high", "noise", "verdict")}
    return {**known, "mark": mark(row["verdict"])}
