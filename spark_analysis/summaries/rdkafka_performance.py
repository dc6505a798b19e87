"""Reads the output of librdkafka's rdkafka_performance, as sentences or, with -u, as a table.

Each line counts from the start of its run, and the final line looks like the others. The last line of a run is
therefore its result. The tool's MB has 1,000,000 bytes, so the byte rate is computed from its counters.
"""

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from spark_analysis.summaries.lines import DECIMAL, Line, Reading, decimal, may_match
from spark_analysis.summaries.summary import RDKAFKA_CONSUMER, RDKAFKA_PRODUCER, RECORD_SIZE, Summary, listed, number

_N = r"\d{1,20}"
_START = re.compile(rf"% Sending (?:({_N}) )?messages of size ({_N}) bytes")
# The groups have the names of the table's columns.
_PRODUCED = re.compile(
    rf"% (?P<msgs>{_N}) messages produced \((?P<bytes>{_N}) bytes\), (?P<dr>{_N}) delivered \(offset -?{_N}, "
    rf"(?P<dr_err>{_N}) failed\) in (?P<elapsed>{_N})ms: (?P<rate>{_N}) msgs/s and {DECIMAL} MB/s, "
    rf"(?P<tx_err>{_N}) produce failures, (?P<outq>{_N}) in queue, (?P<compression>\w{{1,20}}) compression"
)
_CONSUMED = re.compile(
    rf"% (?P<msgs>{_N}) messages \((?P<bytes>{_N}) bytes\) consumed in (?P<elapsed>{_N})ms: (?P<rate>{_N}) msgs/s "
    rf"\({DECIMAL} MB/s\)(?:, latency curr/avg/lo/hi {DECIMAL}/(?P<lat_avg>{DECIMAL})/(?P<lat_lo>{DECIMAL})/"
    rf"(?P<lat_hi>{DECIMAL})ms|(?!,))"
)
_HEADER = re.compile(r"\| ?elapsed ?\| ?msgs ?\|")
_TABLE_ROW = re.compile(r"(?:\| ?[\d.,]{1,30} ?){3}")
_TABLE_ROW_START = re.compile(r"\| ?\d")
_RESEMBLES = re.compile(
    r"% \d[\d.,' ]{0,30} messages (?:produced|\()|^% \d[\d.,]*(?: m[a-z]*(?: p[a-z]*)?)?$|\d bytes\) consumed"
    r"|\d msgs/s (?:and \d|\(\d)|\d produce failures",
    re.IGNORECASE,
)
_CONSUMER_END = "% Average application fetch latency"
_COUNTERS = ("elapsed", "msgs", "bytes", "rate")
_DO = "let rdkafka_performance finish, and save the output of each process unchanged in its own file"
_IDLE = 0.1  # share of a run


@dataclass(frozen=True)
class _Row:
    line: int
    values: dict[str, float]
    compression: str | None = None

    @property
    def is_producer(self) -> bool:
        return "dr" in self.values

    @property
    def records(self) -> int:
        """The records that were delivered or read."""
        return int(self.values["dr" if self.is_producer else "msgs"])

    @property
    def ended(self) -> int:
        """The records that were delivered, have failed, or were read."""
        return self.records + int(self.values.get("dr_err", 0))

    def follows(self, row: _Row) -> bool:
        """True if both can be of one run. A final line can have slightly less time than the line before it."""
        return self.records >= row.records and self.values["elapsed"] >= row.values["elapsed"] - 1000


@dataclass
class _Block:
    """The lines that start producers, and the rows that follow them."""

    starts: list[tuple[int, int | None, int]] = field(default_factory=list)  # the line, -c and -s
    rows: list[_Row] = field(default_factory=list)
    has_end: bool = False

    @property
    def is_regular(self) -> bool:
        return all(later.follows(row) for row, later in pairwise(self.rows))


def resembles(text: str) -> bool:
    """True if a line looks like the start of a run, the header of a table, or a result."""
    return _resembles_result(text) or bool(_START.search(text) or _HEADER.search(text))


