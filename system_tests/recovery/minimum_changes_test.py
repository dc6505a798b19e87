"""A change of min.insync.racks during an outage does not weaken the guarantee of older records."""

import time
from functools import partial
from typing import Any

from harness.admin.cluster_defaults import set_default
from harness.admin.topics import MIN_RACKS
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import LoadService
from harness.faults.new_disk import replace_disk
from system_tests.lib import acks, expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.kafka_racks import ask
from system_tests.lib.outages import DEGRADE, SECONDS, TWO_RACKS, TWO_SITES
from system_tests.lib.writers import Writers

RECORDS = 20
GRACE_S = 10  # after the end of a degrade


class MinimumChanges(RackTest):
    """One broker in each rack."""

    def test_older_records_survive_the_loss_of_the_last_rack(self) -> None:
        """Racks c and b stop, each topic's minimum changes in another way, and rack a loses its disk. Only the records
        acknowledged during a degrade are lost, and the ledger marks their range as truncated.
        """
        with self.racks(self.spec("a:1,b:1,c:1", settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            topics, writers = self.topics(kafka), Writers(self, kafka)
            set_default(kafka.kafka.alive_brokers(), MIN_RACKS, "2")
            for topic in ("degraded", "expired", "restored", "lowered", "raised"):
                writers.add(topic, [[1, 2, 3]], "all", **TWO_RACKS)
            writers.add("by-default", [[1, 2, 3]], "all", min_insync_replicas=1)
            writers.add("two-sites", [[1, 2]], "all", **TWO_SITES)
            writers.wait_writable()
            writers.pause()
            kafka.kafka.stop("c1")
            kafka.kafka.stop("b1")
            kafka.wait_in_sync("two-sites", {1})

            topics = self.topics(kafka)
            for topic, duration in (("degraded", "1h"), ("restored", "1h"), ("two-sites", "1h"), ("expired", "5s")):
                outages.degrade(topics, topic, duration)
            topics.set("lowered", MIN_RACKS, 1)
            topics.set("raised", MIN_RACKS, 3)
            set_default(kafka.kafka.alive_brokers(), MIN_RACKS, "1")
            topics.unset("restored", DEGRADE)
            exposed = self.produce(kafka, "exposed", "two-sites", RECORDS, close_seconds=60)
            expect.all_acknowledged(exposed, RECORDS)
            wait_for("the degrade to expire", lambda: topics.own("expired", DEGRADE) is None, SECONDS)

            outages.crash(kafka, "a1")
            replace_disk(kafka.node("a1"))
            kafka.kafka.start(["a1", "b1", "c1"])
            outages.wait_leaders(kafka)
            kafka.kafka.wait_in_sync()
            first = len(writers.records("two-sites"))
            writers.resume()
            writers.wait_writable()
            writers.finish()
            expect.none_of(exposed, self.read(kafka, "two-sites"))
            marked = wait_for("the ledger to mark the range", partial(truncated_range, kafka, "two-sites"), SECONDS)
            assert (marked["from"], marked["truncatedAt"]) == (first, first), marked

    def test_a_leader_ends_a_degrade_without_the_controller(self) -> None:
        """The controller is down when the degrade expires, and the leader rejects writes in one rack again."""
        with self.racks(self.spec("a:1,b:1", settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create("orders", [[1, 2]], **TWO_SITES)
            producers = [
                self.producer(kafka, name, "orders", acks=mode, rate=10, retries=0)
                for name, mode in (("all", "all"), ("quorum", acks.QUORUM))
            ]
            kafka.kafka.stop("b1")
            kafka.wait_in_sync("orders", {1})
            outages.degrade(topics, "orders", "30s")
            end, degraded_ns = outages.degrade_end(topics, "orders"), time.time_ns()
            for producer in producers:
                acks.wait_acknowledged(producer, degraded_ns, 5)
            kafka.kafka.kill("ctrl-1")
            assert time.time() < end, "the controller was killed after the end of the degrade"

            late_ns = int((end + GRACE_S) * 1e9)
            for producer in producers:
                wait_for("records after the end", partial(has_sent, producer, late_ns), SECONDS)
                producer.process.pause()
                late = acks.wait_answered(producer).due(late_ns)
                expect.all_ended_with(late, len(late), expect.REFUSED)
            kafka.kafka.start(["ctrl-1", "b1"])
            kafka.kafka.wait_in_sync()
            expect.once_each([producer.end() for producer in producers], self.read(kafka, "orders"))


def has_sent(producer: LoadService, since_ns: int) -> bool:
    """Checks whether a producer has sent enough records after a moment."""
    return len(producer.records().due(since_ns)) >= RECORDS


def truncated_range(kafka: KafkaRacks, topic: str) -> dict[str, Any] | Pending:
    """Returns the first range in the ledger of a topic once it is marked as truncated."""
    ranges: list[dict[str, Any]] = ask(kafka, "ledger", topic)[1]["ranges"]
    return ranges[0] if ranges and ranges[0].get("truncatedAt") is not None else Pending(f"ranges {ranges}")
