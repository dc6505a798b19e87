"""Starts a cluster from the properties files of a page, with the commands of the install page."""

import os
import re
import socket
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from harness.common.wait import Pending, wait_for
from harness.distribution.locate import find
from harness.tests.support.kafka_tools import script, tool_environment
from harness.tests.support.markdown_pages import code_blocks, read

INSTALL_PAGE = "docs/operations/install.md"
CONTROLLERS = ("controller-a:9093", "controller-b:9093", "controller-c:9093")
_ENDPOINT = r"\w+-[abc]\d?:\d+"


@dataclass
class DocumentedCluster:
    """Nodes are named by their host and port on the page, such as `broker-a:9092`."""

    addresses: dict[str, str]
    env: dict[str, str]
    processes: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict)

    def localize(self, text: str) -> str:
        """Replaces the page's hosts and ports by loopback addresses."""
        return re.sub(_ENDPOINT, lambda match: self.addresses[match[0]], text)

    def shell(self, commands: str) -> str:
        """Returns the output of commands that must succeed in the distribution's folder."""
        command, home = ["bash", "-ec", self.localize(commands)], find("rackspan").home
        done = subprocess.run(command, cwd=home, env=self.env, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout


@contextmanager
def started(page: str, brokers: Sequence[str], folder: Path) -> Iterator[DocumentedCluster]:
    """Runs three controllers and these brokers. The letter in a host name is its rack."""
    ids, start, _ = code_blocks(read(INSTALL_PAGE), "sh")
    env = {**os.environ, **tool_environment("rackspan", str(folder / "logs")), "KAFKA_HEAP_OPTS": "-Xmx256m"}
    home = find("rackspan").home
    cluster = DocumentedCluster(_free_addresses([*CONTROLLERS, *brokers]), env)
    env["PATH"] = f"{home / 'bin'}:{env['PATH']}"
    env["BROKERS"] = cluster.localize(",".join(brokers))
    env["CLUSTER_ID"], env["VOTERS"] = cluster.shell(ids + '\necho "$CLUSTER_ID" "$VOTERS"').split()
    # In the foreground the shell becomes the JVM, so that the test can end it.
    foreground = start.replace("bin/kafka-server-start.sh -daemon", "exec bin/kafka-server-start.sh")
    with ExitStack() as nodes:
        for template, names in zip(code_blocks(read(page), "properties"), (CONTROLLERS, brokers), strict=True):
            for index, name in enumerate(names):
                file = folder / f"{name.partition(':')[0]}.properties"
                file.write_text(cluster.localize(_properties(template, index, name, file.with_suffix(""))))
                log = nodes.enter_context(file.with_suffix(".log").open("w"))
                node = subprocess.Popen(
                    ["bash", "-ec", foreground], cwd=home, env={**env, "CONFIG": str(file)}, stdout=log, stderr=log
                )
                cluster.processes[name] = nodes.enter_context(node)
                nodes.callback(node.kill)

        def brokers_serve() -> bool | Pending:
            listed = script("kafka-broker-api-versions", "--bootstrap-server", cluster.addresses[brokers[0]]).stdout
            return listed.count("isFenced: false") == len(brokers) or Pending(listed[:200])

        wait_for("all brokers", brokers_serve, 300, every=2, do=f"read the logs in {folder}")
        yield cluster


def _free_addresses(names: Sequence[str]) -> dict[str, str]:
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in names]
        return {name: f"127.0.0.1:{bound.getsockname()[1]}" for name, bound in zip(names, sockets, strict=True)}


def _properties(template: str, index: int, name: str, data: Path) -> str:
    """The page's file with a node's own id, rack, host name and directory."""
    settings = dict(line.split("=", 1) for line in template.splitlines())
    settings["node.id"] = str(int(settings["node.id"]) + index)
    settings["listeners"] = re.sub(_ENDPOINT, name, settings["listeners"])
    settings["log.dirs"] = str(data)
    if "broker.rack" in settings:
        settings["broker.rack"] = name.partition("-")[2][0]
    return "".join(f"{key}={value}\n" for key, value in settings.items())