def _resembles_result(text: str) -> bool:
    return may_match(text, (" messages ", " consumed", "msgs/s", "produce failures")) and bool(_RESEMBLES.search(text))


def parse(name: str, lines: Sequence[Line]) -> Reading:
    """The runs of producers, and then those of consumers."""
    found, producers, consumers = Reading(_DO), [_Block()], [_Block()]
    columns: list[str] = []
    for line in lines:
        if start := _START.search(line.text):
            producers += [_Block()] if producers[-1].rows else []
            producers[-1].starts.append((line.number, int(start[1]) if start[1] else None, int(start[2])))
        elif header := _HEADER.search(line.text):
            columns = [re.sub(r"(dr_)?m/s", "rate", cell) for cell in _cells(line.text[header.start() :])]
        elif _CONSUMER_END in line.text:
            consumers[-1].has_end = True
        elif "% INTERVAL:" not in line.text:  # with -M, a difference of two lines that are read
            rows, is_damaged = _rows(line, columns)
            found.damaged += [line] * is_damaged
            for row in rows:
                _append(producers if row.is_producer else consumers, row)
    _add_producers(found, name, producers)
    _add_consumers(found, name, consumers)
    return found


def _cells(text: str) -> list[str]:
    return [cell.strip() for cell in text.strip("| ").split("|")]


def _rows(line: Line, columns: Sequence[str]) -> tuple[list[_Row], bool]:
    """The results in a line, and whether a part of it looks like a result and is none."""
    if table := _TABLE_ROW.search(line.text) or (_TABLE_ROW_START.match(line.text) if columns else None):
        cells = _cells(line.text[table.start() :])
        if len(cells) != len(columns) or not all(re.fullmatch(DECIMAL, cell) for cell in cells):
            return [], True
        values = dict(zip(columns, map(decimal, cells), strict=True))
        return ([_Row(line.number, values)], False) if values.keys() >= {*_COUNTERS} else ([], True)
    if not _resembles_result(line.text):
        return [], False
    rows = []
    for result in (*_PRODUCED.finditer(line.text), *_CONSUMED.finditer(line.text)):
        texts = result.groupdict()
        compression = texts.pop("compression", None)
        rows.append(_Row(line.number, {key: decimal(text) for key, text in texts.items() if text}, compression))
    return rows, bool(_RESEMBLES.search(_CONSUMED.sub("", _PRODUCED.sub("", line.text))))


def _append(blocks: list[_Block], row: _Row) -> None:
    """Without the line that starts a producer, only the counters show that a run has ended."""
    block = blocks[-1]
    if block.rows and not block.starts:
        last = block.rows[-1]
        is_another_total = row.is_producer and 0 < last.ended == last.values["msgs"] == row.values["msgs"]
        if block.has_end or is_another_total or not row.follows(last):
            blocks.append(_Block())
    blocks[-1].rows.append(row)


def _add_producers(found: Reading, name: str, blocks: Sequence[_Block]) -> None:
    starts = [start for block in blocks for start in block.starts]
    counts = {count for _, count, _ in starts}
    totals = [row for block in blocks for row in block.rows if row.ended in counts]
    is_parallel = any(
        not block.is_regular or (block.starts[1:] and sum(row.ended in counts for row in block.rows) > 1)
        for block in blocks
    )
    if is_parallel:
        found.is_mixed = True
        found.runs += [_producer(name, _Block(rows=[row])) for row in totals[-len(starts) :]]
        found.problems.append(
            f"The lines of several producers that ran in parallel are mixed, after line {starts[0][0]}. Only the "
            f"{len(found.runs)} line(s) that reach the count of -c are used, for {len(starts)} start(s)."
        )
        return
    found.runs += [_producer(name, block) for block in blocks if block.rows]
    if empty := [str(start[0]) for block in blocks for start in (block.starts[:-1] if block.rows else block.starts)]:
        found.problems.append(f"{len(empty)} run(s) have no figures and are left out. See line {listed(empty)}.")


