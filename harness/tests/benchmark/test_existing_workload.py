"""Input for a benchmark on an existing cluster: what needs a cluster of its own is rejected before connecting."""

from pathlib import Path
from typing import Any

import pytest

from harness.benchmark import campaign, workload
from harness.benchmark.existing_cluster import ExistingCluster
from harness.benchmark.existing_workload import ExistingWorkload
from harness.benchmark.mode_run import producers
from harness.common.errors import Exit, RackspanError
from harness.tests.support.commands import rackspan
from harness.tests.support.own_workload import write_documented_workload


def checked(change: dict[str, Any], mode: dict[str, Any]) -> workload.Workload:
    modes = [{"name": "new", "role": "candidate", "acks": 1}, {"name": "old", "role": "baseline"} | mode]
    return workload.checked({"name": "w", "load": {"rate": 10}, "modes": modes} | change, "w.yaml", ExistingWorkload)


@pytest.mark.parametrize(
    ("change", "mode", "error"),
    [
        ({"fault": {"how": "kill", "target": "a1"}}, {}, "fault: no fault is injected"),
        ({"stalls": {"nodes": ["b1"], "every": 1}}, {}, "stalls: no fault is injected"),
        ({"cluster": {}}, {}, "cluster: an existing cluster is measured as it is"),
        ({"oracle": True}, {}, "oracle: the logs"),
        ({"topic": {"leaders": "no"}}, {}, "topic.leaders: an existing cluster places"),
        ({"topic": {"idle_partitions": 9}}, {}, "topic.idle_partitions: an existing cluster"),
        ({"limits": {"rtt_off": 0.2}}, {}, "limits.rtt_off: no delays"),
        ({}, {"distribution": "stock"}, "modes.1.distribution: an existing cluster"),
        ({}, {"level": 1}, "modes.1.level: an existing cluster"),
        ({}, {"broker": {"num.io.threads": 2}}, "modes.1.broker: the broker settings"),
        ({}, {"role": "Stock"}, "modes.1.role: an existing cluster"),
        ({}, {"background": {"rate": 1, "swaps": "yes"}}, "modes.1.background.swaps: the logs"),
        ({}, {"settings": {"ssl.key.password": "hunter2"}}, "modes.1.settings.ssl.key.password: the report shows"),
        ({"load": {"rate": 1, "settings": {"sasl.jaas.config": "hunter2"}}}, {}, "load.settings.sasl.jaas.config: the"),
        ({}, {"settings": {"transactional.id": "t"}}, "set `transaction_records`"),
    ],
)
def test_what_cannot_be_honoured_is_rejected(change: dict[str, Any], mode: dict[str, Any], error: str) -> None:
    with pytest.raises(RackspanError) as raised:
        checked(change, mode)
    assert raised.value.code == Exit.USAGE and error in raised.value.observed and "hunter2" not in str(raised.value)


def test_labels_name_only_the_settings_and_switches_may_be_off() -> None:
    found = checked({"oracle": "no", "topic": {"replication": 9}}, {"topic": {"compression.type": "zstd"}})
    assert [mode.shown for mode in found.modes] == ["acks=1", "acks=all compression.type=zstd"]


def test_a_partitioner_setting_lets_the_producers_of_all_modes_choose_partitions() -> None:
    def spreads(settings: dict[str, Any]) -> list[str]:
        found = checked({}, {"settings": settings})
        return [producers(found, mode, "", 0)[0].spread for mode in found.modes]

    assert spreads({"linger.ms": 5}) == ["round-robin"] * 2
    assert spreads({"partitioner.adaptive.partitioning.enable": False}) == ["sticky"] * 2


def test_a_campaign_is_checked_in_all_its_parts(tmp_path: Path) -> None:
    write_documented_workload(tmp_path)
    file = tmp_path / "campaign.yaml"
    start = "name: both\nparts:\n  - {workload: linger.yaml, times: 2}\n"
    file.write_text(start)
    assert [type(part) for part in campaign.load(str(file), ExistingWorkload).on(None).parts] == [ExistingWorkload] * 2
    for part in ("{scenario: outage}", "{workload: linger.yaml, change: {fault: {how: kill, target: a1}}}"):
        file.write_text(f"{start}  - {part}\n")
        with pytest.raises(RackspanError, match=r"line 4: .*no fault is injected"):
            campaign.load(str(file), ExistingWorkload)


def test_addresses_are_checked() -> None:
    for address in ("kafka-1.example:9092", "a:1, b:2", "[::1]:9092", "SASL_SSL://a:9093"):
        assert ExistingCluster(address).bootstrap == address
    for address in ("", "kafka", "a:1,", "a:70000", "user:hunter2@a:1"):
        with pytest.raises(RackspanError, match="--bootstrap-server is not valid") as raised:
            ExistingCluster(address)
        assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ("linger.yaml", "name an existing one with --bootstrap-server"),
        ("linger.yaml --command-config linger.yaml", "--command-config needs an existing cluster"),
        ("linger.yaml --bootstrap-server no-port --backend local", "an existing cluster has no backend"),
    ],
)
def test_options_that_do_not_fit_are_usage_errors(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, arguments: str, error: str
) -> None:
    monkeypatch.chdir(write_documented_workload(tmp_path).parent)
    done = rackspan("bench", *arguments.split(), home=tmp_path)
    assert done.returncode == Exit.USAGE and error in done.stderr


def test_the_command_config_must_be_a_file(tmp_path: Path) -> None:
    for path, observed in ((tmp_path / "absent", "no such file"), (tmp_path, "not a readable regular file")):
        with pytest.raises(RackspanError, match=observed):
            ExistingCluster("a:1", path)
