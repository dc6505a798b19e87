"""An outage with a producer on stock Kafka: both clusters are on one timeline, and their figures stay apart."""

from pathlib import Path
from typing import Any

from pyspark.sql import SparkSession

from spark_analysis.input.folders import read_folder
from spark_analysis.report import document, plots, vega
from spark_analysis.report.run_part import part_of
from spark_analysis.tests.generated import MS, SECOND, ack, event, folder


def _record(producer: str, seq: int) -> dict[str, Any]:
    """Ten records a second. Rack c fails at 5 s and rack b at 20 s; Rackspan rejects writes from 20.2 s on."""
    due = seq * 100 * MS
    if producer == "patient" and due >= 20_200 * MS:
        return ack(seq, due, MS, producer=producer, result="NOT_ENOUGH_RACKS")
    stall = {"patient": 300 * MS, "stock": 9 * SECOND, "short": 2 * SECOND}[producer]
    faults = [5 * SECOND] if producer == "patient" else [5 * SECOND, 20 * SECOND]
    waits = [at + stall - due for at in faults if at <= due < at + stall]
    return ack(seq, due, max([4 * MS, *waits]), producer=producer)


def test_stock_has_its_own_panel_and_sentences(spark: SparkSession, tmp_path: Path) -> None:
    events = [
        event(0, "note", "stock-comparison", producer="stock", compared_with="patient"),
        event(0, "note", "stock-comparison", producer="short", compared_with="patient", settings={"session": "2s"}),
        event(5 * SECOND, "fault", "rack_down c", "begin", nodes=["c1"]),
        event(20 * SECOND, "fault", "rack_down b", "begin", nodes=["b1"]),
    ]
    acks = [_record(producer, seq) for producer in ("patient", "stock") for seq in range(320)]
    acks += [_record("short", seq) for seq in range(150)]
    part = part_of(spark, read_folder(folder(tmp_path / "run", acks=acks, events=events, kind="outage")))
    data = part.data["outage"]
    assert data["summary"] == (
        "With rack c down, writes continued. With rack c and rack b down, writes failed with NOT_ENOUGH_RACKS. "
        "After rack c failed, the slowest write took 0.30 s, compared with 9.00 s on stock Kafka. "
        "With short sessions, the slowest write on stock Kafka took 2.00 s. "
        "After rack b failed, stock Kafka acknowledged 120 records, the slowest after 9.00 s; "
        "Rackspan acknowledged none."
    )
    assert [sum(row["records"] for row in data["series"][name]) for name in ("fates", "stock")] == [320, 320]
    assert max(row["max_us"] for row in data["series"]["latency"]) == 300_000

    titles = [panel.get("title", "").split(":")[0] for panel in plots.outage(data, "run")["vconcat"]]
    assert titles[1:4] == ["stock Kafka, same faults", "Rackspan", "Rackspan"]
    assert "stock Kafka, same faults" in vega.picture(plots.still(plots.outage(data, "run"), 900))
    assert document.part(document.of_files(part.raw.facts, part.raw.tables)).data == part.data
