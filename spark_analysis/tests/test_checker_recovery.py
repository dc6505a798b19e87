"""The checker on histories with an election by log comparison."""

from pathlib import Path

from spark_analysis.checker.check import check
from spark_analysis.checker.history import read_history
from spark_analysis.checker.runner import InProcess
from spark_analysis.tests.copies import folder
from spark_analysis.tests.quorum_histories import LOST, Story


def test_a_leader_from_outside_the_isr_is_no_anomaly_if_it_has_every_record(tmp_path: Path) -> None:
    leaderless = [(30.0, -1, 1, ""), (32.0, -1, 1, ""), (33.0, -1, 1, "")]  # each log report is a change of its own
    changes = [(0.0, 1, 0, "1,2"), *leaderless, (35.0, 3, 2, "3"), (40.0, 3, 2, "3,1,2")]
    history = Story(changes=changes, epoch=2, quorum="all").history(0)
    lossy = check(read_history(folder(tmp_path / "lossy", [history.named("orders")])), InProcess())
    assert lossy.counts == {"lost-write": 1}

    history.acks[LOST] |= {"result": "TIMEOUT", "offset": -1}
    complete = check(read_history(folder(tmp_path / "complete", [history.named("orders")])), InProcess())
    assert (complete.counts, complete.allowed, complete.exposure["lost-write"]) == ({}, {}, 20)
