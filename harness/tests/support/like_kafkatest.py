"""Small tests that treat their nodes as Kafka's own do, as the files of a package `kafkatest`."""

from pathlib import Path

_HEAD = """\
import os, signal, socket, subprocess, time, urllib.request
from pathlib import Path

from ducktape.mark import matrix
from ducktape.mark.resource import cluster
from ducktape.services.service import Service
from ducktape.tests.test import Test
from ducktape.utils.util import wait_until


class Plain(Service):
    logs = {"log": {"path": "/mnt/plain", "collect_default": True}}

    def start_node(self, node): pass
    def stop_node(self, node): pass
    def clean_node(self, node): pass


def accounts(test, count):
    return [node.account for node in Plain(test.test_context, count).nodes]


def out(account, command):
    return account.ssh_output(command).decode().strip()


def fails(account, command):
    return account.ssh(command, allow_fail=True) != 0
"""


def write(folder: Path, tests: str, package: str = "kafkatest") -> Path:
    """Writes test classes into a new package, and returns their file."""
    (folder / package).mkdir(parents=True)
    (folder / package / "__init__.py").touch()
    file = folder / package / "own_test.py"
    file.write_text(f"{_HEAD}\n\n{tests}", encoding="utf-8")
    return file
