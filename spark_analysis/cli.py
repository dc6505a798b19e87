"""Reports on runs and checks them: `python -m spark_analysis VERB`; progress on stderr, results on stdout."""

import argparse
import io
import json
import sys
import traceback
from pathlib import Path
from typing import Any

from spark_analysis import installed_spark, own_files
from spark_analysis.errors import DEFECT, ENVIRONMENT, OK, USAGE, AnalysisError
from spark_analysis.locations import Location, location
from spark_analysis.progress import timed
from spark_analysis.summaries import comparison
from spark_analysis.summaries import page as summary_page
from spark_analysis.summaries.selection import Choices


def main(argv: list[str] | None = None) -> int:
    """Runs one command; the exit code is 0, 1 (a gate missed, a record lost, an anomaly, a folder skipped), 2 (usage),
    3 (not known), 4 (data that cannot be read, or the environment lacks something) or 5 (a defect of the analysis).
    """
    parser = argparse.ArgumentParser(prog="python -m spark_analysis", description=__doc__)
    verbs = parser.add_subparsers(dest="verb", required=True)
    report = verbs.add_parser("report", help="write report.html, report.json, tables and counts from run folders")
    report.add_argument(
        "runs",
        nargs="*",
        type=location,
        metavar="RUN",
        help="run folder, a path or a URL; or a file with the output of kafka-producer-perf-test.sh, "
        "kafka-consumer-perf-test.sh, kafka-e2e-latency.sh or rdkafka_performance, a result of the OpenMessaging "
        "Benchmark, or a folder of such files",
    )
    _add_grouping(report)
    report.add_argument(
        "--out", required=True, type=location, help="folder for report.html, report.json, tables, counts"
    )
    report.add_argument("--cache", default=None, type=location, help="folder for cached results; default: OUT/cache")
    report.add_argument("--master", default=None, help="Spark master; default: from spark-submit, otherwise local[*]")
    check = verbs.add_parser(
        "check",
        help="check every acknowledged record; exits with 1 for anomalies, 3 for an unknown result, "
        "4 for an unreadable run",
    )
    check.add_argument(
        "runs",
        nargs="*",
        type=location,
        metavar="RUN",
        help="run folder, or its URL; default: one per line of stdin",
    )
    check.add_argument("--out", required=True, type=location, help="folder for check.json and check.html")
    check.add_argument(
        "--min-racks", type=int, default=None, help="required racks; default: min.insync.racks of each topic"
    )
    check.add_argument("--master", default=None, help="Spark master; default: from spark-submit, otherwise local[*]")
    verbs.add_parser("checker-version", help="print a digest of the checker's source code")
    writable = verbs.add_parser("writable", help="exits with 2 if the output would replace a user's file")
    writable.add_argument("output", choices=("report", "check"), help="the verb that will write")
    writable.add_argument("out", type=location, metavar="FOLDER", help="its --out folder")
    check_gates = verbs.add_parser("gates", help="validate a gate file; exits with 2 if it is not valid")
    check_gates.add_argument("file", type=Path, metavar="FILE", help="YAML file of gates")
    lost_records = verbs.add_parser(
        "lost",
        help="compare acknowledged records with the current contents of a cluster; exits with 1 if a record is lost, "
        "3 if not all could be compared",
    )
    lost_records.add_argument("run", type=location, metavar="RUN", help="run folder")
    lost_records.add_argument(
        "--bootstrap", required=True, metavar="HOST:PORT", help="address of the cluster that the run wrote to"
    )
    lost_records.add_argument(
        "--master", default=None, help="Spark master; default: from spark-submit, otherwise local[*]"
    )
    again = verbs.add_parser("recompute", help="recompute a report from its saved counts")
    again.add_argument("counts", type=location, metavar="FOLDER", help="the report's folder, or its counts folder")
    again.add_argument("--out", required=True, type=location, help="folder for report.html, report.json, counts")
    for verb in (report, again):
        verb.add_argument(
            "--gate",
            default=None,
            type=Path,
            metavar="FILE",
            help="YAML file of gates; exits with 1 if a gate is missed",
        )
    if isinstance(sys.stdout, io.TextIOWrapper) and sys.stdout.encoding.lower() != "utf-8":
        sys.stdout.reconfigure(errors="backslashreplace")
    try:
        return _run(parser.parse_args(argv))
    except AnalysisError as e:
        print(e, file=sys.stderr)
        return e.code
    except OSError as e:
        do = "check that the folder exists and is writable, and try again"
        error = AnalysisError("a file could not be read or written", observed=str(e), do=do, code=ENVIRONMENT)
        print(error, file=sys.stderr)
        return error.code
    except Exception as e:  # the last resort: whatever it is, it is ours
        traceback.print_exc()
        do = "report this bug with the output above"
        error = AnalysisError("internal error in the analysis", observed=f"{type(e).__name__}: {e}", do=do, code=DEFECT)
        print(error, file=sys.stderr)
        return error.code


