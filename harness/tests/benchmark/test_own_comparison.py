"""A user's own workload before it runs: its control, records, forecast and the settings that the harness adds."""

from pathlib import Path
from typing import Any

import pytest
import yaml

from harness.benchmark import campaign, changed_settings, forecast
from harness.benchmark.existing_cluster import ExistingCluster
from harness.benchmark.leader_moves import LeaderMoves
from harness.benchmark.mode_run import producers
from harness.benchmark.run import cluster_spec
from harness.benchmark.validity import reasons
from harness.benchmark.workload import Workload
from harness.cli.measured import require_measured
from harness.cli.run import on_jvm, shortened
from harness.common.errors import Exit, RackspanError
from harness.load.command import Produce
from harness.spec.profiles import SMALL_MACHINE, TIMEOUTS_ONLY
from harness.tests.benchmark.test_workload import GOOD, made, refusal

COMPACTED = GOOD["topic"] | {"settings": {"cleanup.policy": "compact,delete"}}


def first_producer(workload: Workload) -> Produce:
    return producers(workload, workload.modes[0], "host:1", 0)[0]


def test_the_added_control_is_the_baseline_under_a_free_name() -> None:
    given = made(modes=[GOOD["modes"][0], {"name": "again", "role": "baseline", "settings": {"linger.ms": 7}}])
    _, baseline, control = given.with_control().modes
    assert (control.role, control.settings, control.cluster_key) == ("control", baseline.settings, baseline.cluster_key)
    assert control.name != baseline.name and control.shown != baseline.shown
    assert given.with_control().with_control() == given.with_control()
    assert len(made(control=False).with_control().modes) == 2


def test_the_announcement_has_the_length_and_what_a_verdict_lacks() -> None:
    given = made(fault=None)
    assert forecast.seconds(given.with_control()) > 3 * 10 * 21 > forecast.seconds(given) > 2 * 10 * 21
    assert "needs a control" in forecast.announcement(given)
    assert "needs" not in forecast.announcement(given.with_control())
    for rounds, seconds, lacking in ((5, 20, "6 rounds"), (6, 0.1, "200 records"), (6, 1, "p99 needs")):
        assert lacking in forecast.announcement(given.with_control().changed(rounds=rounds, seconds=seconds, warmup=0))


def test_every_comparison_of_the_main_job_can_reach_a_verdict_in_its_time() -> None:
    far, paused, one = (on_jvm(each, "quick") for each in shortened())
    assert not any("needs" in forecast.announcement(each) for each in (far, paused, one))
    assert max(forecast.seconds(far) + forecast.seconds(one), forecast.seconds(paused)) < 300


def test_a_schedule_outlasts_a_long_plan_or_the_plan_is_rejected() -> None:
    blocks = {"rounds": 10, "spare": 2, "seconds": 1000}
    assert first_producer(made(blocks=blocks)).duration > 12_000
    with pytest.raises(RackspanError, match="record: histogram"):
        first_producer(made(blocks=blocks, load={"rate": 10_000}))


def test_all_modes_get_keys_if_one_topic_is_compacted() -> None:
    modes = [GOOD["modes"][0], GOOD["modes"][1] | {"topic": {"cleanup.policy": "compact"}}]
    cluster = GOOD["cluster"] | {"broker": {"log.cleanup.policy": "compact"}}
    for given in (made(topic=COMPACTED), made(modes=modes), made(cluster=cluster)):
        assert (first_producer(given).keys, first_producer(given).spread) == ("uniform", "sticky")
    assert (first_producer(made()).keys, first_producer(made()).compressibility) == ("none", 0)


@pytest.mark.parametrize(
    ("load", "error"),
    [
        ({"keys": "none"}, "load.keys: a compacted topic"),
        ({"key_count": 5}, "load.key_count"),
        ({"payload_file": "absent"}, "absent does not exist"),
        ({"payload_file": "blank"}, "blank has no lines"),
        ({"payload_file": "w.yaml", "size": 100}, "load.size"),
    ],
)
def test_records_that_cannot_be_made_are_rejected(tmp_path: Path, load: dict[str, Any], error: str) -> None:
    (tmp_path / "blank").write_text("\r\n\n")
    assert error in refusal(tmp_path, topic=COMPACTED, load=GOOD["load"] | load)


