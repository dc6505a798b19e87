"""The procedure "Rescue the quorum" in docs/operations/controllers.md. RescueTest has the cases of damaged files."""

from collections.abc import Sequence

from harness.cluster.node import METADATA, KafkaNode
from harness.cluster.server_properties import AUTO_JOIN
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks
from harness.recording.log_errors import Allowed
from system_tests.lib import acks, backups, controllers, expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.failed_starts import EXITS, LOST_METADATA, start_fails, wait_exit
from system_tests.lib.outages import EVERY_ORDER, SECONDS, TWO_SITES

_LOST_LEADER = Allowed(
    r"Unexpected error BROKER_NOT_AVAILABLE in (ADD|REMOVE)_RAFT_VOTER response",
    "a joining controller can first ask the lost leader that it remembers; it then finds the new one",
)
_FORMER_VOTER = Allowed(
    r"Unexpected error VOTER_NOT_FOUND in UPDATE_RAFT_VOTER response",
    "an old controller announces its address as a voter until it has fetched the records of the rescue",
)
_ALLOWED = (*outages.ALLOWED, EXITS, _LOST_LEADER, _FORMER_VOTER)
_ASSIGNMENT = [[1, 2], [2, 1]]
_BOOTSTRAP = "controller.quorum.bootstrap.servers"
_ELECTED = "Completed transition to Leader"
_FORMAT = "kafka-storage.sh format"
_REBUILD = "rescue.sh rebuild"
_SECOND = "It stops instead of leading a second quorum"
_RIVAL = Allowed(r"leads another quorum of this cluster", "the test starts a second quorum")


