"""The options that say which results belong together, and the results that their patterns select."""

import glob
import os
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from spark_analysis.errors import USAGE, AnalysisError
from spark_analysis.summaries.summary import Summary, listed, printable

EACH = "{}"
_TOKEN = re.compile(r"\{\}|\*\*/|\*+|\?|\[!?[\w-]+\]|.", re.DOTALL)
_WILDCARDS = {EACH: "([^/]+?)", "**/": "(?:.*/)?", "?": "[^/]"}


@dataclass(frozen=True)
class Choices:
    """The patterns of --repeats, --parallel and --baseline, and the folder in which the user typed them."""

    repeats: Sequence[str] = ()
    parallel: Sequence[str] = ()
    baselines: Sequence[str] = ()
    separate: bool = False
    folder: Path = field(default_factory=Path.cwd)

    @property
    def patterns(self) -> list[str]:
        """All patterns."""
        return [*self.repeats, *self.parallel, *self.baselines]

    @property
    def has_grouping(self) -> bool:
        """True if an option says how the results are grouped."""
        return bool(self.repeats or self.parallel or self.separate)


def full_name(run: Summary) -> str:
    """The path of a run's file, and what distinguishes the run from others in that file."""
    label = run.name.partition(f"{printable(Path(run.file).name, 1000)}, ")[2]
    return f"{run.file}, {label}" if label and run.file else run.file or run.name


def common_folder(runs: Sequence[Summary]) -> str:
    """The folder that has all files, with a final slash."""
    return os.path.commonpath([*{Path(run.file).parent for run in runs}] or [Path("/")]).rstrip("/") + "/"


def on_disk(pattern: str, folder: Path) -> list[Path]:
    """The files and folders that a shell would put in the place of the pattern."""
    if pattern and os.path.lexists(folder / pattern):
        return [folder / pattern]
    names = glob.glob(pattern.replace(EACH, "*"), root_dir=folder, recursive=True)  # noqa: PTH207 (may be absolute)
    return [folder / name for name in sorted(names)]


def matching(pattern: str, runs: Sequence[Summary], folder: Path) -> dict[str, list[Summary]]:
    """The runs that a pattern selects, by the pattern with each value of its `{}`.

    A pattern is first taken as a path from the folder. If that selects nothing, it is matched with the end of each
    path, with or without its extension. A folder stands for all results below it.
    """
    common, short = common_folder(runs), os.path.normpath(pattern)

    def below(run: Summary) -> list[str]:
        folders = [str(each) for each in Path(run.file).parents if f"{each}/".startswith(common)]
        return [full_name(run), run.file, os.path.splitext(run.file)[0], *folders[:-1]]  # noqa: PTH122

    def every(run: Summary) -> list[str]:
        return [full_name(run), run.file, *map(str, Path(run.file).parents)]

    up = re.match(r"(?:\.\.(?:/|$))*", short)
    rest = short[up.end() :] if up else short
    start = "" if short.startswith("/") else re.escape(os.path.normpath(folder / short.removesuffix(rest)).rstrip("/"))
    anchored = start if rest in ("", ".") else f"{start}{'/' if not short.startswith('/') else ''}{_expression(rest)}"
    anywhere = f"(?:.*/)?{_expression(short)}"
    attempts: list[tuple[str, Callable[[Summary], list[str]]]] = [
        (anchored, every),
        (anywhere, below),
        (anywhere, every),
    ]
    for expression, names in attempts if pattern else ():
        found: dict[str, list[Summary]] = {}
        for run in runs:
            if match := next(filter(None, (re.fullmatch(expression, name) for name in names(run))), None):
                found.setdefault(_filled(short, match, common), []).append(run)
        if found:
            return found
    return {}


def required(option: str, pattern: str, runs: Sequence[Summary], folder: Path) -> dict[str, list[Summary]]:
    """Like `matching`, but raises AnalysisError (exit code 2) if the pattern selects nothing."""
    if found := matching(pattern, runs, folder):
        return found
    raise misuse(
        f"{option} '{printable(pattern)}' matches no result",
        f"the results are {listed([run.name for run in runs]) or 'none'}",
        "pass a file, a folder, or a pattern such as 'after-*.txt'",
    )


def misuse(what: str, observed: str, do: str) -> AnalysisError:
    """The error for options that do not fit the results."""
    return AnalysisError(what, observed=observed, do=do, code=USAGE)


def _expression(pattern: str) -> str:
    """A regular expression for the pattern, and for a name that happens to have its special characters."""

    def translated(token: str) -> str:
        if len(token) > 2 and token.startswith("["):
            members = re.sub(r"(\w)-(\w)|-", lambda m: m[0] if m[1] and m[1] <= m[2] else re.escape(m[0]), token[1:])
            return f"[{members.replace('!', '^')}"
        return _WILDCARDS.get(token, "[^/]*" if token.startswith("*") else re.escape(token))

    return f"(?:{re.escape(pattern)}|{''.join(map(translated, _TOKEN.findall(pattern)))})"


def _filled(pattern: str, match: re.Match[str], common: str) -> str:
    values = iter(match.groups())
    name = re.sub(re.escape(EACH), lambda _: next(values, None) or EACH, pattern)
    if name.startswith("/") or name in (".", ".."):
        name = name.removeprefix(common) if name.startswith(common) else Path(match[0]).name
    return printable(name, 1000)
