"""Patches with a known effect, made from the sources of the current build, with the paths of Kafka's repository."""

from dataclasses import dataclass

from harness.common.paths import project_root
from harness.tests.judge.kafka_tests.custom_builds import diff


@dataclass(frozen=True)
class Planted:
    artifact: str
    folder: str
    source: str
    old: str
    new: str

    def write(self, folder):
        """Creates a patch folder, and returns it."""
        before = (project_root() / "build" / "kafka-src" / self.artifact / self.source).read_text()
        assert before.count(self.old) == 1, f"{self.source} has changed"
        folder.mkdir(parents=True)
        (folder / "planted.patch").write_text(
            diff(f"{self.folder}/{self.source}", before, before.replace(self.old, self.new))
        )
        return folder


_APPENDED = "updateLogEndOffset(lastOffset + 1);"
_STARTED = "this.previousBrokerEpoch = previousBrokerEpoch;"
GREETING = "Hello from a custom broker"

# The leader acknowledges acks=all without waiting for its followers.
LOSES_RECORDS = Planted(
    "kafka_2.13", "core/src/main/scala", "kafka/server/ReplicaManager.scala", " requiredAcks < 0 &&", " false &&"
)
ADDS_2_MS = Planted(
    "kafka-storage",
    "storage/src/main/java",
    "org/apache/kafka/storage/internals/log/LocalLog.java",
    _APPENDED,
    f"java.util.concurrent.locks.LockSupport.parkNanos(2_000_000);\n        {_APPENDED}",
)
LOGS_AT_START = Planted(
    "kafka-server",
    "server/src/main/java",
    "org/apache/kafka/server/BrokerLifecycleManager.java",
    _STARTED,
    f'logger.info("{GREETING}");\n        {_STARTED}',
)
