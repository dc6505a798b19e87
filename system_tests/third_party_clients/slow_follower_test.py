"""Streams, Connect and MirrorMaker 2 restore their state from a topic whose high watermark a follower holds back."""

import json
import shlex
import urllib.request
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from harness.cluster import log4j
from harness.common.wait import Pending, WaitTimeout, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.program_service import ProgramService
from harness.recording.log_errors import Allowed
from harness.spec.rackspan_level import at_level
from system_tests.lib import acks
from system_tests.lib.base import RackTest
from system_tests.lib.held_follower import HeldFollower, holding
from system_tests.third_party_clients.lines import LineProducer, TopicLines, differences

SECONDS = 180.0
STALE_S = 15.0  # time for a program to continue with stale state before the follower is released
SLOW = 3
WORDS, COUNTS = "streams-plaintext-input", "streams-wordcount-output"
CHANGELOG = "streams-wordcount-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog"
STRING = "org.apache.kafka.connect.storage.StringConverter"
LINES = [f"line {number}" for number in range(21)]
OVERTAKEN = Allowed(
    r"OutOfOrderSequenceException: (.* Expected sequence 0 for transactions v2|.* in partition streams-wordcount-)",
    "a transaction's first batches get CONCURRENT_TRANSACTIONS and a later one overtakes them; all are retried",
)
LAST_MARKER = Allowed(
    r"NotEnoughReplicasException: The size of the current ISR : 1 .* for partition \S+-changelog-0",
    "the last transaction marker still waits for the follower when the cluster stops, and is rejected then",
)
# Only the topic with the state has followers.
SINGLE: dict[str, object] = {
    "default.replication.factor": 1,
    "min.insync.replicas": 1,
    "offsets.topic.replication.factor": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
}
WORKER = {
    "plugin.discovery": "service_load",
    "offset.flush.interval.ms": 500,
    "scheduled.rebalance.max.delay.ms": 0,
    **{f"{name}.storage.replication.factor": 1 for name in ("config", "status")},
    "status.storage.partitions": 1,
}


@dataclass(frozen=True)
class _Cluster:
    """A cluster, the topic that holds a program's state, and the slow follower of that topic."""

    kafka: KafkaRacks
    state: str
    follower: HeldFollower

    def wait_follower_behind(self) -> None:
        """Waits until the state topic has acknowledged records above its high watermark."""

        def behind() -> bool | Pending:
            return self.kafka.metric(acks.ABOVE_PARTITION, topic=self.state) > 0 or Pending("none")

        wait_for(f"acknowledged records above the high watermark of {self.state}", behind, SECONDS, every=0.5)

    def restore(self, program: ProgramService, restoring: str, restored: str) -> None:
        """Holds the follower from the log line `restoring` until the line `restored`, or until the program stalls."""
        program.wait_printed(restoring, SECONDS)
        self.wait_follower_behind()
        with suppress(WaitTimeout):
            program.wait_printed(restored, STALE_S)
        self.follower.release()


