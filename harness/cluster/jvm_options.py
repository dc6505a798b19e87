"""Flags of the JVMs, as the environment that Kafka's start scripts read."""

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

from harness.common.jvm_flags import QUICK, coverage_agent
from harness.distribution.locate import Distribution
from harness.spec.topology import Node

FULL = ("-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35")
# The serial collector has no pause goal. With a large young generation on shared cores, it pauses a follower until that
# leaves the ISR. Huge pages save page faults, and a kernel without them causes only a warning in the console log.
_QUICK_NODE = ("-Xmn32m", "-XX:+UseTransparentHugePages")
_COLLECTOR = re.compile(r"-XX:\+Use\w+GC")
NO_JMX = "-Djava.awt.headless=true"  # in place of the JMX agent, which scripts start where no option is set


@dataclass(frozen=True)
class JvmOptions:
    """Options of the JVMs of a cluster.

    `archive`: AppCDS archive (see class_archive.py); `agent`: jar and rules of the JMX exporter. `of_brokers`: the
    user's options, which take precedence.
    """

    mode: Literal["quick", "full"]
    archive: str | None = None
    agent: tuple[str, str] | None = None
    of_brokers: tuple[str, ...] = ()

    def flags(self) -> list[str]:
        """Performance flags: `quick` starts fast and suffices for function tests; `full` is for numbers."""
        flags = list(QUICK if self.mode == "quick" else FULL)
        if self.archive is not None:
            # An archive that does not fit is no error: the JVM runs without it.
            flags += [
                "-Xshare:auto",
                f"-XX:SharedArchiveFile={self.archive}",
                "-Xlog:disable",
                "-Xlog:all=error:stderr",
            ]
        return flags

    def environment(self, node: Node, logs_dir: str) -> dict[str, str]:
        """Environment of kafka-server-start.sh for a node."""
        agent = ""
        if self.agent is not None:
            jar, rules = self.agent
            agent = f"-javaagent:{jar}={node.address}:{node.metrics_port}:{rules}"
        flags = [*self.flags(), *(_QUICK_NODE if self.mode == "quick" else ())]
        own = self.of_brokers if node.role == "broker" else ()
        if any(map(_COLLECTOR.fullmatch, own)):  # a JVM does not start with two collectors
            flags = [flag for flag in flags if not _COLLECTOR.fullmatch(flag)]
        # Tests read only the current log files, so these must not roll by size.
        return option_variables(flags, [agent, *coverage_agent(), "-Dkafka.logs.file.size=1024GB", *own]) | {
            "KAFKA_HEAP_OPTS": f"-Xms{node.heap} -Xmx{node.heap}",
            "KAFKA_JMX_OPTS": NO_JMX,
            "EXTRA_ARGS": "-name kafkaServer",  # no log of garbage collections
            "LOG_DIR": logs_dir,
        }

    def tool_environment(self, logs_dir: str) -> dict[str, str]:
        """Environment of Kafka's short-lived tools: always quick."""
        # Callers read a tool's output, to which JDK_JAVA_OPTIONS would add a line.
        flags = JvmOptions("quick", None if _has_space(self.archive or "") else self.archive).flags()
        return {
            "KAFKA_HEAP_OPTS": "-Xmx256m",
            "KAFKA_JVM_PERFORMANCE_OPTS": " ".join(flags),
            "KAFKA_JMX_OPTS": NO_JMX,
            "KAFKA_OPTS": "",
            "LOG_DIR": logs_dir,
        }


def option_variables(performance: Sequence[str], others: Sequence[str] = ()) -> dict[str, str]:
    """The variables that pass options through Kafka's scripts to the JVM.

    The scripts split their variables at spaces. An option with a space goes to the Java launcher, which reads quotes.
    """
    variables = {
        name: " ".join(option for option in options if option and not _has_space(option))
        for name, options in (("KAFKA_JVM_PERFORMANCE_OPTS", performance), ("KAFKA_OPTS", others))
    }
    quoted = shlex.join(filter(_has_space, [*performance, *others]))
    return variables | {"JDK_JAVA_OPTIONS": quoted} if quoted else variables


def _has_space(option: str) -> bool:
    return any(map(str.isspace, option))


def agent_of(distribution: Distribution, placed: Distribution) -> tuple[str, str] | None:
    """Jar and rules of the distribution's JMX exporter as they lie at `placed`; None if it has none."""
    jar, rules = distribution.metrics_agent, distribution.metrics_rules
    if jar is None or not rules.is_file():
        return None
    there = [placed.home / path.relative_to(distribution.home) for path in (jar, rules)]
    return str(there[0]), str(there[1])
