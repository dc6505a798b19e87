"""`rackspan report`: makes one page of run folders, by the analysis, which is a program of its own."""

import json
import os
import re
import shutil
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Annotated, Any

import typer

from harness.cli.options import ReportFolderOption, is_url
from harness.cli.output import ConsoleProgress, out
from harness.cli.system_packages import BUILD, JAVA, install
from harness.common.atomic_files import write_aside
from harness.common.errors import Exit, RackspanError, usage_error
from harness.common.own_files import has_signature, not_ours
from harness.common.paths import output_root, project_root
from harness.common.progress import Progress
from harness.common.subprocesses import ANALYSIS, Finished, run
from harness.distribution.build import fetch_object_store

OBJECT_STORES = ("s3a://", "s3://")
PAGE, TABLES, COUNTS = "report.html", "report.md", "counts"
_ERROR = re.compile(r"^(.*)\n  observed: (.*)\n  do: +(.*)$", re.MULTILINE)
_LARGEST = 8 << 20  # bytes of a manifest or a document
_PANEL = "Summaries of other tools"
BEGIN, END = "<!-- report -->", "<!-- end -->"


@dataclass(frozen=True)
class Analysis:
    """The page that the analysis made, the outcome of each gate as a line, and the error where a gate was missed or a
    folder skipped.
    """

    page: Path
    outcomes: tuple[str, ...] = ()
    missed: RackspanError | None = None


def runs_folder() -> Path:
    """The folder of all run folders."""
    return output_root() / "runs"


def _pattern(text: str, default: str) -> Any:
    return typer.Option(
        metavar="PATTERN", help=f"{text} Can be given several times.", show_default=default, rich_help_panel=_PANEL
    )


def report(
    runs: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="FOLDER",
            help="Run folders, as paths or URLs (s3a://BUCKET/FOLDER). Or files to compare: the output of "
            "kafka-producer-perf-test.sh, kafka-consumer-perf-test.sh, kafka-e2e-latency.sh or rdkafka_performance, "
            "JSON results of the OpenMessaging Benchmark, or folders of them.",
            show_default="the newest benchmark or campaign",
        ),
    ] = None,
    to: ReportFolderOption = None,
    gate: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            help="YAML file of gates to check, such as docs/results/gates.yaml. Exits with 1 if a gate is missed.",
            show_default="no gates",
        ),
    ] = None,
    from_counts: Annotated[
        Path | None,
        typer.Option(
            "--from-counts",
            metavar="FOLDER",
            help="Recompute the report in this folder from its saved counts. Needs neither run folders nor Spark.",
            show_default="from run folders",
        ),
    ] = None,
    into: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            help="Write the tables into this Markdown file, between <!-- report --> and <!-- end -->. "
            "For NAME.md or counts/NAME/report.md, the counts are saved in counts/NAME.",
            show_default="no file",
        ),
    ] = None,
    repeats: Annotated[
        list[str] | None,
        _pattern(
            "Results that repeat one set-up, whose median is shown: a file, a folder or a quoted glob such as "
            "'after-*.txt'. Each value of a {} in it forms another set-up.",
            "none",
        ),
    ] = None,
    parallel: Annotated[
        list[str] | None,
        _pattern(
            "Results of clients that ran at once, whose throughput is added. Each value of a {} forms another group, "
            "as in 'run{}/producer-*.txt'.",
            "none",
        ),
    ] = None,
    baseline: Annotated[
        list[str] | None, _pattern("A result of the set-up that the others of its tool are compared with.", "the first")
    ] = None,
    separate: Annotated[
        bool,
        typer.Option(
            "--separate", help="The results are different set-ups, whatever their names.", rich_help_panel=_PANEL
        ),
    ] = False,
) -> None:
    """Write an HTML report from run folders: rejected and acknowledged records, latency and outages."""
    if runs and from_counts:
        raise usage_error(
            "run folders cannot be combined with --from-counts",
            observed=f"{len(runs)} run folder(s) and --from-counts {from_counts}",
            do="pass either run folders or --from-counts",
        )
    # Other files and folders are the summaries of other tools, which the analysis reads without Spark.
    summaries = not any(map(_is_run, runs or ())) and any(Path(run).exists() for run in runs or ())
    patterns = {"--repeats": repeats, "--parallel": parallel, "--baseline": baseline}
    grouping = [f"{option}={pattern}" for option, given in patterns.items() for pattern in given or ()]
    grouping += ["--separate"] if separate else []
    if grouping and (from_counts or any(map(_is_run, runs or ())) or not (runs or any(patterns.values()))):
        option = grouping[0].partition("=")[0]
        raise usage_error(
            f"{option} can only be used with the summaries of other tools",
            observed="--from-counts" if from_counts else "an argument is a run folder" if runs else "no file",
            do=f"leave out {option}, or pass result files",
        )
    summaries = summaries or bool(grouping)
    if summaries and into:
        raise usage_error(
            "--into cannot be used with the summaries of other tools",
            observed="no argument is a run folder, so there are no counts to save beside the document",
            do=f"leave out --into, and copy the tables from {TABLES}",
        )
    if gate:
        check_gates(gate)
    frame = None if into is None else frame_of(into)
    if into:
        _require_only_counts(counts_of(into), into)
    progress = ConsoleProgress()
    if from_counts:
        made = recompute(from_counts, to or output_root() / "build" / "recomputed", progress, gate)
    elif summaries:
        made = _compare_summaries(runs or [], grouping, to or output_root() / "build" / "report", progress, gate)
    else:
        chosen = runs or [str(run) for run in newest(runs_folder())]
        install([JAVA], progress)
        prepare_object_store(chosen, progress)
        made = analyse(chosen, to or output_root() / "build" / "report", progress, gate)
    if into and frame:
        tables = made.page.with_name(TABLES).read_text(encoding="utf-8")
        write_aside(into.resolve(), frame[0] + re.sub("^## ", "### ", tables, flags=re.MULTILINE) + frame[1])
        _put_counts(made.page.with_name(COUNTS), counts_of(into), into)
    for line in (*made.outcomes, str(made.page)):
        out.print(line, markup=False)
    if made.missed:
        raise made.missed