def test_a_payload_file_is_relative_to_the_file_that_names_it(tmp_path: Path) -> None:
    (tmp_path / "sub").mkdir()
    files = [tmp_path / "sub" / "lines", tmp_path / "lines"]
    for file in files:
        file.write_text("x")
    (tmp_path / "sub" / "w.yaml").write_text(yaml.safe_dump(GOOD | {"load": {"rate": 1, "payload_file": "lines"}}))
    parts = [{"workload": "sub/w.yaml", "change": {"load": load}} for load in ({"rate": 2}, {"payload_file": "lines"})]
    (tmp_path / "c.yaml").write_text(yaml.safe_dump({"name": "c", "parts": parts}))
    loaded = campaign.load(str(tmp_path / "c.yaml")).parts
    assert [first_producer(part).payload_file for part in loaded if isinstance(part, Workload)] == files


@pytest.mark.parametrize("keep", [True, False])
def test_a_pause_can_run_with_the_defaults_of_the_brokers(keep: bool) -> None:
    given = made(fault={"how": "pause", "target": "c1", "keep_in_isr": keep})
    assert cluster_spec(given, "rackspan", None, 0).broker == (TIMEOUTS_ONLY if keep else {})
    assert bool(reasons(given, {"cpu_busy": 0, "steal": 0, "isr": 2, "replicas": 3})) == keep


def test_settings_of_the_harness_are_listed_unless_the_user_overrides_them() -> None:
    cluster = GOOD["cluster"] | {"settings": {"log.cleaner.threads": 2}}
    given = made(cluster=cluster, load={"rate": 1, "settings": {"linger.ms": 5}})
    names = {row["name"] for row in changed_settings.of_cluster(given.cluster) + changed_settings.of_producers(given)}
    assert set(SMALL_MACHINE) - names == {"log.cleaner.threads"} and "linger.ms" not in names
    assert {"broker.session.timeout.ms", "max.block.ms", "heap.broker"} <= names


def test_a_leader_that_moves_and_returns_is_reported() -> None:
    seen: list[dict[str, list[int]]] = [{"p-t": [1, 2]}, {"p-t": [1, 2]}, {}, {"p-t": [1, 3]}, {"p-t": [1, 2]}]
    moves = LeaderMoves(lambda: seen.pop(0), "p-")
    moves.check(0)
    assert moves.warnings() == []
    for number in (1, 2, 3):
        moves.check(number)
    unknown, moved = moves.warnings()
    assert "1 time" in unknown and moved.startswith("2 ") and " t-1 from broker 2 to broker 3 in round 3" in moved


def test_a_client_jar_must_be_a_jar() -> None:
    with pytest.raises(RackspanError, match="client jar") as raised:
        ExistingCluster("host:1", jars=[Path(__file__)])
    assert raised.value.code == Exit.USAGE


def _benchmark(answered: int | None) -> dict[str, Any]:
    row = {"role": "baseline", "part": "quiet", "label": "old", "answered": answered}
    row |= {"outcome": "INVALID_RECORD", "cause": ""}
    tables = {"modes": [row], "outcomes": [row], "invalid": [{**row, "invalid": ["no follower was stalled"]}]}
    return {"name": "b", "bench": {**tables, "workload": {"fault": None}, "success": [] if answered is None else [row]}}


def _scene(lost: int = 0, acknowledged: int = 9, state: str = "checked") -> dict[str, Any]:
    durability = {"totals": {"lost": lost, "acknowledged": acknowledged}, "state": state, "without_acks": []}
    return {"name": "s", "bench": None, "outage": {"durability": durability}}


@pytest.mark.parametrize(
    ("change", "error"),
    [
        ({"runs": [_benchmark(None)]}, "no follower was stalled"),
        ({"runs": [_benchmark(0)]}, "INVALID_RECORD"),
        ({"runs": [_scene(lost=1)]}, "lost"),
        ({"runs": [_scene(acknowledged=0)]}, "no record"),
        ({"runs": [_scene(state="checked in part")]}, "read back"),
        ({"skipped": [{"what": "x is cut short", "observed": "0 bytes"}]}, "cut short"),
    ],
)
def test_a_page_without_a_result_fails_the_command(change: dict[str, Any], error: str) -> None:
    good = {"runs": [_benchmark(1), _scene()], "skipped": []}
    require_measured(good, Path("page"))
    with pytest.raises(RackspanError, match=error) as raised:
        require_measured(good | change, Path("page"))
    assert raised.value.code == Exit.FAILED
