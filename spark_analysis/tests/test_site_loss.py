"""Set-ups under the same faults: the page opens with what each lost, and only Rackspan's loss fails its verdict."""

from pathlib import Path
from typing import Any

import pytest
from pyspark.sql import SparkSession

from spark_analysis.input.folders import read_folder
from spark_analysis.report import document, render
from spark_analysis.report.run_part import part_of
from spark_analysis.tests.generated import MS, SECOND, ack, event, folder, read

pytestmark = pytest.mark.variant


def reported(spark: SparkSession, path: Path, lost: dict[str, range]) -> dict[str, Any]:
    """Ten records a second for 20 s; Rackspan rejects those from 5 s to 15 s. Only the topics of `lost` are read."""
    events, acks, reads = [event(0, "note", "stock-comparison", producer="stock", compared_with="ours")], [], []
    for name in ("stock", "ours"):
        events += [
            event(0, "note", "setup", topic=name, label=name, stock=name == "stock", settings={}, producers=[name])
        ]
        for seq in range(200):
            result = "NOT_ENOUGH_RACKS" if name == "ours" and 50 <= seq < 150 else "OK"
            acks.append(ack(seq, seq * 100 * MS, MS, producer=name, topic=name, result=result))
            if result == "OK" and name in lost and seq not in lost[name]:
                reads.append(read(seq, producer=name, topic=name))
    events.append(event(5 * SECOND, "fault", "hang", "begin", label="site a hangs"))
    events += [event(20 * SECOND, "note", "read-back", topic=t, complete=True, end_offsets={"0": 200}) for t in lost]
    part = part_of(spark, read_folder(folder(path, acks=acks, reads=reads, events=events, kind="outage")))
    assert document.part(document.of_files(part.raw.facts, part.raw.tables)).data == part.data
    return document.build([part.data], [])


def test_the_loss_of_stock_and_the_price_of_rackspan_open_the_page(spark: SparkSession, tmp_path: Path) -> None:
    found = reported(spark, tmp_path / "run", {"stock": range(50, 100), "ours": range(0)})
    (question,) = found["questions"]
    stock, ours = question["setups"]
    assert (stock["lost"], stock["unavailable_s"], ours["lost"], ours["rejected_s"]) == (50, 0, 0, 10)
    assert [(s["state"], s["end_s"]) for s in stock["stretches"]] == [("kept", 5), ("lost", 10), ("kept", 20)]
    assert "50 of 200" in question["answer"] and "10 s" in question["answer"]
    assert found["verdict"]["state"] == "kept" and "50 records" in found["verdict"]["text"]
    drawn = render.draw(found)
    page = render.page(found, drawn)
    assert page.index("50 records lost") < page.index("<table") and "site a hangs" in render.files(drawn)["loss.svg"]


def test_a_loss_of_rackspan_fails_and_an_unread_topic_is_unknown(spark: SparkSession, tmp_path: Path) -> None:
    found = reported(spark, tmp_path / "run", {"ours": range(3)})
    stock, ours = found["questions"][0]["setups"]
    assert (stock["lost"], ours["lost"], found["verdict"]["state"]) == (None, 3, "lost")
    assert [stretch["state"] for stretch in stock["stretches"]] == ["unchecked"]
