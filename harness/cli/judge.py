"""`rackspan run --distribution`: checks a custom build, compares its speed with its base, and reports the verdict."""

import json
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Literal

import typer

from harness.benchmark.workload import Workload, document
from harness.cli import report
from harness.cli.output import ConsoleProgress, err, out
from harness.cli.system_packages import BUILD, install
from harness.common import junit_report
from harness.common.errors import Exit, usage_error
from harness.distribution.build import build as build_all
from harness.distribution.locate import KINDS, find
from harness.judge.check import Build
from harness.judge.own_workload import own_benchmarks
from harness.judge.run import judge
from harness.judge.speed import benchmarks, further_benchmarks

_EXIT_CODES = {"passed": Exit.OK, "failed": Exit.FAILED, "unknown": Exit.UNKNOWN}


def judge_build(
    name: str,
    against: str | None,
    jvm: Literal["quick", "full"],
    with_lengths: Callable[[Workload], Workload],
    to: Path,
    results: Path,
    own_files: Sequence[str] = (),
) -> None:
    """Prints the verdict and the path of the page, and exits with the code of the verdict. Raises RackspanError."""
    against = against or (name if name in KINDS else find(name).kind)
    # Bad input must not wait for the build.
    homes = [given if given in KINDS else find(given).home for given in (name, against)]
    if homes[0] == homes[1]:
        raise usage_error(
            f"{name} would be compared with itself",
            observed=f"both sides are {homes[0]}",
            do="name a build of `rackspan build --patches`, or choose the other side with --against",
        )
    for file in own_files:
        document(file)
    report.check_folder(to)
    junit_report.start(results)
    progress = ConsoleProgress()
    install(BUILD, progress)
    build_all(progress)
    build, base = Build.named(name), Build.named(against)
    if build.label == base.label:
        build = replace(build, label=build.home)
    progress.note(f"judging {build.distribution.version} against {base.distribution.version}")
    usual = benchmarks(build, base, jvm)
    digest = build.distribution.digest[:8]
    always = [with_lengths(each) for each in (*usual, *own_benchmarks(own_files, usual[0], digest))]
    further = [with_lengths(each) for each in further_benchmarks(usual[0], digest)]
    folders, suites = judge(build, base, always, further, report.runs_folder(), results, progress)
    junit_report.write(results, suites | junit_report.UNFINISHED)
    page = report.write(folders, to, progress)
    reported = json.loads(page.with_name("report.json").read_text(encoding="utf-8"))
    verdict = junit_report.Case("verdict", name, reported["verdict"]["state"], message=reported["verdict"]["text"])
    junit_report.write(results, suites | {"Verdict": [verdict]})
    for line in (*reported["build"]["lines"], *reported["warnings"], reported["verdict"]["text"]):
        err.print(line, markup=False)
    out.print(str(page), markup=False)
    if code := _EXIT_CODES[reported["verdict"]["state"]]:
        raise typer.Exit(code)
