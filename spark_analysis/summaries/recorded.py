"""Finds what a file records besides its results: the client's settings, its id, and the time of the run."""

from __future__ import annotations

import re
from collections.abc import Sequence

from spark_analysis.summaries.lines import Line, moments
from spark_analysis.summaries.summary import Period, Summary, printable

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
_VALUE = r"(-?\w[\w.-]{0,40})"
_PROPERTY = re.compile(rf"(?<![\w.-])({'|'.join(map(re.escape, _PROPERTIES))}) ?= ?{_VALUE}")
_OPTION = re.compile(rf"({'|'.join(_OPTIONS)})[ =]{_VALUE}")
_CLIENT_ID = re.compile(r"(?<![\w.])client\.id ?= ?([\w.@-]{1,200})")
_APP_INFO = re.compile(r"app-info:(start-time-ms|version):\{client-id=([^,}]*)\} ?: (\S{1,60})")


def add(runs: Sequence[Summary], lines: Sequence[Line]) -> None:
    """Completes the runs of one process' output. Settings precede a result, and metrics follow it."""
    at = {run.line: run for run in runs}
    settings: dict[str, str] = {}
    client_id, last = None, None
    for line in lines:
        if run := at.get(line.number):
            run.settings, run.client_id = settings | run.settings, client_id
            if run.seconds and not run.period and (stamps := moments(line.text)):
                run.period = Period(stamps[0][0], stamps[0][1] - run.seconds, stamps[0][1])
            settings, client_id, last = {}, None, run
        elif last and (metric := _APP_INFO.search(line.text)):
            _add_metric(last, *metric.groups())
        elif any(map(line.text.__contains__, (*_PROPERTIES, *_OPTIONS, "client.id"))):
            for key, value in (*_PROPERTY.findall(line.text), *_OPTION.findall(line.text)):
                settings[key] = "all" if (key, value) == ("acks", "-1") else printable(value)
            if named := _CLIENT_ID.search(line.text):
                client_id = named[1]


def _add_metric(run: Summary, metric: str, client_id: str, value: str) -> None:
    run.client_id = printable(client_id)
    if metric == "version":
        run.settings["client version"] = printable(value)
    elif run.seconds and not run.period and value.isdecimal():
        run.period = Period("UTC", int(value) / 1000, int(value) / 1000 + run.seconds)