def _is_run(run: str) -> bool:
    return is_url(run) or Path(run, "events.jsonl").exists()


def prepare_object_store(runs: Sequence[str], progress: Progress) -> None:
    """Fetches the jars with which Spark reads an object store, if one of the folders is there."""
    if any(run.startswith(OBJECT_STORES) for run in runs):
        install([*BUILD], progress)
        fetch_object_store(progress)


def frame_of(document: Path) -> tuple[str, str]:
    """A document's text before and after the place of a report. Raises RackspanError (exit code 2)."""
    try:
        with document.open(encoding="utf-8") as file:
            text = file.read(_LARGEST + 1)
        if len(text) > _LARGEST:
            raise ValueError(f"it is larger than {_LARGEST >> 20} MiB, which is the limit")
    except (OSError, ValueError) as e:
        raise usage_error(f"cannot read {document}", observed=str(e), do="pass a Markdown file") from e
    frame = re.fullmatch(f"((?>.*?^{BEGIN}\n)).*?(^{END}$.*)", text, flags=re.MULTILINE | re.DOTALL)
    if not frame or text.count(BEGIN) > 1:
        observed = f"{text.count(BEGIN)} occurrence(s) of {BEGIN}" + ("" if frame else f" and no {END} after it")
        raise usage_error(
            f"{document} needs exactly one pair of report markers",
            observed=observed,
            do=f"add a line {BEGIN} followed by a line {END}",
        )
    return frame[1], frame[2]


def counts_of(document: Path) -> Path:
    """The folder of the counts behind the tables of a document: counts/NAME for NAME.md and counts/NAME/report.md."""
    if document.name == TABLES and document.absolute().parent.parent.name == COUNTS:
        return document.absolute().parent
    return document.parent / COUNTS / document.stem


def _require_only_counts(folder: Path, document: Path) -> None:
    """Raises RackspanError (exit code 2) if the folder has a file that is neither the document nor part of counts."""
    index = folder / "counts.json"
    listed = index.read_text(encoding="utf-8") if has_signature(index, r'"version": \d+,\s*"program"') else ""
    for file in [folder, *folder.rglob("*")]:
        is_own = bool(listed) if file == index else json.dumps(str(file.relative_to(folder))) in listed
        if file.is_symlink() or (file.is_file() and not is_own and not file.samefile(document)):
            raise not_ours(file, "--into")


def _put_counts(counts: Path, to: Path, document: Path) -> None:
    """Copies the counts of a page into the place of older ones. A document in that folder is kept."""
    if counts.resolve() == to.resolve():
        return
    aside = to.with_name(f".{to.name}.{os.getpid()}")
    shutil.rmtree(aside, ignore_errors=True)
    shutil.copytree(counts, aside)
    if document.absolute().parent == to.absolute():
        shutil.copyfile(document, aside / document.name)
    shutil.rmtree(to, ignore_errors=True)
    aside.replace(to)


def newest(folder: Path) -> list[Path]:
    """The newest benchmark with all parts of its campaign; where there is none, the newest run of each name.

    Raises RackspanError (exit code 2) if there is no run.
    """
    found = {p.parent: _manifest(p) for p in sorted(folder.glob("*/manifest.json"))}
    ended = [p for p, manifest in found.items() if manifest.get("state") in ("finished", "failed")]
    benches = [p for p in ended if found[p].get("kind") == "bench" or _campaign(found[p])]
    if benches:
        campaign = _campaign(found[benches[-1]])
        return [p for p in benches if campaign and _campaign(found[p]) == campaign] or benches[-1:]
    names = {path.name.partition("-")[2]: path for path in found}
    if not names:
        raise usage_error(
            "no run folder found",
            observed=f"{folder} contains no runs",
            do="create one with `rackspan bench quiet`",
        )
    return list(names.values())


