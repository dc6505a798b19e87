"""Names the reason why a benchmark that has a control could not measure its noise."""

from typing import Any

from spark_analysis.report.benchmark.blocks import FAULT, QUIET, valid_rounds
from spark_analysis.report.benchmark.rounds import CONTROLS, Rounds
from spark_analysis.statistics.stats import MIN_PAIRS
from spark_analysis.statistics.verdict_words import NO_CONTROL, NOISY, NOT_SHOWN


def explain_unknown_noise(data: dict[str, Any], measured: Rounds) -> None:
    """Replaces each verdict "no control" in a benchmark's part of the document, if the benchmark has a control."""
    if not any(mode["role"] == "control" for mode in data["modes"]):
        return
    rows = [*data["ratios"], *data["goals"]]
    rows += data["end_to_end"]["ratios"] if data["end_to_end"] else []
    rows += data["knee"]["ratios"].values() if data["knee"] else []
    rows += [mode["ratio"] for mode in data["processor_time"]["modes"]] if data["processor_time"] else []
    for row in rows:
        if row and row["verdict"] == NO_CONTROL:
            row["verdict"] = NOT_SHOWN + _cause(data, measured)


def _cause(data: dict[str, Any], measured: Rounds) -> str:
    for control in (mode["role"] for mode in data["modes"] if mode["role"] in CONTROLS):
        pair = control, CONTROLS[control]
        rounds = len(set.intersection(*(valid_rounds(data["blocks"], role) for role in pair)))
        if rounds < MIN_PAIRS:
            return f"the control has {rounds} valid round{'' if rounds == 1 else 's'}, and the noise needs {MIN_PAIRS}"
        for part in (QUIET, FAULT):
            if (reason := measured.not_shown(*((role, part) for role in pair))) not in ("", NOISY):
                return f"the control is unusable: {reason.removeprefix(NOT_SHOWN)}"
    return "the control has too few answered records for this figure"
