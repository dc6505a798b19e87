"""An operator inside a site follows docs/operations/two-sites.md while the link to the other site is cut."""

import json

from harness.common.wait import wait_for
from harness.faults.network import cut
from system_tests.lib import outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS, TWO_SITES
from system_tests.lib.site_operator import ASSIGNMENT, Operator, wait_leaders
from system_tests.lib.writers import Writers

TOPIC = "orders"
# A busy machine must not fence a site, because the tests assert where the leaders are.
SETTINGS = {**PATIENT, "broker.early.fencing.timeout.ms": 3000}


class CutLink(RackTest):
    """The only controller is in the first rack. Each test returns the seconds that the verbs took."""

    @needs_networks
    def test_with_the_controller_in_a_third_location(self) -> dict[str, float]:
        """Both sites keep running. No check says yes before the ISRs show the cut, and then site a takes over."""
        spec = self.spec("w:0,a:2,b:2", backend="netns", settings=SETTINGS | {"broker.session.timeout.ms": 60000})
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            a, writers = Operator(kafka, "a1"), Writers(self, kafka)
            writers.add(TOPIC, ASSIGNMENT, "all", **TWO_RACKS)
            writers.wait_writable()
            writers.pause()  # An idle partition keeps its ISR.
            kafka.wait_in_sync(TOPIC, seconds=SECONDS)
            with cut(kafka.kafka, "a", "b", events=self.run):
                status = json.loads(a.expect(3, "status", "-o", "json"))
                assert (status["unreachableBrokers"], status["cutOffRacks"]) == ([3, 4], ["b"]), status
                a.expect(3, "ok-to-stop", "2")
                writers.resume()
                a.expect(3, "preflight", "--level", "0", "--remove")
                a.expect(0, *a.documented("audit"))
                a.expect(0, "recover")
                wait_for("the ISRs to shrink", lambda: max(map(len, kafka.in_sync(TOPIC).values())) == 2, SECONDS)
                advice = a.wait(1, "drain --rack b --wait 60", *a.documented("status"))
                assert "link from here to rack b is cut" in advice and "accepted with acks=1" in advice, advice
                a.expect(0, *a.documented("drain --rack"))
                a.wait(0, "Degraded 1 topic", *a.documented("degrade"))
                writers.wait_writable()
                kafka.wait_in_sync(TOPIC, {1, 2}, SECONDS)
                assert set(kafka.kafka.view().racks) == {1, 2, 3, 4}, "a broker was fenced"
            kafka.wait_in_sync(TOPIC, seconds=SECONDS)
            a.expect(0, *a.documented("restore"))
            a.wait(0, "4 partitions", *a.documented("ledger"))
            a.expect(0, *a.documented("drain --undo"))
            wait_leaders(kafka, TOPIC, [1, 2, 3, 4])
            writers.finish()
        return a.seconds

    @needs_networks
    def test_with_the_controller_in_a_site(self) -> dict[str, float]:
        """Site a continues. Site b has stale metadata, says so, and is not used by a host that reaches both sites."""
        spec = self.spec("a:1,b:1,w:1", backend="netns", settings=SETTINGS)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            a, b, outside = (Operator(kafka, node) for node in ("a1", "b1", "w1"))
            self.topics(kafka).create(TOPIC, [[1, 2], [2, 1]], **TWO_SITES)
            with cut(kafka.kafka, "b", "a", one_way=True, events=self.run):
                a.wait(1, "Rack b is down", "status")
                assert "Rack b is down" in outside.expect(1, "status")
                with cut(kafka.kafka, "b", "w", events=self.run):
                    said = b.expect(3, *b.documented("degrade"))
                    assert "quorum is not available" in said and "brokers 1, 3" in said, said
                    assert "may be out of date" in b.run("recover").out
                a.expect(0, *a.documented("degrade"))
                a.expect(0, *a.documented("restore"))
            kafka.wait_in_sync(TOPIC, seconds=SECONDS)
        return b.seconds
