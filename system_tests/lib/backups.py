"""The steps of docs/operations/backup.md, which run the commands of that page on the hosts of nodes."""

import re
import shlex
import tempfile
from collections.abc import Iterable
from pathlib import Path

from harness.backends.host import exports
from harness.cluster.node import METADATA, KafkaNode
from harness.common.paths import project_root

_PAGE = project_root() / "docs" / "operations" / "backup.md"
_RESTORE = "Restore the files of a node"
_NEWEST = "Give all nodes the newest metadata"


def back_up(node: KafkaNode, name: str) -> None:
    """Copies the files of a node, which may run, to the backup of that name on its host."""
    (copy,) = _commands("Back up")
    _run(node, copy, name)


def copy_later(node: KafkaNode, name: str, entry: str) -> None:
    """Adds the current state of a file or a partition to a backup, as if the copy had reached it only now."""
    _run(node, f'tar -C "$DIR" --sparse -rf "$BACKUP/logs.tar" {shlex.quote(entry)}', name)


def restore(node: KafkaNode, name: str) -> None:
    """Restores the files of a stopped node into its emptied directory."""
    unpack, mark = _commands(_RESTORE)
    _run(node, f'find "$DIR/" -mindepth 1 -delete\n{unpack}{mark}', name)


def restore_snapshot(node: KafkaNode, name: str) -> None:
    """Restores a stopped node that has created no file since. Like a volume snapshot, this keeps all inodes."""
    _, mark = _commands(_RESTORE)
    overwrite = 'for a in "$BACKUP"/*.tar; do tar -C "$DIR" --overwrite --exclude=meta.properties -xf "$a"; done'
    _run(node, f"{overwrite}\n{mark}", name)


def newest(nodes: Iterable[KafkaNode]) -> KafkaNode:
    """Returns the node with the newest metadata log."""
    inspect, _ = _commands(_NEWEST)

    def end(node: KafkaNode) -> list[int]:
        return [int(number) for number in re.findall(r"(?:Epoch|End offset): +(\d+)", _run(node, inspect))]

    return max(nodes, key=end)


def give_metadata(source: KafkaNode, nodes: Iterable[KafkaNode]) -> None:
    """Replaces the metadata logs of stopped nodes with that of the source."""
    _, replace = _commands(_NEWEST)
    with tempfile.TemporaryDirectory() as folder:
        copy = str(Path(folder, METADATA))
        source.host.fetch(f"{source.data_dir}/{METADATA}", copy)
        for node in nodes:
            if node.name != source.name:
                node.host.remove(f"{node.host.root}/newest")
                node.host.send(copy, f"{node.host.root}/newest")
                _run(node, replace)


def _commands(heading: str) -> list[str]:
    section = _PAGE.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"```sh\n(.*?)```", section, re.DOTALL)


def _run(node: KafkaNode, commands: str, backup: str = "other") -> str:
    root = node.host.root
    places = {"DIR": node.data_dir, "META": node.data_dir, "BACKUP": f"{root}/{backup}", "NEWEST": f"{root}/newest"}
    tools = shlex.quote(str(Path(node.distribution.script("kafka-dump-log.sh")).parent))
    start = f'{exports(node.tool_environment() | places)}set -e; PATH={tools}:$PATH; mkdir -p "$BACKUP"\n'
    done = node.host.shell(start + commands, seconds=180)
    assert done.code == 0, f"{commands} failed on {node.name}: {done}"
    return done.out
