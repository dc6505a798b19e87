"""A session of system tests: ducktape as a program on our own cluster, its progress shown, its report summed up.

python -m harness.ducktape_support.session --results FOLDER [--global KEY=VALUE] SUITE_OR_PATH...
"""

import argparse
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from harness.common.atomic_files import write_aside
from harness.common.errors import Exit, RackspanError, usage_error
from harness.common.junit_report import Case, State, as_xml
from harness.common.paths import output_root, project_root, state_home
from harness.common.process_tree import children, end_on_signals, end_with_parent
from harness.common.progress import Progress
from harness.common.wait import wait_for
from harness.distribution.locate import UNDER_TEST, anchored, find
from harness.ducktape_support.caller import command_line, own_python_path
from harness.ducktape_support.network_rights import network_rights
from harness.ducktape_support.options import GLOBALS_FILE, LEFT_OUT, SKIPPED_FILE, Options
from harness.ducktape_support.session_load_client import session_load_client
from harness.ducktape_support.shared_clusters import SharedCluster, session_clusters
from harness.ducktape_support.stale_clusters import remove_abandoned
from harness.ducktape_support.suites import absolute_symbol

NO_NETWORKS = "RACKSPAN_NO_NETWORKS"  # environment variable of ducktape: why tests that need networks are skipped
CLUSTER = "harness.ducktape_support.rack_cluster.RackCluster"
# ducktape prefixes these lines with the name of its runner class, which ducktape_main replaces.
_ENDED = re.compile(r"\]: \w+: (\S+\.\w+\.\w+\S*): (PASS|FAIL|FLAKY|IGNORE)")
_BEGUN = re.compile(r"\]: \w+: (\S+\.\w+\.\w+\S*): Setting up")
_PREFIX = re.compile(r"^system_tests\.")
_ATTEMPT = re.compile(r"runs? [\d, ]+ summary:")  # heads what ducktape reports of a test that was tried again
_STATES: dict[str, State] = {"PASS": "passed", "FLAKY": "passed", "FAIL": "failed", "IGNORE": "skipped"}


@dataclass(frozen=True)
class TestOutcome:
    """One test: `status` as ducktape names it, FLAKY if it passed at the second attempt only; `why` the first line of
    its last failure; `folder` its logs and runs; `symbol` and `options` the arguments that repeat it; `summary`
    all that ducktape reports of it.
    """

    test: str
    status: str
    seconds: float
    why: str
    folder: Path
    symbol: str
    options: tuple[str, ...] = ()
    summary: str = field(default="", compare=False)

    def case(self) -> Case:
        """The test for JUnit XML."""
        method = self.symbol.partition("::")[2].partition("@")[0]
        module, _, cell = self.test.partition(method)
        cls, _, name = method.partition(".")
        message = f"{self.why or 'ignored'}\n{self.summary}\nlogs: {self.folder}"
        return Case(module + cls, name + cell, _STATES.get(self.status, "unknown"), self.seconds, message)


@dataclass(frozen=True)
class SessionResult:
    """All tests of a session; `folder` holds ducktape's reports."""

    folder: Path
    outcomes: tuple[TestOutcome, ...]
    code: Exit

    @property
    def failed(self) -> tuple[TestOutcome, ...]:
        """Tests that failed."""
        return tuple(o for o in self.outcomes if o.status == "FAIL")

    @property
    def runs(self) -> list[Path]:
        """Run folders that the tests wrote."""
        return sorted(p.parent for p in self.folder.glob("**/runs/*/manifest.json") if "latest" not in p.parts)

    @property
    def not_run(self) -> list[str]:
        """Lines that name the tests which were ignored or left out."""
        return [*(f"ignored: {o.test}" for o in self.outcomes if o.status == "IGNORE"), *left_out(self.folder)]

    def cases(self) -> list[Case]:
        """The tests for JUnit XML, with those that were left out."""
        cases = [outcome.case() for outcome in self.outcomes]
        for line in left_out(self.folder):
            cases.append(Case("left out", line.removeprefix(LEFT_OUT).partition(", because")[0], "skipped", 0, line))
        if self.code and not self.failed:
            cases.append(
                Case("ducktape", "the session ends", "unknown", 0, f"it ended early; see {self.folder.parent}")
            )
        return cases

    def lines(self) -> list[str]:
        """The summary for a person: what went wrong first, with where to look and how to run it again."""
        text = failures(self.outcomes)
        text += [f"{o.status.lower():6} {o.test} ({o.seconds:.0f} s)" for o in self.outcomes if o.status != "FAIL"]
        number = {s: sum(o.status == s for o in self.outcomes) for s in ("PASS", "FLAKY", "FAIL", "IGNORE")}
        counts = f"{number['PASS'] + number['FLAKY']} passed, {number['FAIL']} failed"
        counts += f", {number['FLAKY']} of them at the second attempt" if number["FLAKY"] else ""
        counts += f", {number['IGNORE']} ignored" if number["IGNORE"] else ""
        return [*text, *left_out(self.folder), f"{counts}; reports in {self.folder}"]


