"""Old Python names lead to the current objects, and warn at the line that uses them."""

from __future__ import annotations

import importlib
import inspect
import pkgutil
import subprocess
import sys
import warnings
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest

from harness.cluster import cluster_view
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.common.wait import wait_for
from harness.soak import cycle
from harness.spec.cluster_spec import parse
from harness.spec.cluster_state import State
from rackspan_compat.first_release import scenarios
from rackspan_compat.renames import MEMBERS, MODULES, NAMES
from rackspan_compat.restored import RESTORED_NAMES


def old(path: str) -> Any:
    with pytest.deprecated_call():
        return pkgutil.resolve_name(path)


def python(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, *arguments], cwd=project_root(), capture_output=True, text=True)


def test_every_entry_leads_to_a_current_name() -> None:
    for path, current in (NAMES | RESTORED_NAMES).items():
        assert old(path) is pkgutil.resolve_name(current), path
    for current in MODULES.values():
        assert importlib.import_module(current).__file__
    for path, members in MEMBERS.items():
        owner = pkgutil.resolve_name(path)
        source = Path(sys.modules[owner.__module__].__file__ or "").read_text(encoding="utf-8")
        for name in members.values():
            assert hasattr(owner, name) or name in owner.__annotations__ or f"self.{name}" in source, (path, name)


def test_an_old_import_warns_at_the_importing_line() -> None:
    done = python("-c", "import sys\nfrom harness.wait import Pending\nfrom harness.errors import *\nusage_error")
    assert done.returncode == 0, done.stderr
    assert done.stderr.startswith(
        "<string>:2: DeprecationWarning: harness.wait.Pending is deprecated; use harness.common.wait.Pending\n"
    )


def test_current_names_do_not_warn_and_unknown_names_still_fail() -> None:
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert RackspanError("failed", observed="this", do="that").observed == "this"
        for module in ("harness.wait", "harness.cluster", "harness.services"):
            assert not hasattr(importlib.import_module(module), "absent")
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("harness.services.absent")


def test_old_attributes_and_keywords_reach_the_current_ones() -> None:
    error_class = old("harness.errors:RackspanError")
    with pytest.deprecated_call(match="argument seen"):
        error = error_class("failed", seen="this", do="that")
    with pytest.deprecated_call(match="RackspanError.seen"):
        assert error.seen == error.observed == "this"
    with pytest.raises(TypeError, match="both 'observed' and its old name 'seen'"):
        error_class("failed", seen="this", observed="this", do="that")
    assert old("harness.wait:wait_for") is wait_for


def test_a_cluster_can_still_be_constructed_from_its_folder_and_state(tmp_path: Path) -> None:
    state = State.model_construct(spec=parse({"name": "old", "racks": "a:1"}), block=77, distribution=str(tmp_path))
    with pytest.deprecated_call(match="folder, state"):
        cluster = KafkaCluster(tmp_path, state)  # type: ignore[call-arg, arg-type]
    assert (cluster.name, cluster.folder) == ("old", tmp_path)


def test_the_old_settings_function_returns_one_value_for_each_topic(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cluster_view, "settings", lambda _, topics, names, seconds: {"t": {names[0]: "2"}, "u": {}})
    assert old("harness.admin:settings")([], ["t", "u"], "min.insync.racks") == {"t": "2"}


def test_constructors_accept_old_field_names_and_the_old_order() -> None:
    with pytest.deprecated_call():
        assert old("harness.program:Finished")(code=0, printed="", told="said").reported == "said"
        assert old("harness.net.links:LinkState")(racks=["a"], unplugged=["a1"]).disconnected == ["a1"]
        produce = pkgutil.resolve_name("harness.load.command:Produce")("p", "host:1", "t", Path(), 10, 2, 512, "1")
        assert (produce.size, produce.acks, produce.arrivals) == (512, "1", "fixed")
        client = old("harness.clients.roster:Client")("key", "Title", "python", True, "a remedy")
        assert (client.remedy, client.short) == ("a remedy", False)
        verdict = old("spark_analysis.checker.check:Verdict")("run", 1, {"lost-write": 1}, {}, {}, [], [{"seq": 3}])
        assert (verdict.state, verdict.anomalies) == ("anomalies", [{"seq": 3}])
        assert old("harness.scenarios.cpu:Ticks").parse("cpu 10 0 5 80 3 0 0 2\n").busy == 17


def test_the_cluster_of_the_short_outage_keeps_its_name() -> None:
    assert old("harness.cli.run:TRIAL") == {"name": "outage", "racks": "a:2,b:2,c:1", "controllers": 1}


def test_a_soak_cycle_without_a_load_client_gets_its_own(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    calls = []
    monkeypatch.setattr(scenarios, "resident_of", lambda cluster: nullcontext(f"client of {cluster}"))
    former = pkgutil.resolve_name("harness.soak.cycle:run_cycle")
    signature = inspect.signature(former)
    monkeypatch.setattr(cycle, "run_cycle", lambda *args, **kwargs: calls.append(signature.bind(*args, **kwargs)))
    with pytest.deprecated_call():
        former(tmp_path, "t", "lab", print, seed=1, assignment=[[1]], min_racks=2, told={"cycle": 1})
    (call,) = calls
    assert (call.arguments["resident"], call.arguments["reported"]) == ("client of lab", {"cycle": 1})


def test_the_old_topics_return_once_the_leaders_respond(monkeypatch: pytest.MonkeyPatch) -> None:
    asked: list[int] = []

    def high_watermark(self: object, topic: str, partition: int) -> int:
        asked.append(partition)
        if asked == [0]:
            raise RuntimeError("NOT_LEADER_OR_FOLLOWER")
        return 0

    monkeypatch.setattr("harness.admin.topics.Topics.create", lambda *args, **settings: None)
    monkeypatch.setattr("harness.admin.topics.Topics.high_watermark", high_watermark)
    old("harness.services.topics:Topics")("unused:9092").create("t", [[1], [2]])
    assert asked == [0, 0, 1]


def test_an_old_module_runs_as_a_program() -> None:
    done = python("-m", "harness.runner.session", "--help")
    assert done.returncode == 0 and "--global" in done.stdout, done.stderr
