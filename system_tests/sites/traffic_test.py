"""The traffic between two sites that kafka-racks.sh reports is the traffic that the router between them counts."""

from __future__ import annotations

import json
import os
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count
from pathlib import Path
from typing import Any

from confluent_kafka import Producer

from harness.common.wait import Pending, wait_for
from harness.spec.links import interface
from system_tests.lib import outages, printed
from system_tests.lib.base import RackTest
from system_tests.lib.kafka_racks import TO_STOCK
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.prometheus import Prometheus, has_prometheus
from system_tests.lib.site_operator import Operator

SITES = ("a", "b")
RECORD_BYTES, RECORDS_PER_SECOND = 20_000, 10  # of each partition
TOLERANCE = 0.2  # for protocol overhead, and because the router is read before and after the sample
# A busy machine must not look like a failed relay. Retention shrinks a log several times during each sample.
SETTINGS = {"replica.early.removal.lag.ms": 5000, "broker.early.fencing.enable": "false"}
SETTINGS |= {"log.initial.task.delay.ms": 0, "log.retention.check.interval.ms": 6000}
RETAINED = {"segment_bytes": 1 << 20, "retention_bytes": 1 << 20}
TOPICS: dict[str, tuple[list[list[int]], dict[str, int]]] = {
    "orders": ([[1, 2, 3]] * 4, TWO_SITES),
    "one-rack": ([[1, 2, 3]], {}),
    "one-follower": ([[1, 3]], TWO_SITES),
    "retained": ([[2, 1]] * 3, TWO_SITES | RETAINED),
}
RACK_BYTES = "kafka_server_ReplicaManager_RackBytesInPerSec_total"


class Traffic(RackTest):
    """Broker 1 is in site a, and brokers 2, 3 and 4 are in site b."""

    sampled_s = 3600.0  # The router would count the metrics.

    @needs_networks
    def test_reports_match_the_router(self) -> dict[str, tuple[float, float]]:
        """Returns the reported and the actual bytes of each step."""
        spec = self.spec("a:1,b:3", backend="netns", profile="kafka-defaults", settings=SETTINGS)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            self.kafka, self.operator = kafka, Operator(kafka, "a1")
            self.pairs: dict[str, tuple[float, float]] = {}
            for name, (assignment, settings) in TOPICS.items():
                self.topics(kafka).create(name, assignment, **settings)
            with steady_load(kafka.bootstrap):
                off = self.measure_traffic("relay off")
                printed.run(kafka.node("a1"), printed.page("two-sites.md", kafka.bootstrap), "relay.enable=true")
                wait_for("records to be relayed", lambda: kafka.metric(RACK_BYTES, from_rack="b", to_rack="b"), SECONDS)
                on = self.measure_traffic("relay on")
            self.note("forecast with the relay", off["bytesPerSecond"]["withRelay"], on["bytesPerSecond"]["now"])
            self.note("forecast without it", on["bytesPerSecond"]["withoutRelay"], off["bytesPerSecond"]["now"])

            # Broker 3 is the relay of `one-follower` although it is leaving. A broker that is down is none.
            leaving = self.measure_move("a running broker is emptied", 3)
            kafka.kafka.stop("b3")
            stopped = self.measure_move("a stopped broker is emptied", 4)

            self.operator.expect(0, *TO_STOCK[1:], "--remove")  # The relay's setting does not prevent a rollback.
            idle = self.ask("traffic", "--for", "1s")
            if has_prometheus():
                self.check_dashboard()

        assert all(is_near(*pair) for pair in self.pairs.values()), self.pairs
        assert is_near(stopped, 2 * leaving), self.pairs
        assert off["relay"]["off"] == on["relay"]["on"] == [1, 2, 3, 4], (off, on)
        assert [topic["topic"] for topic in on["topics"] if not topic["relayApplies"]] == ["one-rack"], on
        assert not any(topic["relayApplies"] for topic in idle["topics"]), idle
        assert (idle["bytesPerSecond"]["now"], idle["warnings"][0]["kind"]) == (0, "brokers-down"), idle
        return self.pairs

    def ask(self, *command: str) -> dict[str, Any]:
        """The document of a verb that must succeed."""
        document: dict[str, Any] = json.loads(self.operator.expect(0, *command, "-o", "json"))
        return document

    def note(self, step: str, reported: float, actual: float) -> None:
        """Keeps two figures that must be close."""
        self.pairs[step] = (reported, actual)
        self.logger.info("%s: %d reported, %d actual", step, reported, actual)

    def measure_traffic(self, step: str) -> dict[str, Any]:
        """Notes the rate of each direction, and returns the document."""
        began, before = time.monotonic(), sent_by_sites()
        report = self.ask("traffic", "--for", "15s")
        seconds, after = time.monotonic() - began, sent_by_sites()
        reported = {link["from"]: link["bytesPerSecond"]["now"] for link in report["links"]}
        for site in SITES:
            self.note(f"{step}, from {site}", reported[site], round((after[site] - before[site]) / seconds))
        return report

    def measure_move(self, step: str, broker: int) -> int:
        """Empties a broker, notes the bytes that left site a, and returns those of the plan."""
        before = sent_by_sites()["a"]
        plan = self.ask("rebalance", "--empty", str(broker), "--throttle", "50000000")
        self.note(step, plan["bytesBetweenRacks"], sent_by_sites()["a"] - before)
        return int(plan["bytesBetweenRacks"])

    def check_dashboard(self) -> None:
        """The panels of the followers' meters have a series for each pair of racks."""
        prometheus = Prometheus(self.test_context, self.kafka)
        prometheus.start()
        prometheus.wait_panels(of_followers=True)
        [query] = [query for query in prometheus.panels() if RACK_BYTES in query]

        def has_pairs() -> bool | Pending:
            pairs = {series["metric"]["from_rack"] + series["metric"]["to_rack"] for series in prometheus.query(query)}
            return pairs == {"ab", "ba", "bb"} or Pending(str(pairs))

        wait_for("all pairs of racks", has_pairs, SECONDS, every=1)
        prometheus.end()


def is_near(value: float, expected: float) -> bool:
    """True if both differ by at most the tolerance."""
    return abs(value - expected) <= TOLERANCE * expected


def sent_by_sites() -> dict[str, int]:
    """The bytes that each site has sent to the router, in whose network the test runs."""
    lines = (line.partition(":") for line in Path("/proc/thread-self/net/dev").read_text().splitlines()[2:])
    received = {name.strip(): int(counters.split()[0]) for name, _, counters in lines}
    return {site: received[interface(SITES, site)] for site in SITES}


@contextmanager
def steady_load(bootstrap: str) -> Iterator[None]:
    """Writes to all partitions at the same rate. The block starts once writes are acknowledged."""
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "log_level": 0})
    partitions = [(name, index) for name, (assignment, _) in TOPICS.items() for index in range(len(assignment))]
    value, stopping = os.urandom(RECORD_BYTES), threading.Event()

    def write_round() -> None:
        for name, index in partitions:
            producer.produce(name, value, partition=index)
        producer.poll(0)

    def write() -> None:
        began = time.monotonic()
        for number in count():
            if stopping.wait(began + number / RECORDS_PER_SECOND - time.monotonic()):
                return
            write_round()

    def flush() -> None:
        wait_for("the records to be acknowledged", lambda: not producer.flush(1) or Pending("some are not"), SECONDS)

    for _ in range(RECORDS_PER_SECOND):  # Cold brokers would delay records from before the sample into it.
        write_round()
        flush()
    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()
    flush()