def run_suite(
    paths: Sequence[str | Path],
    results: Path,
    globals_: Mapping[str, Any] | None = None,
    progress: Progress | None = None,
    attempts: int = 1,
    subset: int = 0,
    subsets: int = 1,
    options: Options | None = None,
) -> SessionResult:
    """Runs suites (YAML files), folders, files or `file::Class.method` in the current folder, one test at a time.

    Clusters that an earlier, killed session left are ended before and those of this one after. With more than one
    attempt a test is retried after a set-up failure, and is distinguished from those that passed at once.
    With several `subsets`, only every n-th test runs, starting at the index `subset`.
    The global `distribution` names the build under test. `globals_` are added to those of the `options`.
    Raises RackspanError (exit code 2) if there is nothing to run, or a test cannot be loaded.
    """
    progress = progress or Progress()
    symbols = [absolute_symbol(path) for path in paths]
    options = (options or Options()).with_configured(progress)
    injected = options.read_parameters() is not None
    globals_ = options.read_globals() | dict(globals_ or {})
    under_test = _under_test(globals_, progress)
    for name in remove_abandoned():
        progress.note(f"cluster {name} of an interrupted session removed")
    folder = results.resolve() / f"{datetime.now(UTC):%Y%m%dT%H%M%S.%fZ}"
    folder.mkdir(parents=True)
    rights, no_networks = network_rights(globals_)
    if no_networks:
        progress.note(f"tests that need networks between racks are skipped: {no_networks}")
    command = [*rights, sys.executable, "-P", "-m", "harness.ducktape_support.ducktape_main", "--cluster", CLUSTER]
    command += ["--results-root", str(folder), f"--subset={subset}", f"--subsets={subsets}"]
    command += [*replace(options, globals="{}").arguments(), f"--deflake={attempts}", *symbols]
    log = folder / "ducktape.log"
    try:
        with (
            session_load_client(folder / "load-client") as load_client,
            session_clusters(folder / "clusters") as clusters,
            tempfile.NamedTemporaryFile(buffering=0) as private,  # Other users can read the arguments of a process.
        ):
            private.write(json.dumps(globals_).encode())
            environment = {**clusters.environment, **load_client, **under_test, NO_NETWORKS: no_networks}
            environment[GLOBALS_FILE] = private.name
            code = _run(command, log, progress, environment, clusters.pipe)
            failed_clusters = clusters.close()
    finally:
        remove_abandoned()
        _remove_pages(folder)
    report = next(iter(sorted(folder.glob("*/report.json"))), None)
    if report is None:
        reason = log.read_text(errors="replace").strip().rpartition("\n")[2] or f"ducktape exited with {code}"
        raise usage_error("no system test was run", observed=reason, do=f"correct the tests or their names; see {log}")
    charge(report, failed_clusters)
    _add_repetitions(report, options.to_repeat(globals_), injected=injected)
    outcomes = read_report(report)
    bad = code != 0 or any(o.status == "FAIL" for o in outcomes)
    result = SessionResult(report.parent, tuple(outcomes), Exit.FAILED if bad else Exit.OK)
    # ducktape's own lacks the final checks of clusters, and is no XML if a failure has a control character.
    write_aside(report.with_suffix(".xml"), as_xml({"system tests": result.cases()}))
    return result


