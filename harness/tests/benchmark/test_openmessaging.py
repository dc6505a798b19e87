"""Workload files of the OpenMessaging Benchmark as input of `rackspan bench`."""

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from harness.benchmark import campaign
from harness.benchmark.existing_workload import ExistingWorkload
from harness.benchmark.mode_run import producers
from harness.benchmark.workload import Workload
from harness.common.errors import Exit, RackspanError
from harness.common.paths import project_root

FILE = {
    "name": "Orders / 6 partitions",
    "topics": 1,
    "partitionsPerTopic": 6,
    "messageSize": 512,
    "payloadFile": "payload/orders.data",
    "subscriptionsPerTopic": 1,
    "consumerPerSubscription": 1,
    "producersPerTopic": 3,
    "producerRate": 20000,
    "consumerBacklogSizeGB": 0,
    "testDurationMinutes": 5,
}


def loaded(folder: Path, data: dict[str, Any], model: type[Workload] = Workload, **target: Any) -> Workload:
    file = folder / "6 Partitions_512b.yaml"
    file.write_text(yaml.safe_dump(data))
    (part,) = campaign.load(str(file), model, **target).parts
    assert isinstance(part, Workload)
    return part


def rejected(folder: Path, data: dict[str, Any]) -> RackspanError:
    with pytest.raises(RackspanError) as raised:
        loaded(folder, data)
    assert raised.value.code is Exit.USAGE
    return raised.value


def test_the_load_and_the_duration_are_taken_over(tmp_path: Path) -> None:
    found = loaded(tmp_path, FILE)
    assert (found.name, found.topic.partitions, found.consume) == ("omb-6-partitions-512b", 6, True)
    assert (found.load.rate, found.load.size, found.load.connections, found.key_distribution) == (20000, 512, 3, "none")
    assert (found.blocks.rounds * found.blocks.seconds, found.blocks.warmup) == (300, 60)
    assert [mode.acks for mode in found.modes] == ["min.insync.replicas", "all"]
    assert '"Orders / 6 partitions"' in found.about and "Random bytes replace its payloadFile" in found.about


def test_payloads_keys_and_a_load_without_consumers(tmp_path: Path) -> None:
    changes = {"useRandomizedPayloads": True, "randomBytesRatio": 0.3, "keyDistributor": "KEY_ROUND_ROBIN"}
    found = loaded(tmp_path, FILE | changes | {"subscriptionsPerTopic": 0, "consumerPerSubscription": 4})
    assert (found.load.compressibility, found.key_distribution, found.consume) == (0.7, "round-robin", False)
    assert "without effect: payloadFile, consumerPerSubscription." in found.about


@pytest.mark.parametrize(("distributor", "keys"), [("NO_KEY", "none"), ("RANDOM_NANO", "uniform")])
def test_the_clients_are_those_of_the_file(tmp_path: Path, distributor: str, keys: str) -> None:
    changes = {"topics": 5, "subscriptionsPerTopic": 2, "consumerPerSubscription": 4, "keyDistributor": distributor}
    found = loaded(tmp_path, FILE | changes)
    (produce,) = producers(found, found.modes[0], "host:1", 0)
    assert (produce.topic_count, produce.connections, produce.groups, produce.members) == (5, 3, 2, 4)
    assert (produce.rate, produce.spread, produce.keys, found.scale) == (20000, "sticky", keys, "")


@pytest.mark.parametrize(
    "changes",
    [
        {"backlogDrainRatio": 0.5},
        {"randomBytesRatio": 0.5},
        {"randomizedPayloadPoolSize": 10},
        {"randomizedPayloadPoolSize": 10, "useRandomizedPayloads": True},
    ],
)
def test_a_key_that_does_not_change_the_load_is_named(tmp_path: Path, changes: dict[str, Any]) -> None:
    key = next(iter(changes))
    assert key in loaded(tmp_path, FILE | changes).about and key not in loaded(tmp_path, FILE).about


def test_a_rate_of_zero_is_a_ramp_that_is_not_scaled(tmp_path: Path) -> None:
    found = loaded(tmp_path, FILE | {"producerRate": 0}, cores=2)
    assert found.ramp is not None and found.ramp.rates[0] <= 1000 and found.ramp.rates[-1] >= 1_000_000
    assert (found.blocks.rounds * found.blocks.seconds * len(found.ramp.rates), found.scale) == (300, "")


