"""The verdict on a custom build, from the run of its checks and from the benchmarks of the same campaign."""

from collections.abc import Iterator, Sequence
from typing import Any

from spark_analysis.report import build_coverage, build_speed, words
from spark_analysis.report.build_speed import BETTER, PRICE, SAME, WORSE
from spark_analysis.report.checks_raw import CHECKS
from spark_analysis.statistics.success import MARGIN

PASSED, FAILED, UNKNOWN = "passed", "failed", "unknown"
MARKS = {PASSED: "✓", FAILED: "✗", UNKNOWN: "?", "skipped": "-"}
# From this factor on, the verdict says how large a difference the noise could have hidden.
_COARSE = 1.3

Row = dict[str, Any]


def judged(parts: Sequence[Row]) -> Row | None:
    """The `verdict`, `checks`, `patches` and `measures` of the last build that these runs checked, also as `lines`."""
    run = next((part for part in reversed(parts) if part["kind"] == CHECKS), None)
    if run is None:
        return None
    spec = run["spec"]
    benchmarks = [part["bench"] for part in parts if part["bench"] and part["spec"].get("campaign") == spec["campaign"]]
    checks = [*spec["checks"], *(check for data in benchmarks for check in _failed_records(data))]
    if all(check["state"] in (PASSED, "skipped") for check in checks):
        checks += _gaps(run, benchmarks)
    measures = [row for data in benchmarks for row in _measures(data)]
    measures += map(build_speed.microbenchmark, spec.get("microbenchmarks", []))
    patches = build_coverage.patches(spec)
    state, text = _verdict(spec["build"]["label"], spec["base"]["label"], checks, measures, patches)
    return {
        "build": spec["build"],
        "base": spec["base"],
        "verdict": {"state": state, "mark": MARKS[state], "text": text},
        "checks": [check | {"mark": MARKS[check["state"]]} for check in checks],
        "patches": patches,
        "measures": measures,
        "method": _method(benchmarks),
        "lines": [
            *(line for check in checks for line in _check_lines(check)),
            *build_coverage.lines(patches),
            *_measure_lines(measures),
        ],
    }


def _measures(data: Row) -> list[Row]:
    """The measures of a benchmark. Those of a further load name it."""
    name = data["workload"]["name"]
    is_plain = words.short_name(name) in ("latency", "throughput", name)
    load = "" if is_plain else f" with {build_coverage.load_name(name)}"
    return [row | {"name": row["name"] + load} for row in build_speed.measures(data)]


def _failed_records(data: Row) -> Iterator[Row]:
    """A failed check if the build failed records that its base acknowledged. Full speed leaves some unanswered."""
    rates = {row["role"]: row for row in data["success"] if row["part"] == "quiet"}
    ours, theirs = rates.get("candidate"), rates.get("baseline")
    if ours and theirs and ours["rate"] < theirs["rate"] - MARGIN:
        summary = f"it acknowledged {ours['percent']} of the records without a fault, against {theirs['percent']}"
        yield _check(f"Benchmark {words.short_name(data['workload']['name'])}", FAILED, summary)


def _gaps(run: Row, benchmarks: Sequence[Row]) -> Iterator[Row]:
    """The parts of the plan that are missing, although no check has failed."""
    if run["state"] != "finished":
        yield _check("The run", UNKNOWN, "it did not finish")
    present = {data["workload"]["name"] for data in benchmarks}
    for name in run["spec"]["benchmarks"]:
        if name not in present:
            yield _check(f"Benchmark {words.short_name(name)}", UNKNOWN, "its run folder is not part of this report")


def _check(name: str, state: str, summary: str) -> Row:
    return {"name": name, "state": state, "summary": summary, "details": []}


def _verdict(
    build: str, base: str, checks: Sequence[Row], measures: Sequence[Row], patches: Sequence[Row]
) -> tuple[str, str]:
    def named(state: str) -> list[str]:
        return [f"{check['name']}: {check['summary']}." for check in checks if check["state"] == state]

    def changes(result: str) -> str:
        rows = [row for row in measures if row["result"] == result]
        others = f", and {len(rows) - 1} other measure{' is' if len(rows) == 2 else 's are'} {result}"
        return build_speed.change(rows[0]) + (others if rows[1:] else "") if rows else ""

    def why(result: str) -> str:
        cause = next((row["first_cause"] for row in measures if row["result"] == result and row["first_cause"]), "")
        return f" The first cause is {cause}." if cause else ""

    worse, better = changes(WORSE), changes(BETTER)
    if failures := named(FAILED):
        slower = f" It is also slower than {base}: {worse}.{why(WORSE)}" if worse else ""
        return FAILED, f"{build} failed. {' '.join(failures)}{slower}"
    if worse:
        return FAILED, f"{build} is slower than {base}: {worse}.{why(WORSE)}"
    undecided = [row for row in measures if row["required"] and row["result"] == build_speed.UNKNOWN]
    causes = dict.fromkeys(f"Speed: {row['cause']}." for row in undecided)
    if unknown := [*named(UNKNOWN), *causes]:
        return UNKNOWN, f"There is no verdict on {build}. {' '.join(unknown)}"
    caveats = build_coverage.caveats(patches) + _hidden(measures)
    if better:
        price = f" In return, {changes(PRICE)}." if changes(PRICE) else ""
        faster = f"is faster than {base}: {better}.{why(BETTER)}"
        return PASSED, f"{build} passed all checks, and {faster}{price}{caveats}"
    if build_coverage.is_unmeasured(patches):
        return PASSED, f"{build} passed all checks. Its speed was not measured, because no benchmark runs its changes."
    return PASSED, f"{build} passed all checks, and is not clearly slower or faster than {base}.{caveats}"


def _hidden(measures: Sequence[Row]) -> str:
    """A sentence on the measure in which the noise could hide the largest change, if that is large."""
    equal = [row for row in measures if row["required"] and row["result"] == SAME]
    coarsest = max(equal, key=build_speed.least_visible, default=None)
    if coarsest is None or (factor := build_speed.least_visible(coarsest)) < _COARSE:
        return ""
    return f" The noise could hide a change of {coarsest['name']} by a factor of up to {words.ratio(factor)}."


def _method(benchmarks: Sequence[Row]) -> str:
    if not benchmarks:
        return ""
    text = (
        "A difference is clear if its whole 95 % interval lies beyond both the noise and a factor of "
        f"{build_speed.LEAST_CLEAR}. The noise is the difference between two clusters of the base. "
        f"In a profile, a factor of {build_speed.LEAST_PROFILED} is clear, measured against the unchanged methods."
    )
    if any(data["workload"].get("cluster", {}).get("jvm") == "quick" for data in benchmarks):
        text += " All JVMs ran without the optimizing compiler, so only the ratios say something about production."
    return text


def _check_lines(check: Row) -> list[str]:
    details = check["details"] if check["state"] in (FAILED, UNKNOWN) else []
    return [f"{MARKS[check['state']]} {check['name']}: {check['summary']}", *(f"    {line}" for line in details)]


def _measure_lines(measures: Sequence[Row]) -> Iterator[str]:
    for row in measures:
        yield _measure_line(row)
        if row["explanation"]:
            yield f"    {row['explanation']}"


def _measure_line(row: Row) -> str:
    mark = {WORSE: MARKS[FAILED], build_speed.UNKNOWN: MARKS[UNKNOWN]}.get(row["result"], MARKS[PASSED])
    result = ": ".join(filter(None, (row["result"], row["cause"])))
    return "{} {}: {} against {}: {}".format(mark, row["name"], *row["values"], result)
