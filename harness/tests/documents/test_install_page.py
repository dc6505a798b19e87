"""The install page names the files of this build, and its first cluster enforces two racks."""

from __future__ import annotations

import os
import re
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from harness.common.wait import Pending, wait_for
from harness.distribution.locate import find
from harness.tests.support.kafka_tools import script, tool_environment
from harness.tests.support.markdown_pages import code_blocks, read

PAGE = "docs/operations/install.md"
RACKS = "abc"


def test_page_names_the_current_version() -> None:
    released = re.findall(r"^rackspan-kafka \((\S+)\)", read("kafka-patch/debian/changelog"))
    assert released and set(re.findall(r"\d+\.\d+\.\d+-\d+", read(PAGE))) == set(released)


def _free_addresses() -> dict[str, str]:
    """A loopback address for each host and port of the page."""
    names = [f"{host}-{rack}:{port}" for rack in RACKS for host, port in (("broker", 9092), ("controller", 9093))]
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in names]
        return {name: f"127.0.0.1:{bound.getsockname()[1]}" for name, bound in zip(names, sockets, strict=True)}


def _localize(text: str, addresses: dict[str, str]) -> str:
    return re.sub(r"\w+-[abc]:\d+", lambda match: addresses[match[0]], text)


def _node_files(folder: Path, addresses: dict[str, str]) -> Iterator[Path]:
    """Writes the page's two files for each rack, each with its own id, rack and host name."""
    for template in code_blocks(read(PAGE), "properties"):
        for index, rack in enumerate(RACKS):
            settings = dict(line.split("=", 1) for line in template.splitlines())
            node = int(settings["node.id"]) + index
            settings["node.id"] = str(node)
            settings["listeners"] = settings["listeners"].replace("-a:", f"-{rack}:")
            settings["log.dirs"] = str(folder / f"data-{node}")
            if "broker.rack" in settings:
                settings["broker.rack"] = rack
            file = folder / f"{node}.properties"
            file.write_text(_localize("".join(f"{key}={value}\n" for key, value in settings.items()), addresses))
            yield file


@pytest.mark.documents
@pytest.mark.cluster
@pytest.mark.slow
@pytest.mark.timeout(600)
def test_first_cluster_requires_two_racks(tmp_path: Path) -> None:
    home, addresses = find("rackspan").home, _free_addresses()
    ids, start, check = code_blocks(read(PAGE), "sh")
    env = {**os.environ, **tool_environment("rackspan", str(tmp_path / "logs")), "KAFKA_HEAP_OPTS": "-Xmx256m"}
    printing = ["bash", "-ec", _localize(ids, addresses) + '\necho "$CLUSTER_ID" "$VOTERS"']
    env["CLUSTER_ID"], env["VOTERS"] = subprocess.check_output(printing, cwd=home, env=env, text=True).split()
    # In the foreground the shell becomes the JVM, so that the test can end it.
    foreground = start.replace("bin/kafka-server-start.sh -daemon", "exec bin/kafka-server-start.sh")
    with ExitStack() as nodes:
        for file in _node_files(tmp_path, addresses):
            log = nodes.enter_context(file.with_suffix(".log").open("w"))
            node = subprocess.Popen(
                ["bash", "-ec", foreground], cwd=home, env={**env, "CONFIG": str(file)}, stdout=log, stderr=log
            )
            nodes.enter_context(node)
            nodes.callback(node.kill)

        def brokers_serve() -> bool | Pending:
            listed = script("kafka-broker-api-versions", "--bootstrap-server", addresses["broker-a:9092"]).stdout
            return listed.count("isFenced: false") == len(RACKS) or Pending(listed[:200])

        wait_for("three brokers", brokers_serve, 300, every=2, do=f"read the logs in {tmp_path}")
        verbose = _localize(check, addresses).replace("kafka-racks.sh status", "kafka-racks.sh status --verbose")
        done = subprocess.run(["bash", "-ec", verbose], cwd=home, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert re.search(r"^orders +1 +2 +2 +3 ", done.stdout, re.MULTILINE), done.stdout
