"""A planned move discards no record that only the leader has, unless the operator says so."""

from functools import partial

from harness.common.wait import wait_for
from harness.faults.network import cut
from system_tests.lib import expect, values
from system_tests.lib.base import RackTest
from system_tests.lib.electable_set import is_led
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.site_operator import Operator

RACKS = "q:0,a:1,b:1"


class OnlyCopy(RackTest):
    """Broker 1 leads, and acknowledges records with acks=1 while broker 2 cannot copy them."""

    def test_a_partition_waits_for_its_stopped_leader(self) -> None:
        """The follower returns first, and leads only the topic of which it has every record."""
        with self.racks(self.spec(RACKS), [expect.OVERTAKEN], shared=False) as kafka:
            logs = {}
            for topic in ("kept", "complete", "given-up"):
                self.topics(kafka).create(topic, [[1, 2]], min_insync_replicas=2, min_insync_racks=1)
                logs[topic] = values.write(kafka, topic, "both", 5)
            kafka.kafka.stop("b1")
            logs["kept"] += values.write(kafka, "kept", "one", 5, acks="1")
            values.write(kafka, "given-up", "one", 5, acks="1")
            kafka.kafka.stop("a1", seconds=SECONDS)
            kafka.kafka.start("b1")
            wait_for("broker 2 to lead", partial(is_led, kafka, "complete", 2), SECONDS)
            assert is_led(kafka, "kept", 2) is not True, "the follower was elected without the records"
            operator = Operator(kafka, "b1")
            operator.wait(0, "given-up", "recover", "--topic", "given-up", "--elect", "--accept-data-loss")
            kafka.kafka.start("a1")
            values.expect_logs(kafka, logs)

    def test_a_leader_remembers_its_records_after_a_crash(self) -> None:
        with self.racks(self.spec(RACKS), [expect.OVERTAKEN], shared=False) as kafka:
            logs = {}
            for topic in ("kept", "complete"):
                self.topics(kafka).create(topic, [[1, 2]], min_insync_replicas=2, min_insync_racks=1)
                logs[topic] = values.write(kafka, topic, "both", 5)
            kafka.kafka.stop("b1")
            logs["kept"] += values.write(kafka, "kept", "one", 5, acks="1")
            for _ in range(2):
                kafka.kafka.kill("a1")
                kafka.kafka.start("a1")
                wait_for("broker 1 to lead", partial(is_led, kafka, "kept", 1), SECONDS)
            kafka.kafka.stop("a1", seconds=SECONDS)
            kafka.kafka.start("b1")
            wait_for("broker 2 to lead", partial(is_led, kafka, "complete", 2), SECONDS)
            assert is_led(kafka, "kept", 2) is not True, "the follower was elected without the records"
            kafka.kafka.start("a1")
            values.expect_logs(kafka, logs)

    @needs_networks
    def test_only_a_forced_drain_crosses_a_cut_link(self) -> None:
        spec = self.spec(RACKS, backend="netns", settings={"replica.lag.time.max.ms": 5000})
        with self.racks(spec, [expect.OVERTAKEN], shared=False) as kafka:
            operator, logs = Operator(kafka, "b1"), {}
            for topic in ("early", "complete"):
                self.topics(kafka).create(topic, [[1, 2]], **TWO_SITES)
                logs[topic] = values.write(kafka, topic, "both", 5)
            drain = ("drain", "1", "--state-file", operator.path("drain.json"))
            with cut(kafka.kafka, "a", "b", events=self.run):
                values.write(kafka, "early", "one", 5, acks="1")
                kafka.wait_in_sync("early", {1}, SECONDS)
                said = operator.expect(1, *drain)
                assert "acknowledged with acks=1" in said and "--force" in said, said
                assert (is_led(kafka, "early", 1), is_led(kafka, "complete", 2)) == (True, True)
                operator.expect(0, *drain, "--force", "--wait", "60")
            values.expect_logs(kafka, logs)
