"""The price of the flush: Rackspan's default beside its opt-out, and beside stock Kafka with and without flushes."""

from collections.abc import Sequence
from typing import Any

from spark_analysis.report.scorecard.raw import Sample
from spark_analysis.report.scorecard.variants import OURS, STOCK, Variant, variants

_P50, _RATE = "latency_p50_ms", "acked_per_s"
# By load: its title and its figure.
LOADS = {
    "flush-keyed": ("p50 at 1,000 keyed records/s", _P50),
    "flush-keyed-near": ("p50 at 1,000 keyed records/s", _P50),
    "flush-transaction": ("Exactly-once cycle", "cycle_ms"),
    "flush-peak": ("Peak", _RATE),
    "flush-bulk": ("Peak with batches of 256 KiB", _RATE),
    "flush-one": ("Peak of one partition", _RATE),
    "flush-many": ("Peak of 200 partitions", _RATE),
}
_COLUMNS = ("Rackspan", "Rackspan with flush.before.ack=false", "stock", "stock with flush.messages=1")
HEAD = ("price of the flush", *_COLUMNS, "against no flush", "speed / stock with flushes")


def rows(samples: Sequence[Sample]) -> list[dict[str, Any]]:
    """The medians of the rounds, in the order of the columns. A variant that was not measured has None."""
    found = []
    for load, (title, measured) in LOADS.items():
        ours, stock = variants(samples, load, OURS), variants(samples, load, STOCK)
        if not ours:
            continue
        columns = [*_by_setting(ours, "flush.before.ack"), *_by_setting(stock, "flush.messages")]
        title = f"{title}, {ours[0].samples[0]['rtt_ms']:g} ms apart"
        is_rate = measured == _RATE
        figures = [("records/s" if is_rate else "ms", title, measured)]
        figures += [("bytes", f"{title}: bytes written for each byte", "amplification")] if is_rate else []
        for unit, name, figure in figures:
            values = [each and each.median(figure) for each in columns]
            found += [{"title": name, "unit": unit, "values": values}] if any(values) else []
    return found


def _by_setting(found: Sequence[Variant], name: str) -> list[Variant | None]:
    """The variant without that setting, and the one with it."""
    return [next((each for each in found if (name in each.settings) == has), None) for has in (False, True)]


def texts(found: Sequence[dict[str, Any]]) -> list[list[str]]:
    """The cells below `HEAD`."""
    return [[row["title"], *(_value(value, row["unit"]) for value in row["values"]), *_compared(row)] for row in found]


def _value(value: float | None, unit: str) -> str:
    if value is None:
        return "-"
    return {"ms": f"{value:,.1f} ms", "records/s": f"{value:,.0f} records/s", "bytes": f"{value:.2f}"}[unit]


def _compared(row: dict[str, Any]) -> list[str]:
    ours, unflushed, _, theirs = row["values"]
    if not (ours and unflushed and theirs) or row["unit"] == "bytes":
        return ["-", "-"]
    if row["unit"] == "ms":
        return [f"{ours - unflushed:+.1f} ms", f"{theirs / ours:.1f}"]
    return [f"{ours / unflushed:.2f}", f"{ours / theirs:.1f}"]
