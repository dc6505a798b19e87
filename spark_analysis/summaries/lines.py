"""The lines of a tool's output without what terminals and editors add, and what a reader found in them."""

import json
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import NamedTuple

from spark_analysis.summaries.summary import Summary, listed, printable, require_few, unreadable

MOST_LINES, LONGEST_LINE = 500_000, 1_000_000
SHORTEN = "remove the log lines from it, or split it"
# The tools group no digits, so a comma inside a number is the decimal separator, as is U+066B in Arabic and Persian.
DECIMAL = r"\d{1,20}(?:[.,\u066b]\d{1,40})?"
MOMENT = re.compile(
    r"(?:(\d{4})[-/](\d\d)[-/](\d\d)[T ]|(?<![\d:]))(\d\d):(\d\d):(\d\d)(?:[.,:](\d{3,9}))?(Z|[+-]\d\d:?\d\d)?"
)
_CONTROL = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|\(B)|[\x00\u00ad\u200b-\u200f\u2060\u061c\ufeff]")
# U+FFFD is what remains of the no-break space of a Windows code page.
_ODD_SPACE = re.compile(r"[\u00a0\u2000-\u200a\u202f\u3000\ufffd]")
_DIGIT_GROUP = re.compile(r"(?<=\d)[\u00a0\u2009\u202f\ufffd](?=\d{3}(?!\d))")
_SPACES = re.compile(r"  +")
_SHOWN, _MOST_PROBLEMS = 5, 100
_SHORT = 50


class Line(NamedTuple):
    """A line, and its number in the file."""

    number: int
    text: str
    had_odd_spaces: bool = False
    # True if it resembles a result of any tool.
    is_marked: bool = False


@dataclass
class Reading:
    """The runs of one tool in some lines, and everything of that tool which did not become a run."""

    do: str
    runs: list[Summary] = field(default_factory=list)
    damaged: list[Line] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    # True if the lines of several processes cannot be told apart.
    is_mixed: bool = False
    # What distinguishes these runs from the others in their file.
    label: str = ""


def lines_of(name: str, text: str) -> list[Line]:
    """The lines that are not empty, without colour codes, invisible characters and runs of spaces.

    Raises AnalysisError for too many lines, or for one that is too long.
    """
    text = text.replace("\r\r\n", "\n").replace("\r\n", "\n").replace("\r", "\n")
    if text.count("\n") > MOST_LINES:
        raise unreadable(name, f"it has more than {MOST_LINES:,} lines, which is the limit", SHORTEN)
    found = []
    for number, line in enumerate(text.split("\n"), 1):
        if len(line) > LONGEST_LINE:
            raise unreadable(name, f"line {number} is longer than the limit of {LONGEST_LINE:,} characters", SHORTEN)
        line = _CONTROL.sub("", _unwrapped(line))
        is_odd = not line.isascii() and bool(_ODD_SPACE.search(line))
        if is_odd:
            line = _ODD_SPACE.sub(" ", _DIGIT_GROUP.sub("", line))
        if line := (_SPACES.sub(" ", line) if "  " in line else line).strip():
            found.append(Line(number, line, is_odd))
    return found


def _unwrapped(line: str) -> str:
    """The message in a line of a container's JSON log, after its time."""
    if line.startswith('{"log":'):
        with suppress(ValueError, RecursionError):
            entry = json.loads(line)
            return f"{entry.get('time', '')} {entry['log']}"
    return line


def may_match(text: str, words: Sequence[str]) -> bool:
    """False for a long line without any of these lowercase words. It spares most log lines the slower expressions."""
    return len(text) < _SHORT or any(map(text.lower().__contains__, words))


def decimal(text: str) -> float:
    """The value of a number that matches DECIMAL."""
    return float(re.sub(r"[,\u066b]", ".", text))


def moments(text: str) -> list[tuple[str, float]]:
    """The time stamps in a line, each as the name of its clock and in seconds."""
    found = []
    for *date, hour, minute, second, fraction, zone in MOMENT.findall(text):
        with suppress(ValueError, OverflowError):
            year, month, day = map(int, date) if date[0] else (1970, 1, 1)
            offset = datetime.strptime(zone, "%z").tzinfo if zone else UTC
            moment = datetime(year, month, day, int(hour), int(minute), int(second), tzinfo=offset)
            clock = "time of day" if not date[0] else "UTC" if zone else "local time"
            found.append((clock, moment.timestamp() + float(f"0.{fraction or 0}")))
    return found


def results(name: str, readings: Sequence[Reading]) -> list[Summary]:
    """The runs of a file, named. The last one warns of all that was left out. Raises AnalysisError without any."""
    require_few(name, sum(len(reading.runs) for reading in readings))
    runs = []
    for reading in readings:
        label = f"{name}, {reading.label}" if reading.label else name
        for n, run in enumerate(reading.runs, 1):
            runs.append(replace(run, name=f"{label}, run {n}" if reading.runs[1:] else label))
    problems = [problem for reading in readings for problem in reading.problems]
    if problems[_MOST_PROBLEMS:]:
        problems[_MOST_PROBLEMS:] = [f"The file has {len(problems) - _MOST_PROBLEMS:,} more such problem(s)."]
    damaged = sorted({line for reading in readings for line in reading.damaged})
    shown = [f"line {line.number} is incomplete or damaged: {printable(line.text)}" for line in damaged[:_SHOWN]]
    if damaged[_SHOWN:]:
        shown.append(f"line {listed([str(line.number) for line in damaged[_SHOWN:]], 100)} cannot be read either")
    if not runs:
        do = next((each for each in readings if each.problems or each.damaged), readings[0]).do
        raise unreadable(name, " ".join([*problems, "; ".join(shown)]).strip() or "it has no total", do)
    runs[-1].warnings += [*problems, *(f"A result may be missing, because {text}" for text in shown)]
    return runs