def _add_consumers(found: Reading, name: str, blocks: Sequence[_Block]) -> None:
    """Counters that go back within the progress of a run, and not to its first seconds, are another consumer's."""
    blocks = [block for block in blocks if block.rows]
    if sum(block.has_end for block in blocks) > 1 and any(
        not block.has_end and later.rows[0].values["elapsed"] >= block.rows[-1].values["elapsed"] - 1000
        for block, later in pairwise(blocks)
    ):
        found.is_mixed = True
        found.problems.append(
            f"The lines of several consumers that ran in parallel are mixed, after line {blocks[0].rows[0].line}. Only "
            f'the lines directly before "{_CONSUMER_END}" are used.'
        )
        blocks = [_Block(rows=block.rows[-1:], has_end=True) for block in blocks if block.has_end]
    found.runs += [_consumer(name, block) for block in blocks]


def _summary(name: str, tool: str, block: _Block) -> Summary:
    row = block.rows[-1]
    values, seconds = row.values, row.values["elapsed"] / 1000
    size = values["bytes"] / values["msgs"] if values["msgs"] else 0
    if block.starts:
        size = block.starts[-1][2]  # an interrupted producer corrects its count of records, but not that of bytes
    run = Summary(name, tool, values["rate"], {}, row.records, values["rate"] * size / 2**20, line=row.line)
    run.seconds = seconds
    run.details = {"seconds": number(seconds)} | ({RECORD_SIZE: f"{size:.0f}"} if row.is_producer and size else {})
    if values.get("lat_hi") and values.keys() >= {"lat_avg", "lat_lo"}:
        latencies = run.latency_ms if row.is_producer else run.end_to_end_ms
        latencies |= {"average": values["lat_avg"], "maximum": values["lat_hi"]}
        run.details["lowest latency, ms"] = number(values["lat_lo"])
    elif any(earlier.values.get("lat_hi") for earlier in block.rows):
        run.warnings.append(f"Unlike the lines before it, line {row.line} has no latency, so it is probably cut.")
    if not math.isclose(values["rate"] * seconds, row.records, rel_tol=0.02, abs_tol=values["rate"] / 500 + seconds):
        run.warnings.append(f"The rate in line {row.line} does not match the records and the time in that line.")
    return run


def _producer(name: str, block: _Block) -> Summary:
    run, row = _summary(name, RDKAFKA_PRODUCER, block), block.rows[-1]
    if row.compression and row.compression != "no":  # it also prints "no" for a codec that -X sets
        run.settings["compression.type"] = row.compression
    if failed := row.values.get("dr_err"):
        run.warnings.append(f"{failed:,.0f} record(s) failed. The rate counts only delivered records.")
    if rejected := row.values.get("tx_err"):
        run.details["sends that the client rejected, usually for a full queue"] = f"{rejected:,.0f}"
    expected = max(int(row.values["msgs"]), (block.starts[-1][1] or 0) if block.starts else 0)
    if row.ended < expected:
        run.warnings.append(
            f"The run was interrupted or the file is cut: line {row.line} covers {row.ended:,} of {expected:,} records."
        )
    if block.rows[1:] and not block.starts:
        run.warnings.append(_taken_as_one(block, 'no line "% Sending" starts them'))
    return run


def _consumer(name: str, block: _Block) -> Summary:
    run, row = _summary(name, RDKAFKA_CONSUMER, block), block.rows[-1]
    if row.records and not block.has_end:
        reason = f'no line "{_CONSUMER_END}" ends them, so the run may be incomplete'
        run.warnings.append(
            _taken_as_one(block, reason)
            if block.rows[1:]
            else f'No line "{_CONSUMER_END}" follows line {row.line}, so the run may be incomplete.'
        )
    done = next(each for each in block.rows if each.records == row.records)
    if row.records and (idle := row.values["elapsed"] - done.values["elapsed"]) > _IDLE * row.values["elapsed"]:
        run.warnings.append(
            f"The consumer read nothing in its last {number(idle / 1000)} s. Until then, its rate was "
            f"{number(done.values['rate'])} records/s."
        )
    return run


def _taken_as_one(block: _Block, reason: str) -> str:
    first, last = block.rows[0].line, block.rows[-1].line
    return f"Lines {first} to {last} are taken for the progress of one run, and only the last is used; {reason}."
