"""The raw data of a scorecard: its samples, and the latencies that the clients counted during them."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from spark_analysis.statistics import counts, histograms
from spark_analysis.statistics.per_record import bytes_per_record

SCORECARD = "scorecard"
Sample = dict[str, Any]
_NOTES = ("sample", "producer", "search", "failure", "warm-up", "fallbacks")


@dataclass(frozen=True)
class ScorecardRaw:
    """The tables `latency` and `received` count records by block and by µs until the response, or until consumed."""

    manifest: dict[str, Any]
    events: list[dict[str, Any]]
    tables: Mapping[str, pa.Table]

    @property
    def id(self) -> str:
        return str(self.manifest["run_id"])

    @property
    def facts(self) -> dict[str, Any]:
        return {"page": SCORECARD, "manifest": self.manifest, "events": self.events}

    @property
    def sections(self) -> list[str] | None:
        """The planned sections; None for a run of release 4.3.1-3."""
        planned: list[str] | None = self.manifest["spec"].get("workload", {}).get("sections")
        return planned

    def notes(self, name: str) -> list[dict[str, Any]]:
        """The data of the notes of that name."""
        return [event["data"] for event in self.events if event["name"] == name]

    def samples(self) -> list[Sample]:
        """The samples with all figures that follow from them."""
        found = [completed(sample) for sample in self.notes("sample")]
        by_block = {sample.get("block"): sample for sample in found}
        latency = counts.with_unanswered(self.tables["latency"])
        received = counts.with_missing(self.tables["received"], latency, ["block"])
        for name, table in (("latency", latency), ("received", received)):
            for key, values, records in counts.groups(table, ["block"]):
                p50, p99 = counts.quantile(values, records, (500, 990))
                by_block[key["block"]] |= {f"{name}_p50_ms": p50 / 1000, f"{name}_p99_ms": p99 / 1000}
        return found


def raw_of(manifest: dict[str, Any], events: list[dict[str, Any]], counted: pa.Table) -> ScorecardRaw:
    """Keeps only the blocks of samples. Others belong to a search or a warm-up."""
    notes = [event for event in events if event["kind"] == "note" and event["name"] in _NOTES]
    blocks = pa.array([note["data"].get("block") for note in notes], pa.int32())
    kept = counted.filter(pc.field("block").isin(blocks))
    received = histograms.end_to_end(kept).drop_columns("part")
    return ScorecardRaw(manifest, notes, {"latency": histograms.latencies(kept), "received": received})


def completed(sample: Sample) -> Sample:
    """The sample with the figures that follow from its own counters."""
    if "brokers_cpu_s" not in sample:
        return dict(sample)
    share, rate = sample["brokers_cpu_s"] / sample["seconds"], sample.get("acked_per_s")
    cycle = {"cycle_ms": 1e3 * sample["cycle_s"]} if sample.get("cycle_s") else {}
    jit = {"jit_share": sample.get("jit_cpu_s", 0) / sample["brokers_cpu_s"]} if share else {}
    cpu = {"cpu_ms_per_s": 1e3 * share, "cpu_us": 1e6 * share / rate if rate else None}
    return sample | cycle | cpu | jit | _bytes(sample)


def _bytes(sample: Sample) -> dict[str, float]:
    """`overhead` assumes one replica in each rack, and `crossings` that one rack receives the records."""
    counted = sample.get("bytes")
    if not counted or not (each := bytes_per_record(counted)):
        return {}
    each["overhead"] = each["between_racks"] - (counted["replicas"] - 1) * each["on_disk"]
    if sample.get("size") and sample.get("written_bytes"):
        each["amplification"] = sample["written_bytes"] / (counted["replicas"] * counted["records"] * sample["size"])
    if sample.get("size"):
        each["crossings"] = max(counted["into_racks"].values()) / counted["records"] / sample["size"]
    return each