def _manifest(path: Path) -> dict[str, Any]:
    """The manifest of a run; empty if it cannot be read, which the analysis reports."""
    with suppress(OSError, ValueError, TypeError, AttributeError, RecursionError), path.open("rb") as file:
        manifest: dict[str, Any] = json.loads(file.read(_LARGEST))
        _campaign(manifest)
        return manifest
    return {}


def _campaign(manifest: dict[str, Any]) -> str:
    return str(manifest.get("spec", {}).get("campaign", {}).get("id", ""))


def write(runs: list[Path], to: Path, progress: Progress) -> Path:
    """Runs the analysis on run folders and returns the page's path. Raises RackspanError with what it reported."""
    return analyse(runs, to, progress).page


def analyse(runs: Sequence[Path | str], to: Path, progress: Progress, gate: Path | None = None) -> Analysis:
    """Runs the analysis on run folders, with a file of gates or none. Raises RackspanError with what it reported."""

    def failure(done: Finished) -> RackspanError:
        error = _failure("the run folders", done)
        if done.code == Exit.USAGE:
            return error
        return RackspanError(
            f"the analysis failed: {error.what}", observed=error.observed, do=error.do, code=error.code
        )

    # All reports share one cache: a later report on several runs reuses what a benchmark's own has computed.
    places = [str(run) if is_url(str(run)) else str(Path(run).absolute()) for run in runs]
    arguments = ["report", *places, "--out", str(to.absolute()), "--cache", str(project_root() / "build" / "analysis")]
    return _analysed(arguments, gate, progress, f"report on {len(runs)} run(s) with PySpark", failure)


def recompute(counts: Path, to: Path, progress: Progress, gate: Path | None = None) -> Analysis:
    """Computes a page again from the counts beside it. Raises RackspanError for counts that cannot be read."""

    arguments = ["recompute", str(counts.absolute()), "--out", str(to.absolute())]
    return _analysed(arguments, gate, progress, "report from counts", partial(_failure, str(counts)))


def _compare_summaries(
    files: Sequence[str], grouping: Sequence[str], to: Path, progress: Progress, gate: Path | None
) -> Analysis:
    arguments = ["report", *(str(Path(file).absolute()) for file in files), "--out", str(to.absolute())]
    arguments += [*grouping, "--relative-to", str(Path.cwd())]
    return _analysed(arguments, gate, progress, "report on summaries", partial(_failure, "the files"))


def _failure(source: str, done: Finished) -> RackspanError:
    """The analysis' own error, or else the end of its output."""
    return _error(done.reported, _code(done)) or RackspanError(
        f"cannot compute a report from {source}",
        observed="\n".join(done.reported[-20:]) or "no output",
        do="see the lines above",
        code=_code(done),
    )


def _analysed(
    arguments: list[str],
    gate: Path | None,
    progress: Progress,
    step: str,
    failure: Callable[[Finished], RackspanError],
) -> Analysis:
    """Runs the analysis; raises the failure where it made no page."""
    command = [*ANALYSIS, *arguments]
    command += ["--gate", str(gate.absolute())] if gate else []
    with progress.step(step) as update:
        done = run(command, update, {"PYSPARK_PYTHON": sys.executable})
        *outcomes, page = done.printed.splitlines() or [""]
        missed = _error(done.reported, _code(done)) if done.code and page else None
        if done.code and not missed:
            raise failure(done)
    for line in done.reported:
        if line.startswith(("grouping: ", "warning: ")) or "skipped" in line or "different version" in line:
            progress.note(line)
    return Analysis(Path(page), tuple(outcomes), missed)


def _code(done: Finished) -> Exit:
    """The exit code of the analysis."""
    return Exit(done.code) if done.code in list(Exit) else Exit.DEFECT


def check_folder(to: Path, output: str = "report") -> None:
    """Raises RackspanError if a later report or check would replace a user's file, or could not be written."""
    nearest = next(folder for folder in (to.absolute(), *to.absolute().parents) if os.path.lexists(folder))
    if not nearest.is_dir() or not os.access(nearest, os.W_OK):
        observed = f"{nearest} is not a writable folder"
        raise usage_error(f"cannot write to {to}", observed=observed, do="choose another folder with --out")
    if any(to.glob("*")):
        done = run([*ANALYSIS, "writable", output, str(to.absolute())], lambda line: None)
        if done.code:
            raise _failure(str(to), done)


def check_gates(gate: Path) -> None:
    """Raises RackspanError (exit code 2) if the analysis refuses a file of gates; computes nothing."""
    done = run([*ANALYSIS, "gates", str(gate.absolute())], lambda line: None)
    if done.code:
        raise _error(done.reported, Exit.USAGE) or RackspanError(
            f"{gate} could not be checked", observed="\n".join(done.reported[-20:]), do="see the lines above"
        )


def _error(reported: tuple[str, ...], code: Exit) -> RackspanError | None:
    """The last error in three parts that the analysis reported, as a RackspanError; None if there is none."""
    found = _ERROR.findall("\n".join(reported))
    return RackspanError(found[-1][0], observed=found[-1][1], do=found[-1][2], code=code) if found else None
