"""A spec means the same in the library as in `rackspan up`, and rack names need not look like host names."""

from pathlib import Path

import pytest

from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.distribution.known_settings import known_settings
from harness.distribution.locate import find
from harness.spec import kafka_settings
from harness.spec.cluster_spec import load
from harness.tests.support.notes import Notes

SPEC = """name: forms
racks: {EU_West: 1, dc1/rack2: 1}
controllers: 1
metrics: no
heap: {broker: 256M, controller: 128M}
broker:
  min.insync.racks: 2
  log.cleanup.policy: [compact, delete]
  plugin.version: 4.10
nodes: {eu-west1: {distribution: ./mine}}
"""


@pytest.mark.cluster
def test_topics_of_a_library_cluster_have_the_minimum_of_its_spec(
    home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "mine").symlink_to(find("rackspan").home)
    (tmp_path / "spec.yaml").write_text(SPEC)
    notes = Notes()
    with KafkaCluster.running(load(tmp_path / "spec.yaml"), progress=notes) as cluster:
        topics = Topics(cluster.bootstrap)
        topics.create("orders", [[1, 2]])
        cluster.wait_in_sync()
        config = topics.config("orders")
        assert (config["min.insync.racks"].value, config["cleanup.policy"].value) == ("2", "compact,delete")
        assert cluster.view().racks == {1: "EU_West", 2: "dc1/rack2"}
        assert [node.name for node in cluster.select("rack:dc1/rack2")] == ["dc1-rack2-1"]
        monkeypatch.chdir(home)
        assert KafkaCluster.open("forms").node("eu-west1").distribution.home == find("rackspan").home
    assert any(note.endswith("passed on for plugins: plugin.version") for note in notes.notes)


def test_no_setting_of_the_distribution_is_taken_for_a_misspelling() -> None:
    """A setting that fails here must be added to harness/spec/kafka_settings.txt."""
    names = known_settings(find("rackspan"))
    assert len(names.keys() & kafka_settings.types("broker").keys()) > 250
    for name in names:
        kafka_settings.check_name("broker", name)
