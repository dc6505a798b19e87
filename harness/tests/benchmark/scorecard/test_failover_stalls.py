"""The stalls between distant racks: what counts as a stall or a loss."""

from pathlib import Path

import pyarrow as pa
import pytest

from harness.benchmark.scorecard.failover_spec import OURS, STOCK
from harness.benchmark.scorecard.failover_stalls import (
    SECOND,
    distant_spec,
    longest_gap,
    longest_latency,
    require_kept,
    stalls,
)
from harness.common.errors import RackspanError


def acks(*records: tuple[int, int, str]) -> pa.Table:
    return pa.Table.from_pylist(
        [
            {"producer": "p", "seq": seq, "due_ns": due * SECOND, "done_ns": done * SECOND, "result": result}
            for seq, (due, done, result) in enumerate(records)
        ]
    )


def test_a_gap_counts_if_it_ends_after_the_fault_and_is_over() -> None:
    times = [s * SECOND for s in (0, 20, 21, 26, 27, 28, 29)]
    assert longest_gap(times, 22 * SECOND, 29 * SECOND) == 5.0
    assert longest_gap(times[:5], 22 * SECOND, 27 * SECOND) is None, "it ended only a second ago"
    assert longest_gap(times, 22 * SECOND, 40 * SECOND) is None, "a longer stall has begun"


def test_clusters_have_default_timeouts_and_no_tcp_cap() -> None:
    for cluster in map(distant_spec, (OURS, STOCK)):
        assert (cluster.profile, cluster.fast_reconnect) == ("kafka-defaults", False)
        assert ("min.insync.racks" in cluster.broker) == (cluster.distribution == OURS)


def test_only_records_that_were_pending_after_the_fault_count() -> None:
    assert longest_latency(acks((0, 9, "OK"), (9, 13, "OK"), (11, 14, "OK")), 10 * SECOND) == 4.0


def test_a_failed_record_gives_no_figure() -> None:
    with pytest.raises(RackspanError, match="1 of 2"):
        longest_latency(acks((11, 12, "OK"), (11, 0, "")), 10 * SECOND)


def test_only_acknowledged_records_must_be_read_back() -> None:
    sent = acks((0, 1, "OK"), (0, 1, "OK"), (0, 1, "TIMEOUT"))
    require_kept(sent, pa.table({"producer": ["p", "p"], "seq": [0, 1]}))
    with pytest.raises(RackspanError, match="1 acknowledged"):
        require_kept(sent, pa.table({"producer": ["p", "other", "p"], "seq": [0, 1, 2]}))


@pytest.mark.parametrize(("distribution", "rate"), [("other", 100), (OURS, 0)])
def test_bad_arguments_start_nothing(distribution: str, rate: float, tmp_path: Path) -> None:
    with pytest.raises(RackspanError):
        stalls(distribution, rate, tmp_path / "trial")
    assert not (tmp_path / "trial").exists()
