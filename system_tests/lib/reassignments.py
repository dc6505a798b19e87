"""Reassignments with Kafka's own tool."""

import json

from harness.ducktape_support.kafka_service import KafkaRacks


def cancelled(kafka: KafkaRacks, topic: str, replicas: list[int]) -> str:
    """Cancel the reassignment of partition 0 with the tool; return its output."""
    node = kafka.node("a1")
    file = f"{node.properties_file}.reassignment.json"
    moves = {"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": replicas}]}
    node.host.write(file, json.dumps(moves))
    options = ("--cancel", "--preserve-throttles")  # Removing throttles would wait for brokers that are down.
    done = kafka.try_tool("kafka-reassign-partitions.sh", *options, "--reassignment-json-file", file)
    return done.out + done.err