def _under_test(globals_: Mapping[str, Any], progress: Progress) -> dict[str, str]:
    """Names the build under test, and returns the environment that selects it. Raises RackspanError."""
    if "distribution" not in globals_:
        return {}
    name = str(globals_["distribution"])
    progress.note(f"build under test: {find(name).version}")
    return {UNDER_TEST: anchored(name)}


def _add_repetitions(report: Path, options: Sequence[str], *, injected: bool) -> None:
    """Adds to each test of report.json the `cell` and the `options` with which `rackspan test` runs it again.

    Parameters that were `injected` select no cell of the test's own, so they are injected again.
    """
    data = json.loads(report.read_text(encoding="utf-8"))
    for row in data["results"]:
        parameters = json.dumps(row["injected_args"] or {}, separators=(",", ":"), ensure_ascii=False)
        row["cell"] = f"@{parameters}" if row["injected_args"] and not injected else ""
        row["options"] = [*(["--parameters", parameters] if injected else []), *options]
    write_aside(report, json.dumps(data, indent=1) + "\n")


def _remove_pages(folder: Path) -> None:
    """Removes ducktape's HTML, which is blank offline as it loads scripts; report.txt has the same."""
    for page in (*folder.glob("*/report.html"), *folder.glob("*/report.css")):
        page.unlink(missing_ok=True)  # the link `latest` leads to the same files


def read_report(report: Path) -> list[TestOutcome]:
    """Outcomes from ducktape's report.json, in the order in which the tests ran."""
    rows = json.loads(report.read_text(encoding="utf-8"))["results"]
    return [_outcome(row, report.parent) for row in sorted(rows, key=lambda row: float(row["start_time"]))]


def left_out(folder: Path) -> list[str]:
    """The lines that name what a session did not run. `folder` has its report.json."""
    log = folder.parent / "ducktape.log"
    lines = log.read_text(encoding="utf-8").splitlines() if log.is_file() else []
    return [line for line in dict.fromkeys(lines) if line.startswith(LEFT_OUT)]


def charge(report: Path, failed: Iterable[SharedCluster]) -> None:
    """Marks in report.json the last test of each cluster that did not end well as failed."""
    for cluster in failed:
        why = (
            f"cluster {cluster.name} of {', '.join(cluster.tests)} failed its final checks: "
            f"{'; '.join(cluster.violations)}"
        )
        data = json.loads(report.read_text(encoding="utf-8"))
        for row in data["results"]:
            if row["test_id"] == cluster.tests[-1]:
                row["summary"] = why if row["test_status"] == "PASS" else f"{row['summary']}\n{why}"
                row["test_status"] = "FAIL"
        write_aside(report, json.dumps(data, indent=1) + "\n")


def failures(outcomes: Iterable[TestOutcome]) -> list[str]:
    """Failures as lines: tests that failed, and those that passed at the second attempt only."""
    text: list[str] = []
    for o in outcomes:
        if o.status in ("FAIL", "FLAKY"):
            text += [f"{o.status} {o.test} ({o.seconds:.0f} s)", f"  {o.why}", f"  logs: {o.folder}"]
            text += [f"  again: {command_line(o.symbol, o.options)}"]
    return text


def _outcome(row: Mapping[str, Any], folder: Path) -> TestOutcome:
    last_failure = _ATTEMPT.split(str(row.get("summary", "")))[-1]
    why = next((line.strip() for line in last_failure.splitlines() if line.strip()), "")
    name = _PREFIX.sub("", str(row["test_id"]))
    file = Path(row.get("file") or str(row["module_name"]).replace(".", "/") + ".py")
    file = file.relative_to(project_root()) if file.is_relative_to(project_root()) else file
    symbol = f"{file}::{row['cls_name']}.{row['function_name']}{row.get('cell', '')}"
    seconds = float(row["run_time_seconds"])
    status, logs = str(row["test_status"]).upper(), folder / str(row["relative_results_dir"])
    if status == "IGNORE":
        why = (logs / SKIPPED_FILE).read_text(encoding="utf-8") if (logs / SKIPPED_FILE).is_file() else "ignored"
    return TestOutcome(
        name, status, seconds, why, logs, symbol, tuple(row.get("options", ())), str(row.get("summary", ""))
    )


