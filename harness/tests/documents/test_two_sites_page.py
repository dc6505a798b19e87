"""The cluster of the page on two sites keeps its groups and transactions running while a broker is down."""

from contextlib import closing
from pathlib import Path

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.common.wait import Pending, wait_for
from harness.tests.support.documented_cluster import started
from harness.tests.support.markdown_pages import code_blocks, read

PAGE = "docs/operations/two-sites.md"
BROKERS = [f"broker-{name}:9092" for name in ("a1", "a2", "b1", "b2")]
TOPIC, OFFSETS, TRANSACTIONS = "orders", "__consumer_offsets", "__transaction_state"
SECONDS = 60
# With three replicas, the loss of any broker stops a quarter of the coordinators. So many names include some of them.
GROUPS = [f"group-{number}" for number in range(16)]


@pytest.mark.documents
@pytest.mark.cluster
@pytest.mark.slow
@pytest.mark.timeout(600)
def test_one_failed_broker_stops_no_group(tmp_path: Path) -> None:
    audit = code_blocks(read(PAGE), "sh")[0]
    with started(PAGE, BROKERS, tmp_path) as cluster:
        bootstrap = cluster.env["BROKERS"]
        write_in_transaction(bootstrap, "before")  # This creates the topic with the default replicas.
        read_and_commit(bootstrap, "before")
        cluster.shell(audit)
        wait_in_sync(bootstrap, {1, 2, 3, 4})

        cluster.processes[BROKERS[-1]].kill()
        bootstrap = bootstrap.rpartition(",")[0]
        wait_in_sync(bootstrap, {1, 2, 3})
        cluster.shell(f"kafka-racks.sh status --bootstrap-server {bootstrap}")
        write_in_transaction(bootstrap, "after")
        read_and_commit(bootstrap, "after")
        for group in GROUPS:
            with closing(consumer(bootstrap, group)) as member:
                [committed] = member.commit(offsets=[TopicPartition(TOPIC, 0, 1)], asynchronous=False)
                assert committed.error is None, group


def consumer(bootstrap: str, group: str) -> Consumer:
    settings = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False, "log_level": 0}
    return Consumer({"bootstrap.servers": bootstrap, **settings})


def write_in_transaction(bootstrap: str, value: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "job", "log_level": 0})
    producer.init_transactions(SECONDS)
    producer.begin_transaction()
    producer.produce(TOPIC, value.encode())
    producer.commit_transaction(SECONDS)


def read_and_commit(bootstrap: str, value: str) -> None:
    """Joins a group, and expects this value after the group's last commit."""
    with closing(consumer(bootstrap, "readers")) as member:
        member.subscribe([TOPIC])
        record = member.poll(SECONDS)
        assert record is not None and record.value() == value.encode(), record and (record.error() or record.value())
        member.commit(message=record, asynchronous=False)


def wait_in_sync(bootstrap: str, brokers: set[int]) -> None:
    """Waits until these brokers are the ISR of every partition."""
    admin = AdminClient({"bootstrap.servers": bootstrap, "log_level": 0})

    def probe() -> bool | Pending:
        topics = admin.list_topics(timeout=SECONDS).topics
        partitions = [(name, p) for name in (TOPIC, OFFSETS, TRANSACTIONS) for p in topics[name].partitions.values()]
        other = {(name, *sorted(p.isrs)) for name, p in partitions if set(p.isrs) != brokers}
        return not other or Pending(str(other))

    wait_for(f"the ISRs to be {sorted(brokers)}", probe, SECONDS, every=1)