def _add_grouping(report: argparse.ArgumentParser) -> None:
    group = report.add_argument_group(
        "summaries of other tools",
        "A PATTERN is a file, a folder or a quoted glob. Each value of a {} in it forms another group.",
    )
    each: dict[str, Any] = {"action": "append", "default": [], "metavar": "PATTERN"}
    group.add_argument("--repeats", help="results that repeat one set-up; their median is shown", **each)
    group.add_argument("--parallel", help="results of clients that ran at once; their throughput is added", **each)
    group.add_argument("--baseline", help="the set-up that the others are compared with; default: the first", **each)
    group.add_argument(
        "--separate", action="store_true", help="the results are different set-ups, whatever their names"
    )
    group.add_argument(
        "--relative-to", type=Path, default=Path(), metavar="FOLDER", help="start of relative patterns; default: ."
    )


def _run(options: argparse.Namespace) -> int:
    """Runs the verb. Modules that need Spark, or draw, are imported by the verbs that need them: their import takes a
    while, and `recompute` and `gates` work where Spark is not installed.
    """
    installed_spark.select(getattr(options, "master", None))
    if options.verb == "writable":
        if options.output == "report":
            own_files.require_report(options.out)
        else:
            own_files.require_files(options.out, own_files.CHECK_PAGES)
        return OK
    if options.verb == "check":
        from spark_analysis.checker.cli import write_check

        runs = options.runs or (line.strip() for line in sys.stdin if line.strip())
        return write_check(runs, options.out, min_racks=options.min_racks, master=options.master)
    if options.verb == "checker-version":
        from spark_analysis.input import programs

        print(programs.checker_digest())
        return OK
    if options.verb == "lost":
        from spark_analysis.lost_records import lost

        return lost(options.run, options.bootstrap, options.master)
    if options.verb == "report" and _report_summaries(options):
        return OK
    from spark_analysis.report import gate_file

    if options.verb == "gates":
        gate_file.load(options.file)
        return OK
    required = options.gate and gate_file.load(options.gate)
    from spark_analysis.report import gates

    if options.verb == "recompute":
        from spark_analysis.recompute import recompute

        page = recompute(options.counts, options.out, timed())
    else:
        from spark_analysis.pipeline import write_report

        page = write_report(options.runs, options.out, options.master, options.cache)
    document = json.loads((options.out / "report.json").read_text())
    outcomes = gates.evaluate(required, document) if required else []
    for line in (*outcomes, page):
        print(line)
    skipped = document["skipped"] if options.verb == "report" else []
    if failure := gates.missed(outcomes, page) or (_incomplete(skipped, page) if skipped else None):
        raise failure
    return OK


def _report_summaries(options: argparse.Namespace) -> bool:
    """Writes the report on the summaries of other tools, and prints its headline and path. Its grouping and warnings
    go to stderr. Returns False if the arguments are run folders.
    """
    folder = options.relative_to.absolute()
    choices = Choices(options.repeats, options.parallel, options.baseline, options.separate, folder)
    if not options.runs and not choices.patterns:
        raise AnalysisError("nothing to report on", observed="no RUN", do="pass run folders or files", code=USAGE)
    document = comparison.of_places(options.runs, choices)
    unusable = ("repeats", "parallel", "baseline", "separate") if document is None else ("gate", "master")
    if given := [f"--{name}" for name in unusable if getattr(options, name)]:
        raise AnalysisError(
            f"{given[0]} {'can only' if document is None else 'cannot'} be used with the summaries of other tools",
            observed=f"{'no' if document is None else len(document['summaries'])} summaries and {' and '.join(given)}",
            do=f"leave out {given[0]}, or pass {'result files' if document is None else 'run folders'}",
            code=USAGE,
        )
    if document is None:
        return False
    page = summary_page.write(document, options.out)
    for kind, key in (("grouping", "grouping"), ("warning", "warnings")):
        for text in document[key]:
            print(f"{kind}: {text}", file=sys.stderr)
    print(*document["headline"], page, sep="\n")
    return True


def _incomplete(skipped: list[dict[str, Any]], page: Location) -> AnalysisError:
    """The error of a page that lacks some of the folders that were named."""
    return AnalysisError(
        f"{len(skipped)} folder{'' if len(skipped) == 1 else 's'} skipped",
        observed="; ".join(error["what"] for error in skipped),
        do=f"see {page}, which covers the other folders; fix the skipped folders or leave them out",
        code=max(error["code"] for error in skipped),
    )
