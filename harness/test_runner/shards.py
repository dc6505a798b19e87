"""Shards of the tests that are too long for every run. CI runs one shard a day."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date

from harness.common.errors import usage_error

SHARDS = 16


@dataclass(frozen=True)
class Shard:
    """A shard by its number, from 1 to SHARDS."""

    number: int

    @classmethod
    def named(cls, name: str, today: date) -> Shard:
        """The shard of a number or of the word `today`. Raises RackspanError (exit code 2)."""
        if name == "today":
            return cls(today.toordinal() % SHARDS + 1)
        if name.isdecimal() and 1 <= int(name) <= SHARDS:
            return cls(int(name))
        raise usage_error(
            f"shard {name!r} does not exist",
            observed=f"there are {SHARDS} shards",
            do=f"pass `today` or a number from 1 to {SHARDS}",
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
