"""Runs Kafka's tests, repeats the failures on the build and on its base, and writes the page.

python -m harness.ducktape_support.kafkatest.run --results FOLDER [OPTION]... SUITE_OR_PATH...
"""

import argparse
import json
import os
import sys
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from harness.common.atomic_files import write_aside
from harness.common.errors import Exit, RackspanError
from harness.common.junit_report import as_xml
from harness.common.process_tree import end_on_signals
from harness.common.progress import Progress
from harness.distribution.locate import Distribution, find
from harness.ducktape_support.kafkatest import page, settings
from harness.ducktape_support.kafkatest.verdicts import PASSED, Judged, counts
from harness.ducktape_support.options import Options
from harness.ducktape_support.session import PrintedProgress, TestOutcome, left_out, run_suite

PAGE, SUMMARY = "kafkatest.html", "kafkatest.txt"
FIRST_RUN = "system"  # the folder whose JUnit XML counts


def run(paths: Sequence[str], folder: Path, globals_: Mapping[str, Any], options: Options, progress: Progress) -> Exit:
    """Runs the tests with results below `folder`. Every failure of the first run fails. Raises RackspanError."""
    os.environ["PYTHONDONTWRITEBYTECODE"] = "1"  # The user's checkout stays as it is.
    options = options.with_configured(Progress())
    build = find(str((options.read_globals() | dict(globals_)).get("distribution", "rackspan")))
    base = base_of(build)
    first = run_suite(paths, folder / FIRST_RUN, globals_, progress, options=options)
    failed = list(dict.fromkeys(outcome.symbol for outcome in first.failed))
    notes = left_out(first.folder)

    def repeated(name: str, on: Distribution | None) -> list[TestOutcome]:
        if not failed or on is None:
            return []
        progress.note(f"repeating {len(failed)} failed tests on {on.version}, one at a time")
        more = {**globals_, "distribution": str(on.home), settings.key(settings.PARALLEL): 1}
        try:
            return list(run_suite(failed, folder / name, more, progress, options=replace(options, repeat=1)).outcomes)
        except RackspanError as e:  # The results of the first run still count.
            notes.append(f"Failures were not repeated on {on.version}: {e.brief}")
            progress.note(notes[-1])
            return []

    again, on_base = [*first.outcomes, *repeated("again", build)], repeated("base", base)
    tests = [
        Judged(o, [r for r in again if r.test == o.test and r is not o], [r for r in on_base if r.test == o.test])
        for o in first.outcomes
    ]
    cases = [*(test.case() for test in tests), *first.cases()[len(tests) :]]
    write_aside(first.folder / "report.xml", as_xml({"system tests": cases}))
    if first.code and not failed:
        notes.append(f"ducktape ended early; see {first.folder.parent / 'ducktape.log'}")
    page.write(folder / PAGE, tests, build.version, base.version if base else None, notes)
    lines = [f"{t.verdict}: {t.outcome.test}\n  {t.outcome.why[:300]}" for t in tests if t.verdict != PASSED]
    write_aside(folder / SUMMARY, "\n".join([*lines, counts(tests), f"page: {folder / PAGE}", ""]))
    return first.code


def base_of(build: Distribution) -> Distribution | None:
    """What a custom build was built on, stock Kafka for any other build, and None for stock Kafka itself."""
    base = find(build.kind if build.custom_name else "stock")
    return None if base.home.resolve() == build.home.resolve() else base


def main() -> int:
    """Runs the tests from the command line; exit code 1 if one failed."""
    end_on_signals()
    parser = argparse.ArgumentParser(description="Kafka's system tests on isolated nodes")
    parser.add_argument("paths", nargs="+", help="suites, folders, files or file::Class.method")
    parser.add_argument("--results", type=Path, required=True)
    parser.add_argument("--folder", type=Path, default=Path(), help="the folder in which the tests run")
    parser.add_argument("--settings", type=json.loads, default={}, help="more globals, as JSON")
    parser.add_argument("--repeat", type=int, help="as in ducktape")
    parser.add_argument("--parameters", help="as in ducktape")
    parser.add_argument("--globals", help="as in ducktape")
    given = parser.parse_args()
    results = given.results.resolve()
    os.chdir(given.folder)
    try:
        options = Options(given.repeat, given.parameters, given.globals)
        return int(run(given.paths, results, given.settings, options, PrintedProgress()))
    except RackspanError as e:
        print(e, file=sys.stderr)
        return int(e.code)
    except KeyboardInterrupt:
        print("interrupted; the nodes of this session have ended", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main())
