"""Shards of the tests that are too long for every run. CI runs one of them."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date
from pathlib import Path

from harness.common.errors import usage_error
from harness.common.paths import project_root
from harness.common.progress import Progress

SHARDS = 16


@dataclass(frozen=True)
class Shard:
    """A shard by its number, from 1 to SHARDS."""

    number: int

    @classmethod
    def named(cls, name: str, today: date, progress: Progress | None = None) -> Shard:
        """The shard of a number, or of the word `commit` or `today`. Raises RackspanError (exit code 2).

        Without a commit, as in a source archive, `commit` means `today`, and `progress` is told so.
        """
        if name == "commit":
            try:
                # The id needs no history, unlike the number of commits, so a shallow clone gets the same shard.
                return cls(int(_head(project_root()), 16) % SHARDS + 1)
            except LookupError as e:
                (progress or Progress()).note(f"the shard is chosen by date, because the commit is unknown: {e}")
        if name in ("commit", "today"):
            return cls(today.toordinal() % SHARDS + 1)
        if name.isdecimal() and 1 <= int(name) <= SHARDS:
            return cls(int(name))
        raise usage_error(
            f"shard {name!r} does not exist",
            observed=f"there are {SHARDS} shards",
            do=f"pass `commit`, `today` or a number from 1 to {SHARDS}",
        )

    @property
    def options(self) -> tuple[str, ...]:
        """The options with which pytest or a session of system tests runs this shard's share."""
        return (f"--subset={self.number - 1}", f"--subsets={SHARDS}")

    def share(self, tests: Sequence[str]) -> Sequence[str]:
        """This shard's share of many tests."""
        return tests[self.number - 1 :: SHARDS]

    def turn(self, stages: Sequence[str]) -> str:
        """This shard's choice among a few stages that cannot be divided."""
        return stages[(self.number - 1) % len(stages)]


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
