"""Workload files of the OpenMessaging Benchmark as input of `rackspan bench`."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from harness.benchmark import campaign
from harness.benchmark.existing_workload import ExistingWorkload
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


def loaded(folder: Path, data: dict[str, Any], model: type[Workload] = Workload) -> Workload:
    file = folder / "6 Partitions_512b.yaml"
    file.write_text(yaml.safe_dump(data))
    (part,) = campaign.load(str(file), model).parts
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
    assert (found.load.compressibility, found.key_distribution, found.consume) == (0.7, "uniform", False)
    assert "not in turn" in found.about and "payloadFile" not in found.about


def test_an_existing_cluster_gets_nothing_that_stock_kafka_rejects(tmp_path: Path) -> None:
    found = loaded(tmp_path, FILE, ExistingWorkload)
    assert ([mode.acks for mode in found.modes], found.topic.settings, found.topic.partitions) == (["1", "all"], {}, 6)


@pytest.mark.parametrize(
    ("changes", "advised"),
    [
        ({"topics": 10}, {"topics": 1, "partitionsPerTopic": 60, "producersPerTopic": 30}),
        ({"partitionsPerTopic": 10000, "messageSize": 20}, {"partitionsPerTopic": 1000, "messageSize": 64}),
        ({"producerRate": 0}, {"producerRate": 10000}),
        ({"producerRate": 10000000, "producersPerTopic": 400}, {"producerRate": 100000, "producersPerTopic": 100}),
        ({"consumerPerSubscription": 4}, {"consumerPerSubscription": 1}),
        ({"subscriptionsPerTopic": 3}, {"subscriptionsPerTopic": 1}),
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
    assert ("`ramp`" in error.do) == ("producerRate" in changes)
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
