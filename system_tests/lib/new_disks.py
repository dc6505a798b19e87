"""Log directories that are replaced by empty, formatted ones."""

import re

from harness.cluster.node import KafkaNode
from harness.cluster.storage import meta_properties, random_id
from harness.ducktape_support.kafka_service import KafkaRacks


def format_new_disk(kafka: KafkaRacks, node: KafkaNode) -> None:
    """Deletes the data of a stopped node and formats its directory with Kafka's tool."""
    node.host.run(["find", node.data_dir, "-mindepth", "1", "-delete"])
    cluster = ("--cluster-id", kafka.kafka.state.cluster_id, "--config", node.properties_file)
    done = node.tool("kafka-storage.sh", "format", *cluster, "--no-initial-controllers", "--ignore-formatted")
    assert done.code == 0, done


def format_directory(node: KafkaNode, path: str) -> None:
    """Creates an empty log directory with a new id, in place of an existing one."""
    found = re.search(r"cluster\.id=(\S+)", node.host.read(f"{node.data_dir}/meta.properties"))
    assert found is not None
    node.host.run(["rm", "-rf", path])
    node.host.write(f"{path}/meta.properties", meta_properties(found[1], node.node.id, random_id()))
