"""A user's patches with their changed lines, and where these lines have run. Pure data."""

import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from email import policy
from email.parser import BytesHeaderParser
from functools import reduce
from operator import or_
from pathlib import Path
from typing import Any

from harness.distribution.locate import Distribution
from harness.judge.coverage.collector import Method

Line = tuple[str, int]
TESTS, FAULTS = "tests", "faults"
_LAMBDA = re.compile(r"(?:lambda|\$anonfun)\$(.+?)\$\d.*")


def sources_of(build: Distribution) -> set[str]:
    """The sources in which the user's patches change lines, as `package/File.java`."""
    files = (item for changed in build.changed_lines.values() for item in changed.items())
    return {_source(path) for path, lines in files if lines}


def subject(patch: Path) -> str:
    """The subject of a patch from `git format-patch`, and otherwise the name of its file."""
    header = BytesHeaderParser(policy=policy.default).parsebytes(patch.read_bytes())["Subject"]
    return re.sub(r"^\s*\[PATCH[^]]*]\s*", "", str(header or "")) or patch.name


class PatchCoverage:
    """Sums up which changed lines ran in the tests, in the load with faults, and in each benchmark."""

    def __init__(self, build: Distribution, methods: Sequence[Method]) -> None:
        known = build.changed_lines  # A build of an earlier release has none.
        self._patches = {file: known[file.name] for file in build.custom_patches if file.name in known}
        self._lines = {file: _lines_with_code(changed, methods) for file, changed in self._patches.items()}
        self._changed = {line for lines in self._lines.values() for line in lines}
        self._instructions = self._summed((method.source, method.lines) for method in methods)
        self._checks = {TESTS: Counter[Line](), FAULTS: Counter[Line]()}
        self._benchmarks: dict[str, Counter[Line]] = {}

    def add_check(self, name: str, methods: Iterable[Method]) -> None:
        """Notes what ran in TESTS or FAULTS."""
        self._checks[name] |= self._ran(methods)

    def add_benchmark(self, name: str, methods: Iterable[Method]) -> None:
        """Notes what a benchmark runs while it measures."""
        self._benchmarks[name] = self._benchmarks.get(name, Counter()) | self._ran(methods)

    def adds_code(self, methods: Iterable[Method]) -> bool:
        """True if more of a changed line ran than in any benchmark so far."""
        return not self._ran(methods) <= self._timed()

    @property
    def is_all_timed(self) -> bool:
        """True if the benchmarks run all of every changed line."""
        return self._instructions <= self._timed()

    def rows(self) -> list[dict[str, Any]]:
        """One row for each patch, for the run's manifest."""
        ran = self._checks | {"benchmarks": self._timed()}
        anywhere = set[Line]().union(*ran.values())
        rows = []
        for file, lines in self._lines.items():
            reached = {method for line, methods in lines.items() if line in anywhere for method in methods}
            rows.append(
                {
                    "file": file.name,
                    "subject": subject(file),
                    "changes_archive": bool(self._patches[file]),
                    "lines": len(lines),
                    "ran": {name: len(found.keys() & lines) for name, found in ran.items()},
                    "benchmarks": [name for name, found in self._benchmarks.items() if found.keys() & lines],
                    "methods_not_run": sorted(set[str]().union(*lines.values()) - reached),
                }
            )
        return rows

    def _timed(self) -> Counter[Line]:
        return reduce(or_, self._benchmarks.values(), Counter[Line]())

    def _ran(self, methods: Iterable[Method]) -> Counter[Line]:
        return self._summed((method.source, method.ran) for method in methods)

    def _summed(self, counts: Iterable[tuple[str, Mapping[int, int]]]) -> Counter[Line]:
        """The instructions of each changed line that has some."""
        found = Counter[Line]()
        for source, lines in counts:
            found.update({(source, n): count for n, count in lines.items() if count and (source, n) in self._changed})
        return found


def _source(path: str) -> str:
    return path.partition("/")[2]


def _lines_with_code(changed: Mapping[str, Sequence[int]], methods: Sequence[Method]) -> dict[Line, set[str]]:
    """The changed lines that can run, each with the names of its methods.

    A statement of several lines may have code only in its first one, which then stands for the others.
    """
    numbers = {_source(path): lines for path, lines in changed.items()}
    of_source: dict[str, list[Method]] = {}
    for method in methods:
        of_source.setdefault(method.source, []).append(method)
    found: dict[Line, set[str]] = {}
    for source, own in of_source.items():
        holders: dict[int, list[Method]] = {}
        for method in own:
            for line in method.lines:
                holders.setdefault(line, []).append(method)
        with_code = sorted(holders)
        for number in numbers.get(source, ()):
            if not (passed := bisect_right(with_code, number)):
                continue
            line = with_code[passed - 1]
            # The lines of a constructor include those of the fields, and so lie around other members.
            inside = [m for m in holders[line] if line == number or (number < max(m.lines) and m.name[0] != "<")]
            if inside:
                found.setdefault((source, line), set()).update(map(_shown, inside))
    return found


def _shown(method: Method) -> str:
    """Such as LocalLog.append, also for a lambda in that method."""
    owner = re.sub(r"(\$\$anon)?(\$\d+)*\$?$", "", method.owner.rpartition("/")[2]).replace("$", ".")
    name = inner[1] if (inner := _LAMBDA.fullmatch(method.name)) else method.name
    special = {"<init>": "constructor", "new": "constructor", "<clinit>": "static fields", "static": "static fields"}
    return f"{owner} ({special[name]})" if name in special else f"{owner}.{name}"