class Rescue(RackTest):
    """Every test ends by writing again and reading all acknowledged records."""

    def test_one_rack_of_three_survives(self) -> None:
        """The first attempt is interrupted, and one new controller is first formatted as a quorum of its own."""
        with self.racks(self.spec("a:1,b:1,c:1", 3, settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            sent = self._fill(kafka, "orders", EVERY_ORDER, min_insync_replicas=2, min_insync_racks=3)
            first, second, third = kafka.kafka.select("controllers")
            refused = controllers.attempt(kafka, first, _REBUILD, COPY=first.data_dir)
            assert refused.code == 1 and "A running node uses" in refused.err, refused
            kafka.kafka.kill("all")
            for node in kafka.kafka.select(["rack:b", "rack:c"]):
                controllers.lose_disk(node)

            copy = controllers.copy_metadata(controllers.newest(kafka, kafka.kafka.select("rack:a")), first)
            controllers.run(kafka, first, _REBUILD, COPY=copy)
            first.host.run(["mv", f"{first.data_dir}/{METADATA}", f"{first.data_dir}/{METADATA}.rescued"])
            first.start()
            wait_exit(first, "A rescue of the controller quorum was interrupted")
            controllers.run(kafka, first, _REBUILD, COPY=copy)
            kafka.kafka.start("rack:a")

            cluster = f"--cluster-id={kafka.kafka.state.cluster_id}"
            assert third.tool("kafka-storage.sh", "format", cluster, "-c", third.properties_file, "-s").code == 0
            start_fails(kafka, third.name, _SECOND)
            controllers.leave_quorum(kafka, third)
            for node in (second, kafka.node("b1"), kafka.node("c1")):
                controllers.run(kafka, node, _FORMAT)
            kafka.kafka.start("all")
            kafka.kafka.stop(first.name)  # The quorum now needs the new voters.
            self.topics(kafka).create("later", [[1]])
            self._expect_working(kafka, orders=sent)

    def test_a_broker_has_the_only_copy_and_two_old_controllers_return(self) -> None:
        """The two are a majority of the voters that their logs name."""
        with self.racks(self.spec("a:1,b:1,c:0", 3, settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            sent = self._fill(kafka, "orders", _ASSIGNMENT, **TWO_SITES)
            kafka.kafka.kill("all")
            first, *old = kafka.kafka.select("controllers")
            controllers.lose_disk(first)
            copy = controllers.copy_metadata(controllers.newest(kafka, kafka.kafka.select("brokers")), first)
            controllers.run(kafka, first, _REBUILD, COPY=copy)
            kafka.kafka.start([first.name, "a1", "b1"])
            newer = self._fill(kafka, "newer", _ASSIGNMENT, **TWO_SITES)

            names = [node.name for node in old]
            elections = kafka.logged("controllers", _ELECTED, ["server.log"])
            kafka.kafka.start(names)
            controllers.wait_voters(kafka, [first, *old])
            later = kafka.logged("controllers", _ELECTED, ["server.log"])
            assert not [line for line in later if line not in elections and _is_old_epoch(line)], later
            self._expect_working(kafka, orders=sent, newer=newer)

    def test_all_controllers_get_new_addresses(self) -> None:
        """No disk is lost. A second controller is rebuilt by mistake, and starts without knowing the others."""
        with self.racks(self.spec("a:1,b:1,c:0", 3, settings=acks.CALM), (*_ALLOWED, _RIVAL), shared=False) as kafka:
            sent = self._fill(kafka, "orders", _ASSIGNMENT, **TWO_SITES)
            kafka.kafka.kill("all")
            everyone = kafka.kafka.select("controllers")
            addresses = {node: f"{node.node.address}:{node.node.port + 100}" for node in everyone}
            for node in kafka.kafka.select("all"):
                controllers.configure(node, {_BOOTSTRAP: ",".join(addresses.values())})
            for node, address in addresses.items():
                controllers.configure(node, {"listeners": f"CONTROLLER://{address}"})

            chosen = controllers.newest(kafka, everyone)
            twin = next(node for node in everyone if node != chosen)
            controllers.run(kafka, twin, _REBUILD, COPY=twin.data_dir)
            for _ in range(2):  # The second run raises the epoch, so that the brokers never follow the other one.
                controllers.run(kafka, chosen, _REBUILD, COPY=chosen.data_dir)
            controllers.configure(twin, {_BOOTSTRAP: addresses[twin]})
            chosen.start()  # The harness would wait at the old port.
            kafka.kafka.start("brokers")
            twin.start()
            controllers.wait_warning(kafka, "status", "second-quorum", f"{twin.node.id} at {addresses[twin]}", code=1)
            twin.kill()
            controllers.configure(twin, {_BOOTSTRAP: ",".join(addresses.values())})
            controllers.leave_quorum(kafka, twin)
            for node in everyone:
                node.start()
            controllers.wait_voters(kafka, everyone)
            stored = {id_: voter["endpoints"] for id_, voter in controllers.voters(kafka).items()}
            assert stored == {node.node.id: [f"CONTROLLER://{address}"] for node, address in addresses.items()}
            chosen.kill()
            self.topics(kafka).create("later", [[1]])
            self._expect_working(kafka, orders=sent)

    def test_nodes_with_both_roles_are_rescued_twice(self) -> None:
        """The first rescue gives the brokers votes, and is run on two of them. The second follows two lost disks."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            sent = self._fill(kafka, "orders", EVERY_ORDER, min_insync_replicas=2, min_insync_racks=3)
            plain = self._fill(kafka, "plain", [[2, 3, 1]], min_insync_replicas=2, min_insync_racks=1)
            kafka.kafka.kill("all")
            nodes = kafka.kafka.select("brokers")
            _give_both_roles(nodes)
            chosen = controllers.newest(kafka, nodes)
            twin = next(node for node in nodes if node != chosen)
            for node in (chosen, twin):
                controllers.run(kafka, node, _REBUILD, COPY=node.data_dir)
            kafka.kafka.start(chosen.name)
            start_fails(kafka, twin.name, _SECOND)
            controllers.leave_quorum(kafka, twin)
            kafka.kafka.start("brokers")
            controllers.wait_voters(kafka, nodes)
            kafka.kafka.wait_in_sync(SECONDS)

            kafka.kafka.kill("brokers")
            survivor, *lost = nodes
            for node in lost:
                controllers.lose_disk(node)
            refused = controllers.attempt(kafka, lost[0], _REBUILD, COPY=controllers.copy_metadata(survivor, lost[0]))
            assert refused.code == 1 and "has lost a log directory" in refused.err, refused
            controllers.run(kafka, survivor, _REBUILD, COPY=survivor.data_dir)
            kafka.kafka.start(survivor.name)
            wait_for("the lost brokers to be fenced", lambda: len(kafka.kafka.view().racks) == 1, SECONDS, every=0.5)
            election = ("--election-type", "unclean", "--topic", "plain", "--partition", "0")
            kafka.tool("kafka-leader-election.sh", *election, seconds=SECONDS)
            for node in lost:
                controllers.run(kafka, node, _FORMAT)
            kafka.kafka.start("brokers")
            controllers.wait_voters(kafka, nodes)
            self._expect_working(kafka, orders=sent, plain=plain)
            kafka.kafka.kill("brokers")  # The last node would wait for a quorum to shut down.

    def test_a_stale_copy_stops_the_brokers_and_a_snapshot_alone_is_enough(self) -> None:
        """The only controller is lost twice."""
        settings = acks.CALM | {"metadata.log.max.snapshot.interval.ms": 2000}
        with self.racks(self.spec("a:1,b:1", settings=settings), _ALLOWED, shared=False) as kafka:
            controller, brokers = kafka.node("ctrl-1"), kafka.kafka.select("brokers")
            sent = self._fill(kafka, "orders", _ASSIGNMENT, **TWO_SITES)
            controller.pause()
            stale = controllers.copy_metadata(controller, controller, "stale")
            controller.resume()
            newer = self._fill(kafka, "newer", _ASSIGNMENT, **TWO_SITES)
            kafka.kafka.kill("all")
            controllers.lose_disk(controller)
            controllers.run(kafka, controller, _REBUILD, COPY=stale)
            controller.start()
            start_fails(kafka, "b1", LOST_METADATA)

            kafka.kafka.kill("all")
            backups.give_metadata(controllers.newest(kafka, brokers), kafka.kafka.select("all"))
            controllers.run(kafka, controller, _REBUILD, COPY=controller.data_dir)
            kafka.kafka.start("all")
            kafka.kafka.wait_in_sync(SECONDS)

            self._wait_snapshot_of_all_changes(kafka, brokers[0])
            kafka.kafka.kill("all")
            controllers.lose_disk(controller)
            copy = controllers.copy_metadata(max(brokers, key=_snapshot_end), controller)
            controller.host.run(["find", copy, "-name", "*.log", "-delete"])
            controllers.run(kafka, controller, _REBUILD, COPY=copy)
            kafka.kafka.start("all")
            self._expect_working(kafka, orders=sent, newer=newer)

    def _wait_snapshot_of_all_changes(self, kafka: KafkaRacks, node: KafkaNode) -> None:
        def last_change() -> int:
            files = (n.host.read(f"{n.data_dir}/rackspan-metadata-commit") for n in kafka.kafka.select("all"))
            return max(int(text.split()[0]) for text in files)

        wait_for(f"a snapshot on {node.name}", lambda: _snapshot_end(node) > last_change() + 4, SECONDS)

    def _fill(self, kafka: KafkaRacks, topic: str, assignment: Sequence[Sequence[int]], **settings: int) -> Acks:
        self.topics(kafka).create(topic, assignment, **settings)
        sent = self.produce(kafka, topic, topic)
        expect.all_acknowledged(sent, 20)
        return sent

    def _expect_working(self, kafka: KafkaRacks, **topics: Acks) -> None:
        kafka.kafka.wait_in_sync(SECONDS)
        for topic, sent in topics.items():
            again = self.produce(kafka, f"{topic}-again", topic)
            expect.all_acknowledged(again, 20)
            expect.once_each([sent, again], self.read(kafka, topic))


def _give_both_roles(brokers: Sequence[KafkaNode]) -> None:
    addresses = {node: f"{node.node.address}:{node.node.port + 100}" for node in brokers}
    shared = {"process.roles": "broker,controller", _BOOTSTRAP: ",".join(addresses.values()), AUTO_JOIN: "true"}
    for node, address in addresses.items():
        controllers.configure(node, shared | {"listeners": f"PLAINTEXT://{node.node.endpoint},CONTROLLER://{address}"})


def _snapshot_end(node: KafkaNode) -> int:
    names = node.host.run(["ls", f"{node.data_dir}/{METADATA}"]).split()
    return max((int(name.split("-")[0]) for name in names if name.endswith(".checkpoint")), default=0)


def _is_old_epoch(line: str) -> bool:
    """Tells whether the first state in a log line has an epoch from before the rescue."""
    return int(line.split("epoch=")[1].split(",")[0]) < 1_000_000
