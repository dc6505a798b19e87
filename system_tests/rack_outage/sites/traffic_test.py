"""The traffic between two sites that kafka-racks.sh reports is the traffic that the router between them counts."""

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
from system_tests.lib.kafka_racks import TO_STOCK, ask
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.prometheus import Prometheus, has_prometheus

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
    def test_reports_match_the_router(self) -> dict[str, Any]:
        """Returns the reported and the counted bytes of each step."""
        spec = self.spec("a:1,b:3", backend="netns", profile="kafka-defaults", settings=SETTINGS)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            self.kafka = kafka
            self.results: dict[str, Any] = {}
            for name, (assignment, settings) in TOPICS.items():
                self.topics(kafka).create(name, assignment, **settings)
            with steady_load(kafka.bootstrap):
                off = self.check_traffic("relay off")
                printed.run(kafka.node("a1"), printed.page("two-sites.md", kafka.bootstrap), "relay.enable=true")
                on = self.check_traffic("relay on")
            assert off["relay"]["off"] == on["relay"]["on"] == [1, 2, 3, 4], (off, on)
            assert is_near(off["bytesPerSecond"]["withRelay"], on["bytesPerSecond"]["now"]), (off, on)
            assert is_near(on["bytesPerSecond"]["withoutRelay"], off["bytesPerSecond"]["now"]), (off, on)
            assert [topic["topic"] for topic in on["topics"] if not topic["relayApplies"]] == ["one-rack"], on
            assert kafka.metric(RACK_BYTES, from_rack="b", to_rack="b") > 0, "nothing was relayed"

            # Broker 3 is the relay of `one-follower` although it is leaving. A broker that is down is none.
            leaving = self.check_move("a running broker is emptied", 3)
            kafka.kafka.stop("b3")
            assert is_near(self.check_move("a stopped broker is emptied", 4), 2 * leaving), self.results

            kafka.tool(*TO_STOCK, "--remove", seconds=SECONDS)  # The relay's setting does not prevent a rollback.
            _, idle = ask(kafka, "traffic", "--for", "1s")
            assert not any(topic["relayApplies"] for topic in idle["topics"]), idle
            assert (idle["bytesPerSecond"]["now"], idle["warnings"][0]["kind"]) == (0, "brokers-down"), idle
            if has_prometheus():
                self.check_dashboard()
        return self.results

    def check_traffic(self, step: str) -> dict[str, Any]:
        """Compares the rate of each direction, and returns the document."""
        began, before = time.monotonic(), sent_by_sites()
        code, report = ask(self.kafka, "traffic", "--for", "15s")
        seconds, after = time.monotonic() - began, sent_by_sites()
        counted = {site: round((after[site] - before[site]) / seconds) for site in SITES}
        reported = {link["from"]: link["bytesPerSecond"]["now"] for link in report["links"]}
        self.results[step] = {"reported": reported, "counted": counted}
        self.logger.info("%s: %s", self.results[step], report)
        assert code == 0 and all(is_near(reported[site], counted[site]) for site in SITES), (self.results, report)
        return report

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

    def check_move(self, step: str, broker: int) -> int:
        """Empties a broker, compares the bytes that left site a with the plan, and returns the planned ones."""
        before = sent_by_sites()["a"]
        code, plan = ask(self.kafka, "rebalance", "--empty", str(broker), "--throttle", "50000000")
        counted = sent_by_sites()["a"] - before
        self.results[step] = {"copied": plan["bytes"], "reported": plan["bytesBetweenRacks"], "counted": counted}
        self.logger.info("%s: %s", step, self.results[step])
        assert code == 0 and is_near(plan["bytesBetweenRacks"], counted), (self.results, plan)
        return int(plan["bytesBetweenRacks"])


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
