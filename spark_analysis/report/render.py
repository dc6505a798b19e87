"""The document as one self-contained HTML page, and its pictures as files."""

import json
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from markupsafe import Markup

from spark_analysis.html_templates import rendered
from spark_analysis.report import causes, charts, first_screen, forest, plots, question_charts, vega, words
from spark_analysis.report.benchmark import benchmark_charts, flame_graph
from spark_analysis.report.scorecard import chart as scorecard_chart
from spark_analysis.report.scorecard import table as scorecard_table

_TEMPLATES = Path(__file__).parent / "templates"
_FILTERS: dict[str, Callable[..., Any]] = {
    "count": words.count,
    "ms": words.milliseconds,
    "latency": words.latency,
    "seconds": words.seconds,
    "percentile": words.percentile,
    "ratio": words.ratio,
    "number": words.number,
    "chance": words.chance,
    "span": words.span,
    "noise": words.noise,
    "outcome": words.outcome,
    "verdict": words.verdict,
    "mark": first_screen.mark,
    "pretty": lambda value: json.dumps(value, indent=2, default=str),
}

_PLOT_WIDTH = 900  # pixels


@dataclass(frozen=True)
class Pictures:
    """SVG text of the plot of ratios, empty without one, and of the pictures of each run by its id and their names."""

    ratios: str
    of_runs: dict[str, dict[str, str]]
    # By the id of a question, at the width of a document. The page draws narrower ones.
    answers: dict[str, str] = field(default_factory=dict)


def draw(document: dict[str, Any]) -> Pictures:
    """All pictures of the page."""
    answers = {q["id"]: question_charts.picture(q, question_charts.WIDE) for q in document.get("questions", [])}
    return Pictures(_ratios(document), {run["run_id"]: _pictures(run) for run in document["runs"]}, answers)


def page(document: dict[str, Any], drawn: Pictures | None = None) -> str:
    """The HTML text; every number in it is one of the document, or formatted or counted from it by words.py. Pictures
    are drawn unless they are given.
    """
    drawn = drawn or draw(document)
    pictures = {run: {name: Markup(svg) for name, svg in of_run.items()} for run, of_run in drawn.of_runs.items()}
    ratios = Markup(drawn.ratios)
    drawn_again = {run["run_id"]: _plots(run) for run in document["runs"]}
    program = Markup(vega.script()) if any(drawn_again.values()) else ""
    return rendered(
        _TEMPLATES / "report.html.j2",
        _FILTERS,
        document=document,
        pictures=pictures,
        plots=drawn_again,
        program=program,
        ratios=ratios,
        narrow_ratios=Markup(_ratios(document, forest.NARROW)),
        answers={q["id"]: Markup(question_charts.picture(q)) for q in document.get("questions", [])},
        words=words,
        causes=causes,
        scorecard=scorecard_table,
    )


def files(drawn: Pictures) -> dict[str, str]:
    """File name -> SVG text of every picture of the page, each with the page's colours and background."""
    css = (_TEMPLATES / "report.css").read_text(encoding="utf-8")
    colours = css[: css.index("* {")].replace("color-scheme: light dark;", "background: var(--paper);")
    found = {f"{run}-{name}.svg": svg for run, of_run in drawn.of_runs.items() for name, svg in of_run.items()}
    found |= {"ratios.svg": drawn.ratios} | {f"{name}.svg": svg for name, svg in drawn.answers.items()}
    return {name: svg.replace("<defs>", f"<style>{colours}</style><defs>", 1) for name, svg in found.items() if svg}


def _ratios(document: dict[str, Any], width: float = forest.WIDE) -> str:
    return forest.forest(document["ratios"], ", ".join(dict.fromkeys(row["run"] for row in document["ratios"])), width)


def _pictures(run: dict[str, Any]) -> dict[str, str]:
    """The SVG text is made here from numbers and escaped labels, not taken from the run."""
    name = run["run_id"]
    found = {key: _still(spec) for key, spec in _specifications(run).items()}
    if run["bench"]:
        return benchmark_charts.pictures(run["bench"], name) | flame_graph.pictures(run["bench"]) | found
    return scorecard_chart.pictures(run["scorecard"], name) if "scorecard" in run else found


def _specifications(run: dict[str, Any]) -> dict[str, plots.Spec]:
    """The plots of a run, which the browser draws with values and zoom in the place of their pictures."""
    if run["outage"]:
        return {} if "setups" in run["outage"] else {"outage": plots.outage(run["outage"], run["run_id"])}
    has_fault = run["bench"] and run["bench"]["fault"] and run["bench"]["fault"]["timeline"]
    return {"fault": plots.fault(run["bench"], run["run_id"])} if has_fault else {}


def _still(spec: plots.Spec) -> str:
    return charts.inline(vega.picture(plots.still(spec, _PLOT_WIDTH)), spec["description"])


def _plots(run: dict[str, Any]) -> dict[str, Markup]:
    """The specifications as text for a script element, which "<" could end."""
    return {name: Markup(json.dumps(spec).replace("<", "\\u003c")) for name, spec in _specifications(run).items()}
