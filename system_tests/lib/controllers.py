"""The steps of docs/operations/controllers.md, which run the commands of that page on the hosts of nodes."""

import json
import re
import shlex
import tempfile
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from harness.backends.host import Output, exports
from harness.cluster.node import METADATA, KafkaNode
from harness.common.paths import project_root
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib.outages import SECONDS

_PAGE = project_root() / "docs" / "operations" / "controllers.md"


def attempt(kafka: KafkaRacks, node: KafkaNode, words: str, **variables: str) -> Output:
    """Runs the page's one code block that contains these words."""
    (block,) = (block for block in re.findall(r"```sh\n(.*?)```", _PAGE.read_text(), re.DOTALL) if words in block)
    known = {"CONFIG": node.properties_file, "CLUSTER_ID": kafka.kafka.state.cluster_id, "BROKERS": kafka.bootstrap}
    tools = shlex.quote(str(Path(node.distribution.script("kafka-storage.sh")).parent))
    # The page's sync would wait for the writes of the whole machine.
    start = f"{exports(node.tool_environment() | known | variables)}set -eu; PATH={tools}:$PATH; sync() {{ :; }}\n"
    return node.host.shell(start + block, seconds=2 * SECONDS)


def run(kafka: KafkaRacks, node: KafkaNode, words: str, **variables: str) -> str:
    """The same for commands that must succeed. Returns their output."""
    done = attempt(kafka, node, words, **variables)
    assert done.code == 0, f"{words} failed on {node.name}: {done}"
    return done.out


def configure(node: KafkaNode, settings: dict[str, str]) -> None:
    """Changes a node's settings for its next start. An empty value removes a setting."""
    lines = [line for line in node.host.read(node.properties_file).splitlines() if line.split("=")[0] not in settings]
    node.host.write(node.properties_file, "\n".join([*lines, *(f"{k}={v}" for k, v in settings.items() if v), ""]))


def lose_disk(node: KafkaNode) -> None:
    """Empties the directory of a stopped node."""
    node.host.run(["find", node.data_dir, "-mindepth", "1", "-delete"])


def leave_quorum(kafka: KafkaRacks, node: KafkaNode) -> None:
    """Sets the metadata log of a stopped controller aside, because it belongs to a second quorum."""
    run(kafka, node, 'mkdir "$BACKUP"', META=node.data_dir, BACKUP=f"{node.host.root}/second-quorum")


def newest(kafka: KafkaRacks, nodes: Iterable[KafkaNode]) -> KafkaNode:
    """Returns the node with the newest copy of the metadata log."""

    def end(node: KafkaNode) -> list[int]:
        return [int(n) for n in re.findall(r"(?:Epoch|End offset): +(\d+)", run(kafka, node, "inspect"))]

    return max(nodes, key=end)


def copy_metadata(source: KafkaNode, target: KafkaNode, name: str = "copy") -> str:
    """Copies a node's metadata log and its meta.properties to the target's host, and returns their directory."""
    copy = f"{target.host.root}/{name}"
    target.host.remove(copy)
    with tempfile.TemporaryDirectory() as folder:
        local = Path(folder, name)
        local.mkdir()
        for part in (METADATA, "meta.properties"):
            source.host.fetch(f"{source.data_dir}/{part}", str(local / part))
        target.host.send(str(local), copy)
    return copy


def standby(kafka: KafkaRacks) -> list[str]:
    """The controllers that are not active, by name."""
    active = kafka.kafka.select("controller")[0].name
    return [n.name for n in kafka.kafka.select("controllers") if n.name != active]


def voters(kafka: KafkaRacks) -> dict[int, dict[str, Any]]:
    """The current voters by id, each with its `directoryId` and `endpoints`."""
    (listed,) = re.findall(r"^CurrentVoters:\s*(.*)$", run(kafka, kafka.node("a1"), "describe --status"), re.M)
    return {voter["id"]: voter for voter in json.loads(listed)}


def wait_voters(kafka: KafkaRacks, nodes: Iterable[KafkaNode]) -> None:
    """Waits until exactly these controllers are voters, and all of them fetch."""
    wanted = {node.node.id for node in nodes}

    def are_voters() -> bool | Pending:
        found = kafka.kafka.view().voters
        return {v.id for v in found} == wanted == {v.id for v in found if v.silent_ms >= 0} or Pending(str(found))

    wait_for(f"the voters to be {sorted(wanted)}", are_voters, SECONDS, every=0.5)


def ask(kafka: KafkaRacks, verb: str) -> tuple[int, dict[str, Any]]:
    """The exit code and the document of a verb, without --controller-racks."""
    done = kafka.try_tool("kafka-racks.sh", verb, "-o", "json")
    return done.code, json.loads(done.out or "{}")


def wait_warning(kafka: KafkaRacks, verb: str, kind: str, words: str, code: int) -> dict[str, str]:
    """Waits until the verb exits with this code and has a warning with these words, and returns the warning."""

    def warned() -> dict[str, str] | Pending:
        exit_code, document = ask(kafka, verb)
        found = [each for each in document.get("warnings", []) if each["kind"] == kind and words in each["text"]]
        return found[0] if found and exit_code == code else Pending(f"{exit_code}: {document.get('warnings')}")

    return wait_for(f"{verb} to warn of {kind}", warned, SECONDS, every=3)


def outvote(kafka: KafkaRacks, complete: KafkaNode, stale: KafkaNode, emptied: KafkaNode) -> None:
    """Starts the stale and the emptied voter, which wait for the complete one, and ends that as the warning says."""
    won = "Completed transition to Leader"
    elections = len(kafka.logged("controllers", won))
    stale.start()
    emptied.start()
    waits = rf"because the controllers \[{complete.node.id}\] may have"
    warnings = wait_for(f"{emptied.name} to explain its wait", lambda: kafka.logged(emptied.name, waits), 120, every=1)
    assert len(kafka.logged("controllers", won)) == elections, "an empty voter has helped a stale one to win"
    command = re.search(r": (rm \S+) ", warnings[-1])
    assert command is not None, warnings
    emptied.host.run(command[1].split())