class SlowFollower(RackTest):
    """A program writes its state with acks=-2 or under acks.all.scope and ends. Its successor must read all of it."""

    def test_streams_at_least_once(self) -> None:
        """A count survives the move of its task."""
        self.move_streams_task("at_least_once", acks.QUORUM)

    def test_streams_exactly_once(self) -> None:
        """The same with transactions."""
        self.move_streams_task("exactly_once_v2", acks.QUORUM)

    def test_streams_exactly_once_with_scope_at_level_1(self) -> None:
        """The same with acks=all, acks.all.scope on the changelog, and a leader that holds ListOffsets requests."""
        self.move_streams_task("exactly_once_v2", "all", level=1)

    def test_connect_keeps_source_offsets(self) -> None:
        """A restarted worker continues a file after the last line that it copied."""
        with self.cluster("connect-offsets", scope=True) as cluster:
            self.topics(cluster.kafka).create("lines", [[2]])
            source = self.folder / "in.txt"
            settings = {
                **WORKER,
                "bootstrap.servers": cluster.kafka.bootstrap,
                "group.id": "connect",
                "listeners": "HTTP://127.0.0.1:0",
                "key.converter": STRING,
                "value.converter": STRING,
                "plugin.path": next((cluster.kafka.kafka.distribution.home / "libs").glob("connect-file-*.jar")),
                "offset.storage.topic": cluster.state,
                **{f"{name}.storage.topic": f"connect-{name}" for name in ("config", "status")},
            }

            def start(name: str) -> ProgramService:
                return self.program(cluster.kafka, name, ["connect-distributed.sh"], settings)

            def write(lines: list[str]) -> None:
                with source.open("a") as file:
                    file.writelines(f"{line}\n" for line in lines)

            write(LINES[:-1])
            first = start("first")
            _create_file_source(first, source, "lines")
            _restart_copy(cluster, "lines", first, start, write)

    def test_mirror_maker_copies_once(self) -> None:
        """A restarted MirrorMaker continues after the last record that it copied. One cluster plays both sides."""
        with self.cluster("mm2-offsets.remote.internal", scope=True) as cluster:
            self.topics(cluster.kafka).create("news", [[2]])
            self.topics(cluster.kafka).create("remote.news", [[2]])
            settings = {
                **{f"{side}.{name}": value for side in ("main", "remote") for name, value in WORKER.items()},
                "remote.offset.storage.replication.factor": 1,
                **{f"{name}.bootstrap.servers": cluster.kafka.bootstrap for name in ("main", "remote")},
                "clusters": "remote, main",
                "remote->main.enabled": "true",
                "remote->main.topics": "news",
                **{f"emit.{name}.enabled": "false" for name in ("heartbeats", "checkpoints")},
                **{f"{name}.topic.replication.factor": 1 for name in ("heartbeats", "checkpoints", "offset-syncs")},
                "replication.factor": 1,
            }
            news = LineProducer(cluster.kafka.bootstrap, "news")

            def start(name: str) -> ProgramService:
                return self.program(cluster.kafka, name, ["connect-mirror-maker.sh"], settings)

            def write(lines: list[str]) -> None:
                news.write(lines)
                news.flush(SECONDS)

            write(LINES[:-1])
            _restart_copy(cluster, "remote.news", start("first"), start, write)

    def move_streams_task(self, guarantee: str, mode: str, level: int = 2) -> None:
        """Counts a word 100 times, once more without the follower, and once more in an instance without local state."""
        with self.cluster(CHANGELOG, scope=mode == "all", level=level) as cluster:
            kafka = cluster.kafka
            for topic in (WORDS, COUNTS):
                self.topics(kafka).create(topic, [[2]])
            command = ["kafka-run-class.sh", "org.apache.kafka.streams.examples.wordcount.WordCountDemo"]
            settings = {
                "bootstrap.servers": kafka.bootstrap,
                "processing.guarantee": guarantee,
                "producer.acks": mode,
                "commit.interval.ms": 200,
                "consumer.session.timeout.ms": 10_000,
                "producer.transaction.timeout.ms": 120_000,
            }
            words = LineProducer(kafka.bootstrap, WORDS)
            with closing(TopicLines(kafka.bootstrap, COUNTS)) as output:

                def counted(records: int) -> list[int] | Pending:
                    counts = [int.from_bytes(value) for _, value in output.records()]
                    return counts if len(counts) >= records else Pending(f"{len(counts)} of {records} counts")

                first = self.program(kafka, "first", command, settings)
                words.write(["word"] * 100)
                cluster.follower.release_until("100 counts", lambda: counted(100), SECONDS)
                cluster.follower.release()  # for the last transaction marker
                words.write(["word"])
                wait_for("101 counts", lambda: counted(101), SECONDS)
                if guarantee == "at_least_once":
                    first.end()
                else:  # the count is committed; a clean close would wait for the follower to get the marker
                    first.stop()
                second = self.program(kafka, "second", command, settings)
                cluster.restore(second, "Successfully joined group", "from PARTITIONS_ASSIGNED to RUNNING")
                words.write(["word"])
                counts = cluster.follower.release_until("102 counts", lambda: counted(102), SECONDS)
                second.stop()
            assert counts == list(range(1, 103)), f"the last counts of 102 words are {counts[-4:]}"

    @contextmanager
    def cluster(self, state: str, *, scope: bool, level: int = 2) -> Iterator[_Cluster]:
        """Runs three brokers with a compacted topic for the state, whose third replica is held."""
        spec = self.spec("a:1,b:1,c:1", **holding("c1", settings=SINGLE), **at_level(level))
        with self.racks(spec, [OVERTAKEN, LAST_MARKER], shared=False) as kafka:
            topics = self.topics(kafka)
            follower = HeldFollower(kafka.bootstrap, topics, SLOW, [1])
            scoped = {"acks_all_scope": acks.QUORUM} if scope else {}
            topics.create(state, [[1, 2, SLOW]], min_insync_replicas=2, cleanup_policy="compact", **scoped)
            follower.release()
            yield _Cluster(kafka, state, follower)

    def program(
        self, kafka: KafkaRacks, name: str, command: list[str], settings: Mapping[str, object]
    ) -> ProgramService:
        """Starts a script of the distribution with a properties file and an empty folder for local state."""
        distribution = kafka.kafka.distribution
        program = ProgramService(self.test_context, name)
        file = program.folder / f"{name}.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        environment = kafka.running()[0].jvm().tool_environment(str(program.folder / "logs"))
        environment["KAFKA_LOG4J_OPTS"] = log4j.option(distribution, name="connect-log4j2.yaml")
        environment["JDK_JAVA_OPTIONS"] = shlex.quote(f"-Djava.io.tmpdir={program.folder}")
        program.run([distribution.script(command[0]), *command[1:], str(file)], environment)
        return program


