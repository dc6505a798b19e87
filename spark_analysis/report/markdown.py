"""The document as Markdown, for a pull request or a page of documentation: findings and tables of benchmarks."""

from collections.abc import Sequence
from typing import Any

from spark_analysis.report import build_coverage, causes, words
from spark_analysis.report.markdown_table import heading, items, paragraph, table
from spark_analysis.report.scorecard import table as scorecard_table

_GOAL = ("", "ratio", "theory", "goal", "floor", "measured", "95 % interval", "noise")
_MACHINE = {"cpus": "{} CPUs", "kernel": "Linux {}"}


def summary(document: dict[str, Any]) -> str:
    """One section a run; every number is one of the document."""
    verdict = document["verdict"]
    first = [question["answer"] for question in document.get("questions", [])]
    first += [f"{verdict['mark']} {verdict['text']}", *document["headline"]]
    parts = [items(first, bold=True)]
    parts += [_build(document["build"])] if "build" in document else []
    parts += [items(document["promises"]), _modes(document["modes"])]
    parts += [_skipped(document["skipped"])]
    for trials in document["trials"]:
        parts += [heading(words.trials(trials)), items(trials["findings"])]
        parts += [_trials(trials["goals"])]
    for run in document["runs"]:
        lines = [items(run["findings"]), items(run["warnings"], bold=True)]
        parts += [heading(run.get("title", run["run_id"])), "\n".join(filter(None, lines))]
        if run["bench"]:
            data = run["bench"]
            parts += [_goals(data), _steps(data["knee"]) if data.get("knee") else _latency(data), _ratios(data)]
            parts += [_profile(profile) for profile in data.get("profiles", [])]
        if "scorecard" in run:
            parts += [table(head, rows) for head, rows in scorecard_table.tables(run["scorecard"])]
        parts += [_provenance(run)]
    return "\n\n".join(part for part in parts if part) + "\n"


def _build(judged: dict[str, Any]) -> str:
    checks = [[row["name"], f"{row['mark']} {row['summary']}"] for row in judged["checks"]]
    head = ["measure", judged["build"]["label"], judged["base"]["label"], "ratio", "95 % interval", "noise", "result"]
    speed = [
        [row["name"], *row["values"], words.number(row["estimate"]), words.span(row), words.noise(row), row["result"]]
        for row in judged["measures"]
    ]
    why = items(f"{row['name']}: {row['explanation']}" for row in judged["measures"] if row["explanation"])
    patches = judged["patches"]
    parts = [table(["check", "result"], checks)]
    parts += [table(list(build_coverage.HEAD), [row["cells"] for row in patches])] if patches else []
    parts += [items(f"{row['subject']}: {row['not_run']}" for row in patches if row["not_run"])]
    parts += [table(head, speed) if speed else "", why, paragraph(judged["method"])]
    return "\n\n".join(filter(None, parts))


def _profile(profile: dict[str, Any]) -> str:
    methods = [
        [causes.method_name(r["method"]), causes.KINDS[r["kind"]], *map(words.short, r["us"]), causes.signed(r["more"])]
        for r in profile["methods"]
        if r["clear"]
    ]
    phases = [
        [r["api"], *(f"{words.short(r[p][0])} ({causes.signed(r[p][0] - r[p][1])})" for p in causes.PHASES)]
        for r in profile["phases"]
    ]
    tables = [
        (["µs per record", "kind of time", profile["mode"], "baseline", "difference"], methods),
        ([f"µs per request with {profile['mode']} (difference)", *causes.PHASES.values()], phases),
    ]
    return "\n\n".join(table(head, rows) for head, rows in tables if rows)


def _modes(modes: Sequence[dict[str, Any]]) -> str:
    rows = [
        [
            row["run"],
            words.labelled(row["mode"], row["part"]),
            *row["latencies"],
            row["acknowledged"],
            row["survives"],
        ]
        for row in modes
    ]
    return table(["run", "mode", "p50", "p99", "acknowledged", "survives the loss of"], rows) if rows else ""


def _provenance(run: dict[str, Any]) -> str:
    host, backend = run["host"], run["spec"].get("backend", "")
    facts = [
        f"Run {run['run_id']}, started {run['started']}" if "title" in run else f"Started {run['started']}",
        f"seed {run['seed']}",
        *(run["versions"][name] for name in run["versions"]),
    ]
    facts += [f"{len(set(run['patches']))} patches"] if run["patches"] else []
    facts += [text.format(host[name]) for name, text in _MACHINE.items() if name in host]
    return paragraph(", ".join([*facts, *([f"backend {backend}"] if backend else [])]) + ".")


def _skipped(skipped: Sequence[dict[str, Any]]) -> str:
    return items(f"Skipped: {e['what']}. Observed: {e['observed']}. To do: {e['do']}." for e in skipped)


def _ratios(data: dict[str, Any]) -> str:
    rows = []
    for r in data["ratios"]:
        mode = words.labelled(r["mode"], r["part"])
        numbers = [words.number(r["estimate"]), words.span(r), r["rounds"], words.verdict(r["verdict"])]
        rows.append([mode, words.percentile(r["per_thousand"]), *numbers])
    return table(["mode / baseline", "percentile", "ratio", "95 % interval", "rounds", "verdict"], rows) if rows else ""


def _goals(data: dict[str, Any]) -> str:
    rows = [_goal(row) for row in words.measured(data["goals"])]
    return table([*_GOAL, "rounds", "verdict"], rows) if rows else ""


def _trials(goals: Sequence[dict[str, Any]]) -> str:
    rows = [[*_goal(row), ", ".join(map(words.ratio, sorted(row["by_trial"])))] for row in goals]
    return table([*_GOAL, "trials", "verdict", "each trial"], rows) if rows else ""


def _goal(row: dict[str, Any]) -> list[object]:
    limits = [f"{row['sign']}{row[name]}" for name in ("goal", "floor")]
    numbers = [row["theory"], *limits, words.number(row["estimate"])]
    return [
        row["id"],
        row["what"],
        *numbers,
        words.span(row),
        words.noise(row),
        row["rounds"],
        words.verdict(row["verdict"]),
    ]


def _steps(knee: dict[str, Any]) -> str:
    rows = []
    for r in knee["steps"]:
        rates = [words.count(round(r[name])) for name in ("rate", "acked_per_s")]
        rows.append([r["mode"], *rates, words.milliseconds(r["p99_us"]), f"{r['beyond']} of {r['rounds']}"])
    return table(["mode", "offered records/s", "acknowledged records/s", "p99", "rounds beyond the knee"], rows)


def _latency(data: dict[str, Any]) -> str:
    rows = []
    for mode in data["modes"]:
        for part in ("quiet", "fault"):
            found = [p for p in data["pooled"] if (p["role"], p["part"]) == (mode["role"], part)]
            if found:
                label = words.labelled(mode["label"], part)
                rate = next(s["percent"] for s in data["success"] if (s["role"], s["part"]) == (mode["role"], part))
                rows.append([label, words.count(found[0]["n"]), rate, *map(words.latency, found)])
    return table(["mode", "records", "acknowledged", *(words.percentile(q) for q in data["quantiles"])], rows)
