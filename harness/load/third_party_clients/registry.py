"""The third-party clients, and the reasons why this machine cannot run one."""

import shutil
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.distribution.locate import Distribution, find

Language = Literal["Java", "Python", "Node", "Go", "C"]


@dataclass(frozen=True)
class Client:
    """One client library. `key` names topics and producers, `title` is for readers, `ours` knows Rackspan's codes.

    `remedy` is a setting, and `remedy_options` make the program use it, without which the library has a defect
    after it gives records up. `short`: by default it gives a record up before a rack is back.
    `older_of` is the key of the same library's newest release.
    """

    key: str
    title: str
    language: Language
    ours: bool = False
    short: bool = False
    remedy: str = ""
    remedy_options: Mapping[str, str] = field(default_factory=dict)
    older_of: str = ""

    @property
    def library(self) -> str:
        """The name by which a program knows it, in any release."""
        return self.older_of or self.key

    @property
    def skip_reason(self) -> str:
        """The reason why it cannot be run here; "" if it can."""
        if self.language == "Java":
            try:
                libs = self.distribution.home / "libs"
            except RackspanError as e:
                return e.brief
            return "" if any(libs.glob("kafka-clients-*.jar")) else f"{_here(libs)} has no client library"
        if self.language == "Python":
            return ""
        if self.language == "C":
            return "" if shutil.which("kcat") else "kcat is not on PATH"
        if not self._program.is_file():
            return f"{_here(self._program)} was not built"
        return "" if self.language == "Go" or shutil.which("node") else "node is not on PATH"

    @property
    def distribution(self) -> Distribution:
        """The folder of a Java client's jars. Raises RackspanError."""
        if self.key in _JAVA_JARS:
            return Distribution(_JAVA_JARS[self.key])
        return find("rackspan" if self.ours else "stock")

    @property
    def command(self) -> list[str]:
        """The command line of the program, with `VERB` for its verb; not of Java clients."""
        if self.language == "Python":
            return [
                sys.executable,
                "-m",
                "harness.load.third_party_clients.python_client",
                "VERB",
                "--client",
                self.key,
            ]
        if self.language == "C":
            return [sys.executable, "-m", "harness.load.third_party_clients.kcat_client", "VERB"]
        if self.language == "Node":
            return ["node", str(self._program), "VERB", "--client", self.library]
        return [str(self._program), "VERB", "--client", self.library]

    @property
    def _program(self) -> Path:
        if self.language == "Node":
            return NODE_PROGRAM
        return _OLDER_GO_PROGRAM if self.older_of else GO_PROGRAM


BUILT = project_root() / "build" / "clients"
JAVA_3 = BUILT / "java-3"
NODE_PROGRAM = BUILT / "node" / "client.js"
GO_PROGRAM = BUILT / "go" / "client"
_OLDER_GO_PROGRAM = BUILT / "go-older" / "client"
_JAVA_JARS = {"java-3": JAVA_3, "java-newest": BUILT / "java-newest"}

CLIENTS = (
    Client("rackspan", "Rackspan's Java client", "Java", ours=True),
    Client("java-newest", "Apache Kafka's Java client, newest", "Java"),
    Client("java-4", "Apache Kafka's Java client", "Java"),
    Client("java-3", "Apache Kafka's Java client, 3.9", "Java"),
    Client("confluent-kafka", "librdkafka (confluent-kafka)", "Python"),
    # An idempotent producer of 3.0.12 that gives up a record it has sent drops its producer id, and never gets another.
    Client(
        "kafka-python",
        "kafka-python",
        "Python",
        remedy="enable_idempotence=False",
        remedy_options={"idempotence": "off"},
    ),
    Client("aiokafka", "aiokafka", "Python"),
    Client("kafkajs", "KafkaJS", "Node", short=True),
    # With idempotence, it never gives up a record that may be in the log.
    Client("franz-go", "franz-go", "Go", remedy="DisableIdempotentWrite()", remedy_options={"idempotence": "off"}),
    # Up to 1.21.6, it follows every leader hint (KIP-951), which it reads from 1.17 on.
    Client("franz-go-older", "franz-go, 1.17", "Go", older_of="franz-go"),
    Client("sarama", "sarama", "Go", short=True),
    Client("sarama-older", "sarama, 1.43", "Go", short=True, older_of="sarama"),
    Client("kcat", "kcat", "C"),
    Client("platformatic", "@platformatic/kafka", "Node", short=True),
)


def named(key: str) -> Client:
    """The client of that key. Raises KeyError."""
    return {c.key: c for c in CLIENTS}[key]


def _here(path: Path) -> str:
    return str(path.relative_to(project_root()))
