"""Runs the commands that a tool has printed or that a page shows, word for word."""

import re
import shlex

from harness.cluster.node import KafkaNode
from harness.common.paths import project_root
from system_tests.lib.outages import SECONDS


def page(name: str, bootstrap: str) -> str:
    """A page of docs/operations, with the address of a cluster in its commands."""
    text = (project_root() / "docs" / "operations" / name).read_text()
    return text.replace("HOST:9092", bootstrap).replace('"$BROKERS"', bootstrap)


def run(node: KafkaNode, text: str, words: str, code: int = 0) -> str:
    """Runs the text's one command that contains these words on a node's host, checks its exit code, and returns its
    output.
    """
    found = [line for line in re.findall(r"^ *(?:bin/)?(kafka-[a-z-]+\.sh .*)$", text, re.M) if words in line]
    assert len(found) == 1, f"{len(found)} commands contain {words!r}:\n{text}"
    done = node.tool(*shlex.split(found[0], comments=True), seconds=3 * SECONDS)
    assert done.code == code, f"{found[0]}: {done}"
    return done.out
