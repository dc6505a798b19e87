"""Shards of the tests that are too long for every run. CI runs one of them."""

import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date
from pathlib import Path

from harness.common.errors import usage_error
from harness.common.paths import project_root
from harness.common.progress import Progress

SHARDS = 16
THIRDS = 3  # It has no common divisor with SHARDS, so dates and commits reach every third of every shard.


@dataclass(frozen=True)
class Shard:
    """A shard by its number, from 1 to SHARDS, or one third of it."""

    number: int
    third: int | None = None

    @classmethod
    def named(cls, name: str, today: date, progress: Progress | None = None) -> Shard:
        """The shard of a number, or of the word `commit` or `today`. Raises RackspanError (exit code 2).

        Without a commit, as in a source archive, `commit` means `today`, and `progress` is told so.
        """
        return cls(_chosen("shard", SHARDS, name, today, progress))

    @property
    def options(self) -> tuple[str, ...]:
        """The options with which pytest or a session of system tests runs this shard's share."""
        return subset_options(*self._subset)

    def share(self, tests: Sequence[str]) -> Sequence[str]:
        """This shard's share of many tests."""
        first, step = self._subset
        return tests[first::step]

    @property
    def _subset(self) -> tuple[int, int]:
        if self.third is None:
            return self.number - 1, SHARDS
        return self.number - 1 + (self.third - 1) * SHARDS, SHARDS * THIRDS

    def turn(self, stages: Sequence[str]) -> str:
        """This shard's choice among a few stages that cannot be divided."""
        return stages[(self.number - 1) % len(stages)]


def named_third(name: str, today: date, progress: Progress | None = None) -> int:
    """A number from 1 to THIRDS, chosen as in `Shard.named`."""
    return _chosen("third", THIRDS, name, today, progress)


def subset_options(first: int, step: int) -> tuple[str, ...]:
    """The options with which pytest or a session of system tests runs `tests[first::step]`."""
    return (f"--subset={first}", f"--subsets={step}")


def _chosen(kind: str, count: int, name: str, today: date, progress: Progress | None) -> int:
    if name == "commit":
        try:
            # The id needs no history, unlike the number of commits, so a shallow clone makes the same choice.
            return int(_head(project_root()), 16) % count + 1
        except LookupError as e:
            (progress or Progress()).note(f"the {kind} is chosen by date, because the commit is unknown: {e}")
    if name in ("commit", "today"):
        return today.toordinal() % count + 1
    if name.isdecimal() and 1 <= int(name) <= count:
        return int(name)
    raise usage_error(
        f"{kind} {name!r} does not exist",
        observed=f"there are {count} {kind}s",
        do=f"pass `commit`, `today` or a number from 1 to {count}",
    )


def _head(root: Path) -> str:
    """The id of the commit that is checked out at `root`. Raises LookupError with the reason if there is none."""
    if not (root / ".git").exists():  # git would answer for a repository around it
        raise LookupError(f"{root} is not a git checkout")
    try:
        done = subprocess.run(["git", "rev-parse", "--verify", "HEAD"], cwd=root, capture_output=True, text=True)
    except FileNotFoundError:
        raise LookupError("git is not installed") from None
    if done.returncode:
        raise LookupError(done.stderr.strip().partition("\n")[0] or f"git exited with {done.returncode}")
    return done.stdout.strip()
