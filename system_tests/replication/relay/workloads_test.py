"""Transactions, throttles and several log directories, with three replicas in a rack and several fetchers."""

import time
from contextlib import closing
from pathlib import Path
from typing import Any

from kafka import KafkaAdminClient

from harness.admin.reassignment import lead, reassign
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.process import nodes_down
from system_tests.lib import outages
from system_tests.lib.mounted_disks import set_log_dirs
from system_tests.lib.new_disks import format_directory
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.transactions import Transactions
from system_tests.lib.values import fill
from system_tests.replication.relay import meters
from system_tests.replication.relay.trials import ON, SECOND_DIRECTORY, RelayTest, Trials, wait_out_of_sync

ALL = [1, 2, 3, 4]
PARTITIONS = 3
INTERNAL = ("__consumer_offsets", "__transaction_state")
RATE = 200_000  # bytes per second of a throttle
SETTINGS = {
    "num.replica.fetchers": 3,
    "replica.fetch.stream.min.rtt.ms": 0,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    # A throttle lets one window's bytes and one response pass at once.
    "replication.quota.window.num": 2,
    "replica.fetch.max.bytes": 100_000,
}


class RelayWorkloads(RelayTest):
    """Broker 1 in rack a leads, also the coordinators' topics. Rack b has three brokers."""

    def test_all_replicas_stay_equal(self) -> dict[str, Any]:
        """Transactions, of which every third is aborted, run through the failures."""
        with self.racks(self.cluster("a:1,b:3", ON | SETTINGS), outages.ALLOWED, shared=False) as kafka:
            cluster, topics, trials = kafka.kafka, self.topics(kafka), Trials(self, kafka, "b")
            with trials.trial("start"):
                for topic in INTERNAL:
                    topics.create(topic, [ALL], **TWO_RACKS)
                topics.create("payments", [ALL] * PARTITIONS, **TWO_RACKS)
                trials.load("orders", [ALL] * PARTITIONS)
            relay, *mates = sorted(cluster.select("rack:b"), key=lambda broker: meters.traffic(broker).relayed)
            for side, broker in (("leader", 1), ("follower", mates[0].node.id)):
                with trials.trial(f"{side} throttle"):
                    self._fill_throttled(kafka, side, broker, relay.node.id, mates[0].node.id)

            with Transactions(kafka.bootstrap, "payments", PARTITIONS, 2000) as transactions:
                with trials.trial("transactions"):
                    transactions.wait_commits(10)
                trials.expect_no_fallback("leader throttle", "follower throttle", "transactions")
                second = f"{relay.host.root}/{SECOND_DIRECTORY}"
                with trials.trial("next relay", [relay.node.id]), nodes_down(cluster, relay.name, events=self.run):
                    wait_out_of_sync(kafka, relay.node.id)
                    meters.wait_relayed(mates)
                    format_directory(relay, second)
                    set_log_dirs(relay, relay.data_dir, second)
                with trials.trial("logs move between the relay's directories"):
                    _move_to(kafka, relay.node.id, second, ["orders", "payments"])
                with trials.trial("leader killed", [1]):
                    with nodes_down(cluster, "a1", events=self.run):
                        wait_out_of_sync(kafka, 1)
                    for topic in (*INTERNAL, "orders", "payments"):
                        lead(cluster, topic, range(PARTITIONS), SECONDS)
                transactions.stop()
                transactions.expect_outcomes()
            return trials.finish()

    def _fill_throttled(self, kafka: KafkaRacks, side: str, throttled: int, relay: int, new: int) -> None:
        """A new replica copies from its own rack, and no faster than the throttle of that side allows."""
        topics, topic, rate = self.topics(kafka), f"{side}-throttled", f"{side}.replication.throttled.rate"
        topics.create(topic, [[1, relay]], **{f"{side}_replication_throttled_replicas": "*"}, **TWO_RACKS)
        size = fill(kafka, topic, 50, 50_000)
        topics.set_broker(throttled, rate, RATE)
        before, start = meters.traffic(kafka.broker(new)), time.monotonic()
        reassign(kafka.kafka, topic, {0: [1, relay, new]})
        seconds, copied = time.monotonic() - start, meters.traffic(kafka.broker(new)) - before
        self.logger.info(f"{topic}: {size} bytes in {seconds:.1f} s, {copied}")
        assert copied.relayed >= size > 10 * copied.crossed, f"{size} bytes did not come from the relay: {copied}"
        assert size / seconds < 1.5 * RATE, f"{size} bytes passed the throttle in {seconds:.1f} s"


def _move_to(kafka: KafkaRacks, broker: int, directory: str, topics: list[str]) -> None:
    """Moves all but the first partition of each topic, so that one copy request spans both directories."""
    moved = [(topic, partition) for topic in topics for partition in range(1, PARTITIONS)]
    with closing(KafkaAdminClient(bootstrap_servers=kafka.kafka.alive_brokers())) as admin:
        admin.alter_replica_log_dirs({(*partition, broker): directory for partition in moved})
    folders = [Path(directory, f"{topic}-{partition}") for topic, partition in moved]
    wait_for(f"the logs to move to {directory}", lambda: all(folder.is_dir() for folder in folders), SECONDS)
