"""Transactional franz-go producers with default settings leave a leader that was fenced behind a cut link."""

from contextlib import ExitStack

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.network import cut
from harness.load.process import LoadProcess
from harness.load.third_party_clients.registry import CLIENTS, Client
from system_tests.lib import outages
from system_tests.lib.base import RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.transactions import TRANSACTION_LOG, expect_committed
from system_tests.third_party_clients.client_group import runnable

TOPIC = "orders"
FENCED = 1
SETTINGS = {"transaction.state.log.num.partitions": 1}
MOST_REQUESTS = 100  # for one record; a producer that follows the broker's hint at itself sends thousands


class FencedLeader(RackTest):
    """Broker 1 in rack a leads the topic and the transaction log. The producers keep reaching it."""

    @needs_networks
    def test_franz_go_commits_at_the_successor(self) -> None:
        """The producers are idle during the failover, so only the errors of broker 1 can tell them of it."""
        clients = runnable([c for c in CLIENTS if c.library == "franz-go"])
        spec = self.spec("q:0,a:1,b:1,c:1", backend="netns", profile="kafka-defaults", settings=SETTINGS)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka, ExitStack() as running:
            topics = self.topics(kafka)
            topics.create(TRANSACTION_LOG, [[1, 2, 3]], cleanup_policy="compact", **TWO_RACKS)
            topics.create(TOPIC, [[1, 2, 3]], **TWO_RACKS)
            producers = {c.key: running.enter_context(self.transactor(kafka, c)) for c in clients}
            commit(producers)
            expect_committed(self, kafka, TOPIC, len(producers))

            with cut(kafka.kafka, "a", events=self.run):
                loaded = "Completed loading transaction metadata"
                wait_for("a successor", lambda: kafka.logged("b1", loaded) or kafka.logged("c1", loaded), SECONDS)
                requests = commit(producers)
            self.logger.info("produce requests for the commit during the cut: %s", requests)
            assert min(requests.values()) > 1, f"a producer did not write to broker {FENCED}: {requests}"
            assert max(requests.values()) <= MOST_REQUESTS, f"a producer retried without a pause: {requests}"
            kafka.kafka.wait_healthy(SECONDS)
            expect_committed(self, kafka, TOPIC, 2 * len(producers))

    def transactor(self, kafka: KafkaRacks, client: Client) -> LoadProcess:
        """Starts the client's program, which waits for its first transaction."""
        command = ["transact" if word == "VERB" else word for word in client.command]
        options = ["--bootstrap", kafka.bootstrap, "--topic", TOPIC, "--producer", client.key]
        return LoadProcess([*command, *options], self.folder / f"{client.key}.log")


def commit(producers: dict[str, LoadProcess]) -> dict[str, int]:
    """Lets each producer commit one record. Returns the number of produce requests that each has sent for it."""
    seen = {key: len(producer.lines) for key, producer in producers.items()}
    for producer in producers.values():
        producer.resume(SECONDS)
    return {key: p.wait_line("committed", SECONDS, seen[key])["produce_requests"] for key, p in producers.items()}
