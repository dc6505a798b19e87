"""Latency against throughput for each variant, with one column for each distance."""

from typing import Any

from matplotlib import pyplot as plt
from matplotlib.ticker import EngFormatter

from spark_analysis.report.charts import GOOD, SECOND, SERIES, STYLE, log_ms, svg

_VARIANTS = (
    ("rackspan", "Rackspan", GOOD, "o-"),
    ("rackspan-tuned", "Rackspan, tuned for throughput", GOOD, "v:"),
    ("stock", "stock Kafka", SECOND, "s-"),
    ("tuned", "stock Kafka, tuned for latency", SERIES[4], "D--"),
    ("tuned-peak", "stock Kafka, tuned for throughput", SERIES[3], "^:"),
)
_QUANTILES = ("p50", "p99")


def pictures(data: dict[str, Any], name: str) -> dict[str, str]:
    """The picture by its name, if the run got that far."""
    distances = sorted({point["rtt_ms"] for point in data["curve"]})
    if not distances:
        return {}
    with plt.rc_context({**STYLE, "svg.hashsalt": name + "curve"}):
        size = (4 + 1.8 * len(distances), 5.6)
        figure, axes = plt.subplots(2, len(distances), figsize=size, sharex="col", squeeze=False, layout="constrained")
        lines: dict[str, Any] = {}
        for row, quantile in zip(axes, _QUANTILES, strict=True):
            for axis, rtt_ms in zip(row, distances, strict=True):
                lines |= _draw(axis, [point for point in data["curve"] if point["rtt_ms"] == rtt_ms], quantile)
                axis.set_title(f"{quantile}, racks {rtt_ms} ms apart")
        for axis in axes[-1]:
            axis.set_xlim(left=0)
            axis.set_xlabel("acknowledged records per second")
        figure.legend(lines.values(), lines.keys(), loc="outside lower center", ncols=2)
        return {"curve": svg(figure, f"Latency against throughput of {name}")}


def _draw(axis: Any, points: list[dict[str, Any]], quantile: str) -> dict[str, Any]:
    """Returns the lines by their labels."""
    lines = {}
    for role, label, colour, style in _VARIANTS:
        if own := [point for point in points if point["role"] == role]:
            latencies = [point[f"latency_{quantile}_ms"] for point in own]
            (lines[label],) = axis.plot([p["acked_per_s"] for p in own], latencies, style, color=colour, markersize=4)
    log_ms(axis)
    axis.xaxis.set_major_formatter(EngFormatter(sep=""))
    return lines
