"""The check for a wrong election tells it from a killed leader whose session has not ended."""

from itertools import chain, repeat
from types import SimpleNamespace

import pytest

from harness.cluster.cluster_view import Partition, View
from system_tests.lib import outages

NONE, RUNNING, KILLED = -1, 1, 3


def cluster(*leaders: int):
    """Each view shows the next leader, and then none."""
    views = (View({}, 101, (), (Partition("orders", 0, n, (1, 3), ()),)) for n in chain(leaders, repeat(NONE)))
    broker = SimpleNamespace(node=SimpleNamespace(id=RUNNING))
    return SimpleNamespace(kafka=SimpleNamespace(view=views.__next__), running=lambda: [broker])


def test_a_killed_leader_may_lead_until_it_is_fenced(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(outages, "_OBSERVED_S", 0.1)
    outages.expect_no_leader(cluster(KILLED, KILLED), "orders")


@pytest.mark.parametrize("leaders", [(RUNNING,), (KILLED, RUNNING), (KILLED, NONE, RUNNING), (NONE, KILLED)])
def test_any_other_leader_fails_however_briefly_it_leads(leaders: tuple[int, ...]) -> None:
    with pytest.raises(AssertionError, match="was elected"):
        outages.expect_no_leader(cluster(*leaders), "orders")
