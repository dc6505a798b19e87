"""`rackspan soak --against`: the differential campaign."""

import re
import shlex
from collections.abc import Sequence
from pathlib import Path

import typer

from harness.cli import report
from harness.cli.network_rights import acquire_network_rights
from harness.cli.options import given_options
from harness.cli.output import ConsoleProgress, err, out
from harness.cli.system_packages import JAVA, NETWORKS, install
from harness.common.errors import usage_error
from harness.common.own_files import require_own
lazy from harness.soak.checker_process import LOG_SIGNATURE
lazy from harness.soak.differential.campaign import build_of, run_campaign, settings_of, spec_of
lazy from harness.soak.differential.draws import draw_of
lazy from harness.soak.differential.results import SIGNATURES, Control

_OPTIONS = ("against", "draws", "control", "seed", "distribution", "level", "to")


def parse_draws(text: str) -> list[int]:
    """The numbers in a list such as `1-30` or `3,7`. Raises RackspanError (exit code 2)."""
    numbers: list[int] = []
    for part in text.split(","):
        match = re.fullmatch(r"([1-9][0-9]{0,4})(?:-([0-9]{1,5}))?", part.strip())
        chosen = range(int(match[1]), int(match[2] or match[1]) + 1) if match else ()
        if not chosen:
            do = "give numbers or rising ranges from 1 to 99999, such as 1-30 or 3,7"
            raise usage_error("invalid --draws", observed=repr(part), do=do)
        numbers += chosen
    return list(dict.fromkeys(numbers))


def refuse_other_options(context: typer.Context) -> None:
    """Raises RackspanError (exit code 2) for an option that the campaign would ignore."""
    if given := given_options(context, _OPTIONS):
        raise usage_error(
            "--against draws its own workloads and operations",
            observed=", ".join(given),
            do="pass only --draws, --control, --seed, --distribution, --level and --out",
        )


def run_differential(
    distribution: str,
    against: str,
    level: int | None,
    seed: int,
    numbers: Sequence[int],
    place: Path,
    control: Path | None = None,
) -> None:
    """Runs the campaign, and exits with its code."""
    # here: every command would wait for these imports

    require_own(place, SIGNATURES | LOG_SIGNATURE)
    report.check_folder(place, "check")
    candidate, baseline = spec_of("soak-candidate", distribution, level), spec_of("soak-baseline", against)
    stored = Control.read(control, build_of(baseline), settings_of(baseline)) if control else None
    progress = ConsoleProgress()
    install([JAVA, NETWORKS], progress)
    acquire_network_rights()
    err.print(f"seed {seed}", markup=False)
    draws = [draw_of(seed, number) for number in numbers]
    done = run_campaign(report.runs_folder(), place, candidate, baseline, draws, progress, stored)
    out.print(f"{done.summary()}\n{place / 'differential.md'}", markup=False, soft_wrap=True)
    if code := done.exit_code:
        again = ",".join(str(outcome.draw.number) for outcome in done.outcomes if not outcome.passes)
        options = f"--seed {seed} --draws {again}" + f" --control {shlex.quote(str(place))}" * bool(done.control.noise)
        err.print(f"to repeat the draws that did not pass, use {options}", markup=False, soft_wrap=True)
        raise typer.Exit(code)
