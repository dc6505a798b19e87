"""A soak with the relay on: its options, its faults, its counters and its report."""

import threading
from collections import Counter
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from typer.testing import CliRunner

from harness.backends.host import Process, ProcessState
from harness.cli.app import app
from harness.common.errors import Exit, RackspanError
from harness.soak import relay
from harness.soak.parts import read
from harness.soak.results import Soak
from harness.soak.run import faults_of
from harness.soak.schedule import RELAY, RELAY_ON, kinds_of
from harness.spec.cluster_spec import parse
from harness.spec.topology import plan
from harness.test_runner.stage_list import all_stages
from harness.tests.soak.test_soak import _ABLE, _GOOD, soak_of


@pytest.mark.parametrize(
    ("arguments", "named"),
    [
        ("--faults relay", "add --relay"),
        ("--faults kill:relay", "add --relay"),
        ("--relay --racks q:0,a:1,b:1", "no rack has two brokers"),
        ("--relay --min-racks 1", "min.insync.racks is 1"),
        ("--relay --level 2", "rackspan.version is 2"),
    ],
)
def test_a_soak_that_cannot_use_the_relay_is_rejected(arguments: str, named: str) -> None:
    error = CliRunner().invoke(app, ["soak", *arguments.split()]).exception
    assert isinstance(error, RackspanError) and error.code == Exit.USAGE and named in str(error)


def test_the_faults_of_the_relay_are_drawn_only_with_it() -> None:
    assert kinds_of("", (*_ABLE, RELAY_ON)) == kinds_of("", _ABLE) + RELAY
    assert not set(RELAY) & {*kinds_of("", _ABLE), *kinds_of("kill,reassign", _ABLE)}
    assert set(RELAY) - set(kinds_of("relay", [RELAY_ON])) == {("isolate", "relay")}


def test_a_relay_is_hit_only_in_a_rack_that_has_one() -> None:
    spec = parse({"racks": "q:0,a:1,b:2,c:3"})
    cluster = cast(Any, SimpleNamespace(plan=plan(spec), state=SimpleNamespace(spec=spec), folder=Path("none")))
    faults = [fault for cycle in range(1, 30) for fault in faults_of(cluster, 1, cycle, RELAY)]
    assert {fault.target for fault in faults if fault.whom == "relay"} == {"b", "c"}


def test_the_counters_continue_across_a_restart_and_a_silent_broker(monkeypatch: pytest.MonkeyPatch) -> None:
    process = Process(1, 1)
    node = SimpleNamespace(name="a1", look=lambda: (process, ProcessState.RUNNING))
    cluster = SimpleNamespace(select=lambda _: [node], backend=SimpleNamespace(enter=lambda: None))
    answers = [{"": 100, "silent": 1}, None, {"": 150, "silent": 1}, {"": 400, "silent": 2}, {"": 405, "silent": 2}]

    def meters(_: object) -> Counter[str]:
        if (answer := answers.pop(0)) is None:
            raise RackspanError("no metrics", observed="", do="")
        return Counter(answer)

    monkeypatch.setattr(relay, "_meters", meters)
    counters = relay.RelayCounters(cast(Any, cluster))
    for _ in range(3):
        counters.sample()
    process = Process(2, 2)
    assert counters.take() == {"bytes": 550, "fallbacks": {"silent": 3}}
    assert counters.take() == {"bytes": 5, "fallbacks": {}}


def test_a_fault_waits_for_new_copies_and_for_slow_metrics(monkeypatch: pytest.MonkeyPatch) -> None:
    nodes = [SimpleNamespace(name=name, node=SimpleNamespace(rack=name[0])) for name in ("a1", "a2", "b1")]
    cluster = SimpleNamespace(select=lambda _: nodes, backend=SimpleNamespace(enter=lambda: None))
    answers: dict[str, list[int | None]] = {"a1": [None, 0, 5], "a2": [900, 900, 900]}

    def meters(node: SimpleNamespace) -> Counter[str]:
        if (copied := answers[node.name].pop(0)) is None:
            raise RackspanError("no metrics", observed="timed out", do="")
        return Counter({"": copied})

    monkeypatch.setattr(relay, "_meters", meters)
    assert relay.busiest_relay(cast(Any, cluster), "a") == "a2"


def test_a_slow_broker_does_not_delay_the_request_to_the_next(monkeypatch):
    running = (Process(1, 1), ProcessState.RUNNING)
    nodes = [SimpleNamespace(name=name, node=SimpleNamespace(rack="a"), look=lambda: running) for name in ("a1", "a2")]
    cluster = SimpleNamespace(select=lambda _: nodes, backend=SimpleNamespace(enter=lambda: None))
    both_asked, answers = threading.Barrier(2), {"a1": [7, 7, 7], "a2": [10, 20, 30]}

    def meters(node):
        both_asked.wait(10)
        return Counter({"": answers[node.name].pop(0)})

    monkeypatch.setattr(relay, "_meters", meters)
    assert relay.RelayCounters(cast(Any, cluster)).take()["bytes"] == 17
    assert relay.busiest_relay(cast(Any, cluster), "a") == "a1"


def stored(folder: Path, *copied: int) -> Soak:
    soak = soak_of(*(_GOOD | {"relay": {"bytes": size, "fallbacks": {"silent": 2, "late": 1}}} for size in copied))
    soak.origin["relay"] = "on"
    soak.write(folder)
    return read(folder)


def test_the_report_sums_bytes_and_fallbacks(tmp_path: Path) -> None:
    soak = stored(tmp_path, 0, 700, 50)
    assert "bytes copied from relays: 750; fallbacks to the leader: 3 late, 6 silent" in soak.text()
    assert soak.exit_code == Exit.OK and "never used" not in soak.text()
    assert "relay" not in soak_of(_GOOD).text()


def test_a_relay_that_was_never_used_makes_the_result_unknown(tmp_path: Path) -> None:
    soak = stored(tmp_path, 0, 0)
    assert soak.exit_code == Exit.UNKNOWN and "the relay was on but never used" in soak.text()


def test_the_full_tests_have_every_fault_of_the_relay_on_two_and_three_racks() -> None:
    commands = [item.command() for item in all_stages(Path("results"), True) if item.name.startswith("relay soak")]
    options = [dict(zip(command[3::2], command[4::2], strict=True)) for command in commands if command[2] == RELAY_ON]
    assert [one["--racks"] for one in options] == ["q:0,a:2,b:2", "q:0,a:2,b:2,c:2"]
    for one in options:
        kinds = kinds_of(one["--faults"], (*_ABLE, RELAY_ON))
        assert set(RELAY) <= set(kinds) and int(one["--cycles"]) * int(one["--faults-per-cycle"]) >= len(kinds)
