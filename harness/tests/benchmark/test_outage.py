"""Plans of the outage scenario: the placement of replicas, and the use of processors."""

import os
import time
from types import SimpleNamespace

import pytest

from harness.benchmark import outage
from harness.cli.run import comparisons, on_jvm, shortened
from harness.common.cpu_usage import CpuTicks
from harness.spec.cluster_spec import ClusterSpec, parse
from harness.spec.replica_assignment import assignment
from harness.spec.topology import plan


def test_replicas_of_an_outage_stay_in_their_racks_and_every_broker_leads() -> None:
    nodes = plan(ClusterSpec()).brokers  # type: ignore[call-arg]
    racks = {n.id: n.rack for n in nodes}
    placed = assignment([n for n in nodes if n.rack in outage.RACKS])
    assert {racks[broker] for replicas in placed for broker in replicas} == {"a", "b"}
    assert sorted(replicas[0] for replicas in placed) == sorted(b for b, rack in racks.items() if rack != "c")
    for replicas in placed:
        assert len(set(replicas)) == 4
        assert racks[replicas[0]] != racks[replicas[1]], "the first two replicas must span both racks"


def test_two_racks_are_lost_only_if_the_controller_quorum_survives() -> None:
    assert outage.topic_racks(plan(parse(outage.THREE_RACKS))) == ("a", "b", "c")
    assert outage.topic_racks(plan(parse({"racks": "a:2,b:2,c:2", "controllers": 3}))) == ("a", "b")
    assert outage.topic_racks(plan(parse({"racks": "a:2,b:2", "controllers": 1}))) == ("a", "b")


def test_only_the_quick_jvm_has_a_shorter_warm_up_in_the_main_job() -> None:
    far, _ = comparisons()
    quick = on_jvm(far, "quick")
    assert on_jvm(far, "full") == far
    assert quick.cluster.jvm == "quick" and 0 < quick.blocks.warmup_in_turns < far.blocks.warmup_in_turns
    assert on_jvm(far.changed(rounds=None, seconds=None, warmup=2), "quick").blocks.warmup_in_turns == 0


def test_the_main_job_is_shorter_but_has_the_records_for_its_quantiles() -> None:
    far, _, one_producer = shortened()
    assert far.blocks.seconds < comparisons()[0].blocks.seconds
    assert far.blocks.rounds * far.blocks.seconds * far.load.rate > 10_000, "a p99 needs them"
    assert one_producer.blocks.rounds * one_producer.blocks.seconds * one_producer.load.rate > 200, "a p50 needs them"
    assert all(w.blocks.rounds >= 6 and w.blocks.spare <= 2 for w in shortened())


def ticks_at(seconds: float, processors: int, **times: float) -> CpuTicks:
    found = SimpleNamespace(**dict.fromkeys(("idle", "iowait", "steal"), 0.0) | times)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("psutil.cpu_times", lambda: found)
        patch.setattr("psutil.cpu_count", lambda: processors)
        patch.setattr("harness.common.cpu_usage.time", SimpleNamespace(monotonic=lambda: seconds))
        return CpuTicks.now()


@pytest.mark.parametrize("sampled", [0, 2])
def test_cpu_usage_does_not_depend_on_what_the_ticks_of_the_kernel_meet(sampled: int) -> None:
    assert ticks_at(0, 2).until(ticks_at(1, 2, user=sampled, idle=1))["cpu_busy"] == 0.5


def test_cpu_usage_is_of_the_time_between_two_samples() -> None:
    first, then = ticks_at(10, 1, idle=7, iowait=1), ticks_at(11, 1, idle=7.1, iowait=1.1, steal=0.2)
    assert first.until(then) == {"cpu_busy": 0.8, "steal": 0.2}
    now = CpuTicks.now()
    assert now.busy < now.all <= CpuTicks.now().all
    mine = CpuTicks.now([os.getpid(), 2**22 + 1])
    until = time.process_time() + 1  # a tick is a hundredth of a second: of a few, one is a large share
    while time.process_time() < until:
        sum(range(100_000))
    used = mine.until(CpuTicks.now([os.getpid()]))
    assert 0 < used["cpu_own"] <= used["cpu_busy"] + 0.05 and list(mine.own or {}) == [os.getpid()]
    seconds = mine.seconds_of([os.getpid()], CpuTicks.now([os.getpid()]))
    assert seconds is not None and 0.95 <= seconds <= time.process_time()
    assert mine.seconds_of([os.getpid(), 1], CpuTicks.now([os.getpid(), 1])) is None, "one was not read before"


def test_processor_time_is_finer_than_a_tick() -> None:
    pids, begun = [os.getpid()], time.process_time()
    before = CpuTicks.now(pids)
    until = time.process_time() + 0.002
    while time.process_time() < until:
        pass
    seconds = before.seconds_of(pids, CpuTicks.now(pids))
    assert seconds is not None and 0.002 <= seconds <= time.process_time() - begun
