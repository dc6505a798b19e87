"""The verdict on each draw, and the files of a campaign."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from harness.common.atomic_files import write_aside
from harness.common.errors import Exit, usage_error
from harness.common.markdown import table
from harness.input_files.limits import RESULTS_BYTES, LimitError, read_json
from harness.soak.differential.draws import Draw
from harness.soak.differential.limits import Limit
from harness.soak.differential.margins import Finding, Noise, compare, noise_of
from harness.soak.differential.tables import Comparison, margin_table, ratio_table, ratios

SIGNATURES = {"differential.json": r'(?s)"baseline": .*"draws": ', "differential.md": r"\d+ of \d+ draws played"}
OK, LIMITED, WORSE, UNKNOWN = "ok", "within limits", "worse", "unknown"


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
    """A draw and its attempts. A count fails it at once, and a timed figure if it is beyond its margin twice.

    A figure that stays within one of `limits` is reported, but fails nothing.
    """

    draw: Draw
    attempts: list[Attempt]
    noise: Noise = field(default_factory=dict)
    limits: Sequence[Limit] = ()

    def findings(self) -> list[list[Finding]]:
        """For each attempt, the figures beyond their margins that no published limit allows."""
        return [[found for found in self._compare(one) if not self._allowing(found)] for one in self.attempts]

    def shown_limits(self) -> list[str]:
        """The figures beyond their margins that a published limit allows."""
        return [
            f"attempt {number}, {found.figure}: {found.candidate:g}, compared with {found.baseline:g}, "
            f"within the published limit of {limit}"
            for number, attempt in enumerate(self.attempts, 1)
            for found in self._compare(attempt)
            if (limit := self._allowing(found))
        ]

    def _compare(self, attempt: Attempt) -> list[Finding]:
        return compare(self.draw, attempt.candidate.figures, attempt.baseline.figures, self.noise)

    def _limits_of(self, finding: Finding) -> list[Limit]:
        return [limit for limit in self.limits if limit.applies_to(self.draw, finding.figure)]

    def _allowing(self, finding: Finding) -> Limit | None:
        return next((limit for limit in self._limits_of(finding) if limit.allows(finding)), None)

    def _describe(self, finding: Finding) -> str:
        return str(finding) + "".join(f", beyond the published limit of {limit}" for limit in self._limits_of(finding))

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
        if self.needs_repeat or any(one.problems() for one in self.attempts):
            return UNKNOWN
        return LIMITED if self.shown_limits() else OK

    @property
    def passes(self) -> bool:
        return self.verdict in (OK, LIMITED)

    def details(self) -> list[str]:
        missed = [
            f"attempt {number}, {text}"
            for number, (attempt, findings) in enumerate(zip(self.attempts, self.findings(), strict=True), 1)
            for text in (*map(self._describe, findings), *attempt.problems())
        ]
        return missed + self.shown_limits()

    def comparisons(self) -> list[Comparison]:
        return [
            Comparison(
                f"{self.draw.number}{', repeat' * (index > 0)}",
                attempt.candidate.figures,
                attempt.baseline.figures,
                {finding.figure for finding in findings},
            )
            for index, (attempt, findings) in enumerate(zip(self.attempts, self.findings(), strict=True))
        ]

    def as_json(self) -> dict[str, Any]:
        attempts = [
            asdict(one) | {"ratios": ratios(one.candidate.figures, one.baseline.figures)} for one in self.attempts
        ]
        return {"draw": asdict(self.draw), "attempts": attempts, "verdict": self.verdict, "details": self.details()}


@dataclass
class Control:
    """Draws that the baseline has played against itself. They show how much two sides differ by chance."""

    attempts: dict[Draw, Attempt] = field(default_factory=dict)

    @classmethod
    def read(cls, folder: Path, baseline: str, settings: Mapping[str, str] | None = None) -> Control:
        """The control of an earlier campaign against the same build, and with the same `settings` if they are given.

        Raises RackspanError (exit code 2).
        """
        file = folder / "differential.json"
        what, do = f"cannot use the control in {file}", "name the --out of an earlier campaign, or leave out --control"
        try:
            stored = read_json(file, RESULTS_BYTES)
            build, control = stored["baseline"], cls(dict(map(_stored_attempt, stored.get("control", ()))))
            noise, played_with = control.noise, dict(stored.get("settings", {}))
        except OSError as e:
            raise usage_error(what, observed=str(e.strerror), do=do) from e
        except LimitError as e:
            raise usage_error(what, observed=str(e), do=do) from e
        except (ValueError, KeyError, TypeError, AttributeError) as e:
            raise usage_error(what, observed="it is not the result of a campaign", do=do) from e
        if not noise:
            raise usage_error(what, observed="that campaign has no control, or one of too few draws", do=do)
        if build != baseline:
            raise usage_error(what, observed=f"its baseline is {build}, not {baseline}", do=do)
        if settings is not None and played_with != settings:
            raise usage_error(what, observed=_difference(played_with, settings), do="leave out --control")
        return control

    @property
    def noise(self) -> Noise:
        usable = {draw: one for draw, one in self.attempts.items() if not one.problems()}
        return noise_of({draw: (one.candidate.figures, one.baseline.figures) for draw, one in usable.items()})

    def as_json(self) -> list[dict[str, Any]]:
        return [{"draw": asdict(draw), **asdict(attempt)} for draw, attempt in self.attempts.items()]

    def report(self) -> str:
        played = sorted(self.attempts.items(), key=lambda item: item[0].number)
        if not played:
            return "No control was played."
        rows = [Comparison(str(draw.number), one.candidate.figures, one.baseline.figures) for draw, one in played]
        unused = "".join(f"\n\nDraw {d.number} is not used: {text}" for d, one in played for text in one.problems()[:1])
        return f"The baseline against itself, seed {played[0][0].seed}.\n\n{ratio_table(rows)}{unused}"


def _difference(stored: Mapping[str, str], wanted: Mapping[str, str]) -> str:
    if not stored:
        return "an earlier version played it, with Kafka's socket buffers and another measure of the read delay"
    names = sorted(name for name in {*stored, *wanted} if stored.get(name) != wanted.get(name))
    changes = (f"{name} was {stored.get(name, 'unset')}, and is now {wanted.get(name, 'unset')}" for name in names)
    return f"its baseline had other settings: {'; '.join(changes)}"


def _stored_attempt(stored: dict[str, Any]) -> tuple[Draw, Attempt]:
    def frozen(name: str) -> dict[str, Any]:
        return {key: tuple(value) if isinstance(value, list) else value for key, value in stored[name].items()}

    return Draw(**frozen("draw")), Attempt(Played(**frozen("candidate")), Played(**frozen("baseline")))


@dataclass
class Campaign:
    """The outcomes so far, of `planned` draws. `candidate` and `baseline` name the builds.

    `settings` are those of the baseline's brokers.
    """

    seed: int
    candidate: str
    baseline: str
    planned: int
    outcomes: list[Outcome] = field(default_factory=list)
    control: Control = field(default_factory=Control)
    settings: Mapping[str, str] = field(default_factory=dict)

    @property
    def exit_code(self) -> Exit:
        if any(outcome.verdict == WORSE for outcome in self.outcomes):
            return Exit.FAILED
        return Exit.OK if sum(outcome.passes for outcome in self.outcomes) == self.planned else Exit.UNKNOWN

    def summary(self) -> str:
        verdicts = [outcome.verdict for outcome in self.outcomes]
        counts = ", ".join(f"{verdicts.count(verdict)} {verdict}" for verdict in (OK, LIMITED, WORSE, UNKNOWN))
        builds = f"{self.candidate} against {self.baseline}, seed {self.seed}"
        repeated = sorted(one.draw.number for one in self.outcomes if len(one.attempts) > 1)
        repeats = f"Repeated on fresh clusters: {', '.join(map(str, repeated)) or 'none'}."
        kinds = " and ".join(sorted(self.control.noise))
        margins = f"A control sets the margins of {kinds}." if kinds else "Without a control, the widest margins apply."
        ordered = sorted(self.outcomes, key=lambda outcome: outcome.draw.number)
        shown = "".join(f"\n- Draw {one.draw.number}, {text}." for one in ordered for text in one.shown_limits())
        return f"{builds}.\n{len(verdicts)} of {self.planned} draws played: {counts}.\n{repeats} {margins}{shown}"

    def write(self, out: Path) -> None:
        ordered = sorted(self.outcomes, key=lambda outcome: outcome.draw.number)
        head = {"seed": self.seed, "candidate": self.candidate, "baseline": self.baseline, "planned": self.planned}
        played = {"draws": [one.as_json() for one in ordered], "control": self.control.as_json()}
        stored = head | {"noise": self.control.noise} | played | {"settings": dict(self.settings)}
        write_aside(out / "differential.json", json.dumps(stored, indent=1) + "\n")
        rows = [(one.draw.number, one.draw, one.verdict, "; ".join(one.details())) for one in ordered]
        parts = (
            "# Differential campaign",
            self.summary(),
            table(("Draw", "Workload and operations", "Verdict", "Findings"), rows),
            "## Ratios",
            "The candidate's figure divided by the baseline's. Lower is better, except for MB/s. Bold is a miss.",
            ratio_table([comparison for one in ordered for comparison in one.comparisons()]),
            "## Margins",
            "The greatest factor between the two sides of the control, and the limit that follows from it.",
            margin_table(self.control.noise),
            "## Control",
            self.control.report(),
        )
        write_aside(out / "differential.md", "\n\n".join(parts) + "\n")