def test_a_build_on_stock_kafka_gets_none_of_rackspans_settings(tmp_path: Path) -> None:
    found = loaded(tmp_path, FILE, on_stock=True)
    assert [mode.acks for mode in found.modes] == ["1", "all"] and "min.insync.racks" not in found.topic.settings


@pytest.mark.parametrize(
    ("changes", "excess", "scaled"),
    [
        ({"producerRate": 10_000_000}, "10,000,000 records per second", "second from 10,000,000 to 1,000"),
        ({"topics": 1_000_000}, "6,000,000 partitions", "topics from 1,000,000 to 16"),
        ({"partitionsPerTopic": 10_000}, "10,000 partitions", "partitions per topic from 10,000 to 100"),
        ({"producersPerTopic": 400}, "400 producers", "producers per topic from 400 to 16"),
        ({"subscriptionsPerTopic": 500}, "500 consumers", "consumer groups per topic from 500 to 16"),
        ({"consumerPerSubscription": 500}, "500 consumers", "consumers per group from 500 to 16"),
    ],
)
def test_a_load_that_is_too_large_needs_the_option(
    tmp_path: Path, changes: dict[str, int], excess: str, scaled: str
) -> None:
    error = rejected(tmp_path, FILE | changes)
    assert excess in error.observed and "--scale-down" in error.do
    assert scaled in loaded(tmp_path, FILE | changes, cores=2).scale


def test_an_existing_cluster_gets_nothing_that_stock_kafka_rejects(tmp_path: Path) -> None:
    found = loaded(tmp_path, FILE, ExistingWorkload)
    assert ([mode.acks for mode in found.modes], found.topic.settings, found.topic.partitions) == (["1", "all"], {}, 6)


@pytest.mark.parametrize(
    ("changes", "advised"),
    [
        ({"messageSize": 20}, {"messageSize": 64}),
        ({"consumerBacklogSizeGB": 100}, {"consumerBacklogSizeGB": 0}),
        ({"testDurationMinutes": 1440}, {"testDurationMinutes": 600}),
        ({"warmupDurationMinutes": 90}, {"warmupDurationMinutes": 60}),
    ],
)
def test_the_advice_for_a_load_that_cannot_be_expressed_works(
    tmp_path: Path, changes: dict[str, int], advised: dict[str, int]
) -> None:
    error = rejected(tmp_path, FILE | changes)
    assert "OpenMessaging Benchmark workload" in error.what
    assert all(f"`{key}: {value}`" in error.observed for key, value in changes.items())
    assert {key: int(value) for key, value in re.findall(r"`(\w+): (\d+)`", error.do)} == advised
    loaded(tmp_path, FILE | changes | advised)


def test_a_mistake_is_named_in_the_terms_of_the_file(tmp_path: Path) -> None:
    assert "messageSize: expected a number" in rejected(tmp_path, FILE | {"messageSize": "large"}).observed
    assert "producerRate" in rejected(tmp_path, FILE | {"producerRat": 5}).observed
    assert "driver file" in rejected(tmp_path, {"name": "Kafka", "driverClass": "a.Driver"}).observed


def test_a_stray_key_does_not_make_our_workload_foreign(tmp_path: Path) -> None:
    ours = yaml.safe_load((project_root() / "campaigns" / "quiet.yaml").read_text())
    error = rejected(tmp_path, ours | {"messageSize": 100})
    assert "messageSize" in error.observed and "OpenMessaging" not in str(error)


def test_the_documented_campaign_adds_the_settings_of_a_driver(tmp_path: Path) -> None:
    page = (project_root() / "docs" / "reference" / "input-files.md").read_text()
    text = re.findall(r"### OpenMessaging.*?```yaml\n(.*?)```", page, re.S)[0]
    (tmp_path / yaml.safe_load(text)["parts"][0]["workload"]).write_text(yaml.safe_dump(FILE))
    found = loaded(tmp_path, yaml.safe_load(text))
    assert (found.load.rate, found.load.settings["linger.ms"]) == (20000, "1")
