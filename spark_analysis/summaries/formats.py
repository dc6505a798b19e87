"""Reads the text of one file, which may hold the output of several tools and of several processes."""

import re
from collections.abc import Callable, Sequence

from spark_analysis.summaries import (
    consumer_perf_test,
    e2e_latency,
    failed_sends,
    openmessaging,
    perf_test,
    rdkafka_performance,
    recorded,
)
from spark_analysis.summaries.lines import MOMENT, Line, Reading, lines_of, results
from spark_analysis.summaries.summary import (
    CONSUMER_PERF_TEST,
    E2E_LATENCY,
    OPENMESSAGING,
    PERF_TEST,
    Summary,
    listed,
    printable,
    unreadable,
)

DO = (
    f"pass run folders, the output of {PERF_TEST}, {CONSUMER_PERF_TEST}, {E2E_LATENCY} or rdkafka_performance, or a "
    f"result file of the {OPENMESSAGING}"
)
_READERS: dict[str, tuple[Callable[[str], bool], Callable[[str, Sequence[Line]], Reading]]] = {
    "producer": (perf_test.resembles, perf_test.parse),
    "consumer": (consumer_perf_test.resembles, consumer_perf_test.parse),
    "end to end": (e2e_latency.resembles, e2e_latency.parse),
    "librdkafka": (rdkafka_performance.resembles, rdkafka_performance.parse),
}
_MOST_MARKED = 100_000
_TIME = rf"(?:\[?(?:[A-Z][a-z]{{2}} \d\d? )?(?:{MOMENT.pattern})\]? )?"
# The prefixes of kubectl logs, Docker Compose, pdsh, grep, GNU parallel and syslog. Each has a letter or is an address.
_NAME = r"(?:(?=[\d_./@=-]{0,200}[^\W\d_])[\w./@=-]{1,200}|\d{1,3}(?:\.\d{1,3}){3})"
_NO_NAME = r"(?!Percentiles:|(?:start\.)?time\t|\d{4}-\d\d-\d\dT|INFO\b|WARN\b|ERROR\b)"
_SOURCE = re.compile(
    rf"{_TIME}(?:\[{_NO_NAME}(?P<bracketed>{_NAME})\] ?|(?P<process>\S{{1,100}} [\w.-]{{1,100}}\[\d+\]): "
    rf"|{_NO_NAME}(?P<plain>{_NAME})(?: ?\| ?|: ?|\t))"
)


def is_result(name: str, text: str) -> bool:
    """True also for a damaged result. Raises AnalysisError for a text beyond the limits."""
    is_json = openmessaging.recognises(text) and re.search(r'"(publishRate|aggregatedPublishLatency\w+)"', text)
    return bool(is_json) or any(_resembles(line.text) for line in lines_of(name, text))


def read(name: str, text: str) -> list[Summary]:
    """The runs in the text. Raises AnalysisError if it has none."""
    # Log lines in JSON may precede the output of the other tools.
    is_json = openmessaging.recognises(text)
    lines = [] if is_json and "aggregatedPublishLatency" in text else lines_of(name, text)
    if marked := _mark(name, lines):
        streams, others = _streams(lines, marked)
        readings = [reading for source, own in streams.items() for reading in _readings(name, source, own)]
        runs = results(name, readings or [Reading(DO, damaged=marked)])
        if odd := [str(line.number) for line in marked if line.had_odd_spaces]:
            runs[-1].warnings.append(f"The invalid bytes or no-break spaces in line {listed(odd)} were ignored.")
        if errors := failed_sends.in_text("\n".join(line.text for line in others)):
            runs[-1].warnings.append(
                f"The file contains errors ({failed_sends.named(errors)}) that may belong to any of its runs. "
                f"{failed_sends.EFFECT}"
            )
        return runs
    if is_json:
        return [openmessaging.read(name, text)]
    first = text.strip().partition("\n")[0]
    raise unreadable(name, f"no results in it; it begins with: {printable(first, 100)}" if first else "it is empty", DO)


def _resembles(text: str) -> bool:
    return any(resembles(text) for resembles, _ in _READERS.values())


def _mark(name: str, lines: list[Line]) -> list[Line]:
    """Marks the lines that resemble results, and returns them. Raises AnalysisError for too many."""
    marked = []
    for at, line in enumerate(lines):
        if _resembles(line.text):
            lines[at] = line._replace(is_marked=True)
            marked.append(lines[at])
        if len(marked) > _MOST_MARKED:
            observed = f"it has more than {_MOST_MARKED:,} lines of progress and results, which is the limit"
            raise unreadable(name, observed, "remove the progress lines from it, or split it")
    return marked


def _source(text: str) -> tuple[str, str]:
    """The name of the process or file before a line, and the line without it."""
    found = _SOURCE.match(text)
    if not found:
        return "", text
    group = next(group for group in ("bracketed", "process", "plain") if found[group])
    stamp = MOMENT.search(text, 0, found.start(group))
    return found[group], (f"{stamp[0]} " if stamp else "") + text[found.end() :].lstrip()


def _streams(lines: Sequence[Line], marked: Sequence[Line]) -> tuple[dict[str, list[Line]], list[Line]]:
    """The lines of each source that has results, without its prefix, and the lines that belong to none of them.

    A single source needs no name.
    """
    streams: dict[str, list[Line]] = {_source(line.text)[0]: [] for line in marked}
    if list(streams) == [""]:
        return {"": list(lines)}, []
    others: list[Line] = []
    unprefixed = streams.get("", next(iter(streams.values())) if len(streams) == 1 else others)
    for line in lines:
        source, rest = _source(line.text)
        if source in streams:
            streams[source].append(line._replace(text=rest))
        else:
            (others if source and recorded.has_command(rest) else unprefixed).append(line)
    return streams if len(streams) > 1 else {"": next(iter(streams.values()))}, others


def _readings(name: str, source: str, lines: Sequence[Line]) -> list[Reading]:
    """What each tool wrote in the lines of one source."""
    found = {
        label: parse(name, lines)
        for label, (resembles, parse) in _READERS.items()
        if any(resembles(line.text) for line in lines if line.is_marked)
    }
    for n, (label, reading) in enumerate(found.items()):
        reading.label = ", ".join(filter(None, (printable(source), label if n else "")))
    recorded.add(list(found.values()), lines)
    return list(found.values())
