"""The verdict on each draw, and the files of a campaign."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path

from harness.common.atomic_files import write_aside
from harness.common.errors import Exit
from harness.common.markdown import table
from harness.differential.draws import Draw
from harness.differential.margins import Finding, compare

SIGNATURES = {"differential.json": r'(?s)"baseline": .*"draws": ', "differential.md": r"\d+ of \d+ draws played"}
OK, WORSE, UNKNOWN = "ok", "worse", "unknown"


@dataclass(frozen=True)
class Played:
    """One side of a draw. `failure` says why it did not complete, and `unchecked` what the checker could not see."""

    run: str = ""
    figures: dict[str, float] = field(default_factory=dict)
    failure: str = ""
    unchecked: tuple[str, ...] = ()


@dataclass(frozen=True)
class Attempt:
    """Both sides of a draw, played at the same time."""

    candidate: Played
    baseline: Played

    @property
    def is_complete(self) -> bool:
        return not (self.candidate.failure or self.baseline.failure)

    def problems(self) -> list[str]:
        sides = {"candidate": self.candidate, "baseline": self.baseline}
        found = [f"{name}: {text}" for name, side in sides.items() for text in (side.failure, *side.unchecked) if text]
        is_idle = all(side.figures.get("MB/s") == 0 for side in sides.values())
        return [*found, "neither main producer got a response during the load"] if is_idle else found


@dataclass
class Outcome:
    """A draw and its attempts. A count fails it at once, and a timed figure if it is beyond its limit twice."""

    draw: Draw
    attempts: list[Attempt]

    def findings(self) -> list[list[Finding]]:
        return [compare(self.draw, one.candidate.figures, one.baseline.figures) for one in self.attempts]

    @property
    def needs_repeat(self) -> bool:
        first, *later = self.findings()
        return bool(first) and not later and all(finding.is_timed for finding in first)

    @property
    def verdict(self) -> str:
        found = [finding for findings in self.findings() for finding in findings]
        is_repeated = len({finding.figure for finding in found}) < len(found)
        broke = any(one.candidate.failure and not one.baseline.failure for one in self.attempts)
        if broke or is_repeated or not all(finding.is_timed for finding in found):
            return WORSE
        return UNKNOWN if self.needs_repeat or any(one.problems() for one in self.attempts) else OK

    def details(self) -> list[str]:
        return [
            f"attempt {number}, {text}"
            for number, (attempt, findings) in enumerate(zip(self.attempts, self.findings(), strict=True), 1)
            for text in (*findings, *attempt.problems())
        ]


@dataclass
class Campaign:
    """The outcomes so far, of `planned` draws. `candidate` and `baseline` name the builds."""

    seed: int
    candidate: str
    baseline: str
    planned: int
    outcomes: list[Outcome] = field(default_factory=list)

    @property
    def exit_code(self) -> Exit:
        verdicts = [outcome.verdict for outcome in self.outcomes]
        return Exit.FAILED if WORSE in verdicts else Exit.OK if verdicts.count(OK) == self.planned else Exit.UNKNOWN

    def summary(self) -> str:
        verdicts = [outcome.verdict for outcome in self.outcomes]
        counts = ", ".join(f"{verdicts.count(verdict)} {verdict}" for verdict in (OK, WORSE, UNKNOWN))
        builds = f"{self.candidate} against {self.baseline}, seed {self.seed}"
        return f"{builds}.\n{len(verdicts)} of {self.planned} draws played: {counts}."

    def write(self, out: Path) -> None:
        ordered = sorted(self.outcomes, key=lambda outcome: outcome.draw.number)
        draws = [asdict(one) | {"verdict": one.verdict, "details": one.details()} for one in ordered]
        head = {name: value for name, value in vars(self).items() if name != "outcomes"}
        write_aside(out / "differential.json", json.dumps(head | {"draws": draws}, indent=1) + "\n")
        rows = [(one.draw.number, one.draw, one.verdict, "; ".join(one.details())) for one in ordered]
        listing = table(("Draw", "Workload and operations", "Verdict", "Findings"), rows)
        write_aside(out / "differential.md", f"# Differential campaign\n\n{self.summary()}\n\n{listing}\n")
