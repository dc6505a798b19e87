"""Decides from report.json whether `run` or `bench` measured what it was asked to."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness.common.errors import RackspanError


def require_measured(document: dict[str, Any], page: Path) -> None:
    """Raises RackspanError if a run is not on the page, a mode has no result, or a scene lost records on Rackspan."""
    problems = [f"{error['what']} ({error['observed']})" for error in document["skipped"]]
    for run in document["runs"]:
        problems += [f"{run['name']}: {problem}" for problem in _of_run(run)]
    if problems:
        raise RackspanError("the measurement failed", observed="; ".join(problems), do=f"see the details in {page}")


def _of_run(run: dict[str, Any]) -> Iterator[str]:
    if "scorecard" in run:
        missing = [f"no result for {title!r}" for title in run["scorecard"]["missing"]]
        return iter([*run["scorecard"].get("failures", []), *missing])
    return _of_benchmark(run["bench"]) if run["bench"] else _of_scene(run["outage"]["durability"])


def _of_benchmark(data: dict[str, Any]) -> Iterator[str]:
    for mode in data["modes"]:
        outcomes, counted, invalid = (
            [row for row in data[table] if row["role"] == mode["role"]] for table in ("outcomes", "success", "invalid")
        )
        parts = {row["part"] for row in counted}
        if not counted or (data["workload"]["fault"] and parts != {"quiet", "fault"}):
            reasons = [row["invalid"][0] for row in invalid if row["part"] not in parts]
            yield f"{mode['label']} has no valid block ({reasons[0] if reasons else 'none ran'})"
        elif not any(row["answered"] for row in counted):
            errors = ", ".join(sorted({row["cause"] or row["outcome"] for row in outcomes} - {"OK"}))
            yield f"no record of {mode['label']} was acknowledged ({errors})"


def _of_scene(durability: dict[str, Any]) -> Iterator[str]:
    if lost := durability["totals"]["lost"]:
        yield f"{lost:,} acknowledged record(s) were lost"
    elif durability["state"] != "checked" or durability["without_acks"]:
        yield "not every record was read back"
    elif not durability["totals"]["acknowledged"]:
        yield "no record was acknowledged"
