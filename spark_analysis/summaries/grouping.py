"""Arranges runs into parallel groups, repeats and baselines, and describes the arrangement."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from spark_analysis.summaries import parallel, repeats, selection
from spark_analysis.summaries.parallel import Repeat
from spark_analysis.summaries.repeats import Setup
from spark_analysis.summaries.selection import Choices, misuse
from spark_analysis.summaries.summary import Summary, listed, printable


@dataclass(frozen=True)
class Grouping:
    """The set-ups in the order of their first runs, the baseline of each tool, and the reasons for both."""

    setups: list[Setup]
    baselines: dict[str, Setup]
    sentences: list[str]
    warnings: list[str]

    @property
    def pairs(self) -> list[tuple[Setup, Setup]]:
        """Each set-up that is no baseline, with its baseline."""
        pairs = [(setup, self.baselines[setup.typical.tool]) for setup in self.setups]
        return [(setup, baseline) for setup, baseline in pairs if setup is not baseline]


def arrange(runs: Sequence[Summary], choices: Choices) -> Grouping:
    """Every run is in exactly one set-up. Raises AnalysisError (exit code 2) for options that contradict each other."""
    warnings: list[str] = []
    setups = _repeats(runs, _parallel(runs, choices, warnings), choices, warnings)
    position = {id(run): n for n, run in enumerate(runs)}
    setups.sort(key=lambda setup: min(position[id(run)] for run in setup.runs))
    chosen = _baselines(runs, setups, choices)
    baselines = {setup.typical.tool: setup for setup in reversed(setups)} | chosen
    sentences = [sentence for setup in setups for sentence in _combined(setup)]
    for tool in dict.fromkeys(run.tool for run in runs):
        own = [setup for setup in setups if setup.typical.tool == tool]
        if own[1:]:
            if single := [setup.typical.name for setup in own if not setup.runs[1:]]:
                sentences.append(f"Not combined with any other result: {listed(single)}.")
            reason = "as --baseline says" if tool in chosen else "because it comes first"
            sentences.append(f"The baseline is {baselines[tool].typical.name}, {reason}.")
    if not choices.has_grouping and len(runs) > len(baselines):
        sentences.append("Each result is shown by itself. Combine results with --repeats or --parallel.")
    return Grouping(setups, baselines, sentences, warnings)


def _groups(
    option: str, patterns: Sequence[str], runs: Sequence[Summary], folder: Path, warnings: list[str]
) -> Iterator[tuple[str, list[Summary]]]:
    """The named groups of an option. Each has runs of one tool, and no run is in two."""
    taken: dict[int, str] = {}
    for pattern in dict.fromkeys(patterns):
        groups = selection.required(option, pattern, runs, folder)
        given = f"{option} '{printable(pattern)}'"
        if not any(group[1:] for group in groups.values()):
            names = listed([group[0].name for group in groups.values()])
            raise misuse(
                f"{given} leaves nothing to combine",
                f"it puts each of {names} in its own group" if len(groups) > 1 else f"it matches only {names}",
                f"pass a folder, or put the pattern in quotes so that the shell does not expand it: {option} 'a-*.txt'",
            )
        for name, group in groups.items():
            for run in group:
                if taken.setdefault(id(run), given) != given:
                    observed = f"it matches {taken[id(run)]} and {given}"
                    raise misuse(f"{run.name} is in two groups", observed, "let each result match one pattern")
            tools = list(dict.fromkeys(run.tool for run in group))
            if tools[1:]:
                warnings.append(f"{option} {name} has results of {listed(tools)}. Each tool's are combined separately.")
            for tool in tools:
                yield f"{name}, {tool}" if tools[1:] else name, [run for run in group if run.tool == tool]


def _parallel(runs: Sequence[Summary], choices: Choices, warnings: list[str]) -> dict[int, Repeat]:
    """The repeat of each run, by the run's identity."""
    found = {id(run): parallel.alone(run) for run in runs}
    for name, group in _groups("--parallel", choices.parallel, runs, choices.folder, warnings):
        if group[1:]:
            found |= dict.fromkeys(map(id, group), parallel.together(name, group))
    return found


def _repeats(
    runs: Sequence[Summary], measured: dict[int, Repeat], choices: Choices, warnings: list[str]
) -> list[Setup]:
    setups = []
    left = {id(repeat): repeat for repeat in measured.values()}
    for name, group in _groups("--repeats", choices.repeats, runs, choices.folder, warnings):
        own = list({id(measured[id(run)]): measured[id(run)] for run in group}.values())
        inside = set(map(id, group))
        for repeat in own:
            if outside := [run.name for run in repeat.runs if id(run) not in inside]:
                raise misuse(
                    f"--repeats {name} has only a part of {repeat.total.name}",
                    f"it lacks {listed(outside)}",
                    "let --repeats match all results that ran in parallel; to form several parallel groups, repeat "
                    "--parallel or put {} in its pattern",
                )
        if len(own) == 1 and group[1:]:
            warnings.append(
                f"--repeats {name} has a single repeat, because all its results are one parallel group. To form "
                "several, put {} in the pattern of --parallel."
            )
        usable = [repeat for repeat in own if repeat.total.has_figures]
        if usable and (empty := [repeat.total.name for repeat in own if not repeat.total.has_figures]):
            warnings.append(f"The median of {name} leaves out {listed(empty)}, which measured nothing.")
        setups += [repeats.setup_of(name, usable)] if usable else []
        for repeat in usable:
            del left[id(repeat)]
    return setups + [repeats.setup_of("", [repeat]) for repeat in left.values()]


def _baselines(runs: Sequence[Summary], setups: Sequence[Setup], choices: Choices) -> dict[str, Setup]:
    """The set-up of each tool that --baseline selects, by its name or by any of its results."""
    chosen: dict[str, Setup] = {}
    for pattern in choices.baselines:
        found = [setup for setup in setups if setup.typical.name == pattern]
        if not found:
            groups = selection.required("--baseline", pattern, runs, choices.folder)
            matched = {id(run) for group in groups.values() for run in group}
            found = [setup for setup in setups if matched.intersection(map(id, setup.runs))]
        for setup in found:
            if (other := chosen.setdefault(setup.typical.tool, setup)) is not setup:
                raise misuse(
                    f"--baseline selects several set-ups of {setup.typical.tool}",
                    f"it matches {other.typical.name} and {setup.typical.name}",
                    "name one of them, or combine them with --repeats or --parallel",
                )
    return chosen


def _combined(setup: Setup) -> Iterator[str]:
    has_rate = setup.typical.records_per_s is not None
    names = listed([repeat.total.name for repeat in setup.repeats])
    if setup.repeats[1:]:
        is_added = has_rate and len(setup.runs) > len(setup.repeats)
        added = " Within each, the clients' throughput is added (--parallel)." if is_added else ""
        yield f"{names} are repeats (--repeats), so their median is shown.{added}"
    elif setup.runs[1:]:
        added = ", so their throughput is added" if has_rate else ""
        yield f"{listed([run.name for run in setup.runs])} ran in parallel (--parallel){added}."