def _create_file_source(worker: ProgramService, file: Path, topic: str) -> None:
    url = worker.wait_printed(r"REST server listening at (http://127\.0\.0\.1:\d+)/", SECONDS)[1]
    worker.wait_printed("Finished starting connectors and tasks", SECONDS)
    worker.wait_printed("REST resources initialized", SECONDS)
    kind = "org.apache.kafka.connect.file.FileStreamSourceConnector"
    body = json.dumps({"connector.class": kind, "file": str(file), "topic": topic}).encode()
    headers = {"Content-Type": "application/json"}
    request = urllib.request.Request(f"{url}/connectors/source/config", body, headers, method="PUT")
    with urllib.request.urlopen(request, timeout=SECONDS) as response:
        assert response.status == 201, response.read()


def _restart_copy(
    cluster: _Cluster,
    target: str,
    first: ProgramService,
    start: Callable[[str], ProgramService],
    write: Callable[[list[str]], None],
) -> None:
    """Restarts a worker that has copied all lines but the last. The target must get each line once."""
    with closing(TopicLines(cluster.kafka.bootstrap, target)) as output:

        def copied(line: str) -> list[str] | Pending:
            found = [value.decode() for _, value in output.records()]
            return found if line in found else Pending(f"{len(found)} lines")

        wait_for("the first lines to be copied", lambda: copied(LINES[-2]), SECONDS)
        cluster.wait_follower_behind()
        first.end()
        second = start("second")
        restoring = f"Starting KafkaBasedLog with topic {cluster.state}"
        cluster.restore(second, restoring, "Source task finished initialization and start")
        write(LINES[-1:])
        found = cluster.follower.release_until("the last line to be copied", lambda: copied(LINES[-1]), SECONDS)
        second.end()
    assert found == LINES, differences(found, LINES)