def _run(command: Sequence[str], log: Path, progress: Progress, more: Mapping[str, str], pipe: int) -> int:
    """Runs ducktape to its end, reporting each test as it begins and ends. On Ctrl-C it is given time to tear down."""
    environment = {**os.environ, **more, "PYTHONPATH": os.pathsep.join([str(project_root()), *own_python_path()])}
    if os.environ.get("RACKSPAN_HOME"):  # some programs of a test run in another folder
        environment["RACKSPAN_HOME"] = str(state_home())
    with log.open("w", encoding="utf-8") as out:
        process = subprocess.Popen(
            command,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
            preexec_fn=_begin,
            pass_fds=(pipe,),
        )
        try:
            assert process.stdout is not None
            began: dict[str, float] = {}
            for line in process.stdout:
                out.write(line)
                out.flush()
                _report_step(line, began, progress)
            return process.wait()
        except BaseException:
            _end(process)
            raise


def _begin() -> None:
    """Runs in ducktape's process before it is ducktape.

    A shell switches SIGINT off in what it runs in the background, but ducktape's tests end themselves with it.
    """
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    end_with_parent(signal.SIGKILL)


def _report_step(line: str, began: dict[str, float], progress: Progress) -> None:
    if begun := _BEGUN.search(line):
        began[begun[1]] = time.monotonic()
    elif (ended := _ENDED.search(line)) and ended[1] in began:
        seconds = time.monotonic() - began.pop(ended[1])
        progress.note(f"{ended[2].lower():6} {_PREFIX.sub('', ended[1])} ({seconds:.0f} s)")


def _end(process: subprocess.Popen[str]) -> None:
    """Lets the running tests tear down, then ends ducktape, which itself would kill them or wait for half an hour."""
    for pid in children(process.pid):
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGTERM)
    with suppress(RackspanError):
        wait_for("tests to tear down", lambda: not children(process.pid), 60)
    process.kill()
    process.wait()


class PrintedProgress(Progress):
    """Progress as plain lines, at once."""

    def note(self, text: str) -> None:
        print(text, flush=True)


def main() -> int:
    """Runs a session from the command line; exit code 1 if a test failed."""
    end_on_signals()
    parser = argparse.ArgumentParser(description="system tests on local hosts")
    parser.add_argument("paths", nargs="+", help="suites, folders, files or file::Class.method")
    parser.add_argument("--results", type=Path, default=output_root() / "results" / "system")
    parser.add_argument("--global", dest="globals", action="append", default=[], metavar="KEY=VALUE")
    parser.add_argument("--attempts", type=int, default=1, help="attempts after set-up failures")
    parser.add_argument("--subset", type=int, default=0, help="the subset of the tests to run, starting at 0")
    parser.add_argument("--subsets", type=int, default=1, help="the number of subsets")
    parser.add_argument("--folder", type=Path, default=Path(), help="the folder in which the tests run")
    parser.add_argument("--repeat", type=int, help="as in ducktape")
    parser.add_argument("--parameters", help="as in ducktape")
    parser.add_argument("--globals", dest="all_globals", help="as in ducktape")
    given = parser.parse_args()
    os.chdir(given.folder)
    try:
        globals_ = dict(g.split("=", 1) for g in given.globals)
        options = Options(given.repeat, given.parameters, given.all_globals)
        result = run_suite(
            given.paths,
            given.results,
            globals_,
            PrintedProgress(),
            given.attempts,
            given.subset,
            given.subsets,
            options,
        )
    except RackspanError as e:
        print(e, file=sys.stderr)
        return int(e.code)
    except KeyboardInterrupt:
        print("interrupted; the clusters of this session were removed", file=sys.stderr)
        return 130
    print("\n".join(["", *result.lines()]))
    return int(result.code)


if __name__ == "__main__":
    sys.exit(main())
