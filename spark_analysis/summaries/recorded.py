"""Finds what a file proves besides its results: the client's settings, its id, and the time of the run.

Settings come only from the command line of the result's tool, and from the configuration that its client logs. Where
several processes have started before a result, it gets only the settings that all of them have.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from spark_analysis.summaries.lines import MOMENT, Line, Reading, moments
from spark_analysis.summaries.summary import (
    CONSUMER_PERF_TEST,
    E2E_LATENCY,
    PERF_TEST,
    RDKAFKA_CONSUMER,
    RDKAFKA_PRODUCER,
    Period,
    Summary,
    printable,
)

# Only these are copied to the report, because a command line can hold passwords.
_PROPERTIES = (
    "acks",
    "batch.num.messages",
    "batch.size",
    "buffer.memory",
    "compression.type",
    "enable.idempotence",
    "fetch.max.bytes",
    "fetch.max.wait.ms",
    "fetch.min.bytes",
    "isolation.level",
    "linger.ms",
    "max.in.flight.requests.per.connection",
    "max.partition.fetch.bytes",
    "max.poll.records",
    "max.request.size",
    "queue.buffering.max.ms",
    "receive.buffer.bytes",
    "security.protocol",
    "send.buffer.bytes",
)
_OPTIONS = ("--throughput", "--record-size", "--producer-acks", "--fetch-size", "--transaction-duration-ms")
_CLIENT_ID, _RECORDS = "client.id", "--num-records"
_VALUE = r"(-?\w[\w.@-]{0,200})(?=$|[\s'\",\\])"
_KEYS = "|".join(map(re.escape, (*_PROPERTIES, _CLIENT_ID)))
_PROPERTY = re.compile(rf"(?<![\w.-])({_KEYS})={_VALUE}")
_OPTION = re.compile(rf"({'|'.join((*_OPTIONS, _RECORDS))})[ =]{_VALUE}")
_PROGRAMS = {
    "kafka-producer-perf-test": PERF_TEST,
    "ProducerPerformance": PERF_TEST,
    "kafka-consumer-perf-test": CONSUMER_PERF_TEST,
    "ConsumerPerformance": CONSUMER_PERF_TEST,
    "kafka-e2e-latency": E2E_LATENCY,
    "EndToEndLatency": E2E_LATENCY,
    "rdkafka_performance": RDKAFKA_CONSUMER,
}
_COMMAND = re.compile(rf"({'|'.join(_PROGRAMS)})(?:\.sh|\.bat)?['\"]? (?=['\"]?[-\\])((?:(?! #)[^|;&>])*)")
_STAMP = rf"(?:\[?(?:[A-Z][a-z]{{2}} \d\d? )?(?:{MOMENT.pattern})\]?\s+)?"
_COMMENT = re.compile(rf"{_STAMP}#")
_LOG_START = re.compile(r"\b(\w{1,60})Config values:")
_LOGGED = re.compile(rf"{_STAMP}(?P<key>[a-z][\w.-]{{1,200}}) =(?: (?P<value>.*))?")
# The clients whose logged configurations are those of each tool.
_CLIENTS = {PERF_TEST: ("Producer",), CONSUMER_PERF_TEST: ("Consumer",), E2E_LATENCY: ("Producer", "Consumer")}
_APP_INFO = re.compile(r"app-info:(start-time-ms|version):\{client-id=([^,}]{0,200})\} ?: (\S{1,60})")


@dataclass
class _Started:
    """The processes of one kind that have no result yet, and the settings that they share."""

    count: int = 0
    settings: dict[str, str] = field(default_factory=dict)

    def add(self, settings: dict[str, str]) -> None:
        self.settings = dict(settings.items() & self.settings.items()) if self.count else settings
        self.count += 1

    def take(self) -> dict[str, str]:
        settings, self.count = self.settings if self.count else {}, max(0, self.count - 1)
        return dict(sorted(settings.items()))


def has_command(text: str) -> bool:
    """True if a line starts one of the tools."""
    return bool(_COMMAND.search(text))


def add(readings: Sequence[Reading], lines: Sequence[Line]) -> None:
    """Completes the runs in the lines of one source. Settings precede a result, and metrics follow it."""
    at = {run.line: (run, reading.is_mixed) for reading in readings for run in reading.runs}
    starts: dict[int, list[tuple[str, dict[str, str]]]] = defaultdict(list)
    for number, kind, settings in (*_commands(lines), *_logs(lines)):
        starts[number].append((kind, settings))
    started: dict[str, _Started] = defaultdict(_Started)
    metrics: dict[int, list[tuple[str, ...]]] = defaultdict(list)  # by the line of the result that they follow
    last = 0
    for line in lines:
        for kind, settings in starts.get(line.number, ()):
            started[kind].add(settings)
        if line.number in at:
            run, is_mixed = at[line.number]
            settings = _take(run.tool, started)
            last = 0 if is_mixed else line.number
            if not is_mixed:
                _complete(run, settings, line)
        elif last and "app-info:" in line.text and (metric := _APP_INFO.search(line.text)):
            metrics[last].append(metric.groups())
    for number, own in metrics.items():
        if len({each[0] for each in own}) == len(own):  # otherwise they are those of several processes
            for each in own:
                _add_metric(at[number][0], *each)


def _commands(lines: Sequence[Line]) -> Iterator[tuple[int, str, dict[str, str]]]:
    """The last line, the tool and the settings of each command. A backslash continues it in the next line."""
    parts: list[str] = []
    for line in lines:
        if not parts and not (has_command(line.text) and not _COMMENT.match(line.text)):
            continue
        parts.append(line.text.removeprefix("> "))  # the prompt of a continued line
        if not line.text.endswith("\\") or line.is_marked:
            for program, arguments in _COMMAND.findall(" ".join(parts)):
                is_producer = program == "rdkafka_performance" and "-P" in arguments.split()
                settings = dict([*_PROPERTY.findall(arguments), *_OPTION.findall(arguments)])
                yield line.number, RDKAFKA_PRODUCER if is_producer else _PROGRAMS[program], _normal(settings)
            parts = []


def _logs(lines: Sequence[Line]) -> Iterator[tuple[int, str, dict[str, str]]]:
    """The first line, the client and the settings of each logged configuration."""
    for at, line in enumerate(lines):
        if "Config values:" in line.text and (start := _LOG_START.search(line.text)):
            settings, end = {}, at + 1
            while end < len(lines) and "Config values:" not in lines[end].text:
                if not (found := _LOGGED.fullmatch(lines[end].text)):
                    break
                if found["key"] in (*_PROPERTIES, _CLIENT_ID) and re.fullmatch(_VALUE, found["value"] or ""):
                    settings[found["key"]] = found["value"]
                end += 1
            yield line.number, start[1], _normal(settings)


def _normal(settings: dict[str, str]) -> dict[str, str]:
    return {key: "all" if (key, value) == ("acks", "-1") else printable(value) for key, value in settings.items()}


def _take(tool: str, started: dict[str, _Started]) -> dict[str, str]:
    """What a client logs replaces the command line. A setting in which the tool's two clients differ is left out."""
    logs = [started[client].take() for client in _CLIENTS.get(tool, ())]
    merged = started[tool].take() | {key: value for log in logs for key, value in log.items()}
    return {key: value for key, value in merged.items() if all(log.get(key, value) == value for log in logs)}


def _complete(run: Summary, settings: dict[str, str], line: Line) -> None:
    run.client_id = settings.pop(_CLIENT_ID, None)
    if (requested := settings.pop(_RECORDS, "")).isdecimal() and run.tool == PERF_TEST:
        run.requested_records = int(requested)
    run.settings = settings | run.settings
    if run.seconds and not run.period and (stamps := moments(line.text)):
        run.period = Period(stamps[0][0], stamps[0][1] - run.seconds, stamps[0][1])


def _add_metric(run: Summary, metric: str, client_id: str, value: str) -> None:
    run.client_id = printable(client_id)
    if metric == "version":
        run.settings["client version"] = printable(value)
    elif run.seconds and not run.period and value.isdecimal():
        run.period = Period("UTC", int(value) / 1000, int(value) / 1000 + run.seconds)
