"""Latency against throughput, for both brokers."""

from __future__ import annotations

from typing import Any

from matplotlib import pyplot as plt

from spark_analysis.report.charts import GOOD, SECOND, STYLE, log_ms, svg

_SIDES = (("rackspan", "Rackspan", GOOD, "o"), ("stock", "stock Kafka", SECOND, "s"))


def pictures(data: dict[str, Any], name: str) -> dict[str, str]:
    """The picture by its name, if the run got that far."""
    if not data["curve"]:
        return {}
    with plt.rc_context({**STYLE, "svg.hashsalt": name + "curve"}):
        figure, axis = plt.subplots(figsize=(7, 3.4))
        for role, label, colour, marker in _SIDES:
            points = [point for point in data["curve"] if point["role"] == role]
            rates = [point["acked_per_s"] for point in points]
            for quantile, line in (("p50", "-"), ("p99", ":")):
                latencies = [point[f"latency_{quantile}_ms"] for point in points]
                axis.plot(rates, latencies, marker + line, color=colour, label=f"{label}, {quantile}")
        log_ms(axis)
        axis.set_ylabel("latency, ms (log scale)")
        axis.set_xlim(left=0)
        axis.set_xlabel("acknowledged records per second")
        axis.xaxis.set_major_formatter("{x:,.0f}")
        axis.legend(loc="upper left", bbox_to_anchor=(0, -0.18), ncols=2)
        return {"curve": svg(figure, f"Latency against throughput of {name}")}
