"""What one of Kafka's tests needs from the machine, read from its arguments and its source before it starts."""

import ast
import inspect
import os
import re
import shutil
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import psutil

from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.distribution.locate import find
from harness.ducktape_support.kafkatest import older_versions, settings
from harness.ducktape_support.nodes.fleet import FLEET

NODE_BYTES = 512 << 20  # what a node with a broker or a client uses
_VERSION = re.compile(r"\d+(\.\d+){2,3}")
_PATH = f"{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin"
# A word in a test's source, the program that it needs, and its Debian package.
_PROGRAMS = (
    (r"", "ps", "procps"),
    (r"NetworkPartitionFaultSpec|\biptables\b", "iptables", "iptables"),
    (r"DegradedNetworkFaultSpec|\bnetem\b", "tc", "iproute2"),
    (r"""["']ping """, "ping", "iputils-ping"),
    (r"""["']iperf """, "iperf", "iperf"),
)


def provide(context: Any, progress: Progress) -> str:
    """Gives the nodes of a test its older versions of Kafka. Returns why it cannot run here, or "" if it can."""
    source = _source(context)
    if reason := next(_obstacles(context, source), ""):
        return reason
    given = context.globals.get(settings.key(settings.OLD_KAFKA), {})
    tree = sys.modules.get("kafkatest.version")
    own = str(getattr(tree, "DEV_VERSION", ""))
    for name, version in _versions(context, source):
        try:
            if version in given:
                FLEET.folders[f"/opt/kafka-{version}"] = Path(given[version])
            elif version != own:
                FLEET.folders[f"/opt/kafka-{version}"] = older_versions.release(version, progress)
            if ".streams." in context.module_name and "broker" not in name and version != own:
                programs = older_versions.streams_programs(version, find("stock").version.rpartition("-")[2], progress)
                FLEET.folders[f"/opt/kafka-streams-tests-{version}"] = programs
        except RackspanError as e:
            return f"Kafka {version} is missing ({e.brief}); pass its folder as --old-kafka"
    return ""


def _obstacles(context: Any, source: str) -> Iterator[str]:
    if "DegradedNetworkFaultSpec" in source or "netem" in source:
        trial = ["unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms"]
        if (
            shutil.which("tc", path=_PATH)
            and subprocess.run(trial, env={"PATH": _PATH}, capture_output=True).returncode
        ):
            yield "the kernel has no netem"
    for word, program, package in _PROGRAMS:
        if re.search(word, source) and not shutil.which(program, path=_PATH):
            yield f"{program} is not installed (Debian, Ubuntu: sudo apt-get install {package})"
    if "KiboshService" in source:
        yield "it mounts Kibosh, and nodes cannot mount file systems"
    nodes, memory = context.cluster_use_metadata.get("num_nodes") or 0, psutil.virtual_memory().total
    if nodes * NODE_BYTES > memory:
        yield f"its {nodes} nodes need about {nodes * NODE_BYTES >> 20} MB, and the machine has {memory >> 20} MB"


def _source(context: Any) -> str:
    """The test's method without its marks, and the methods of its class that it can reach or that set it up."""
    found: dict[str, str] = {}
    ahead = [context.function_name, "__init__", "setUp", "setup"]
    while ahead:
        if (name := ahead.pop()) not in found:
            found[name] = "\n".join(_body(vars(cls).get(name)) for cls in context.cls.__mro__)
            ahead += re.findall(r"self\.(\w+)\(", found[name])
    return "\n".join(found.values())


def _body(method: Any) -> str:
    """The statements of a method without comments, or "" if it has no source."""
    with suppress(OSError, TypeError, SyntaxError):
        function = ast.parse(textwrap.dedent(inspect.getsource(method))).body[0]
        if isinstance(function, ast.FunctionDef):
            return "\n".join(map(ast.unparse, function.body[1:] if ast.get_docstring(function) else function.body))
    return ""


def _versions(context: Any, source: str) -> Iterator[tuple[str, str]]:
    """The versions that a test names, each with the argument that has it, or else "broker"."""
    parameters = inspect.signature(getattr(context.cls, context.function_name)).parameters
    arguments = {name: parameter.default for name, parameter in parameters.items()} | (context.injected_args or {})
    for name, value in arguments.items():
        for one in value if isinstance(value, list | tuple) else [value]:
            if "version" in name and _VERSION.fullmatch(str(one)):
                yield name, str(one)
    names = vars(sys.modules[context.cls.__module__])
    # A constant that is only compared with a version needs nothing.
    for name in re.findall(r"(?:[(,] ?|\w=)((?:LATEST|V)_\d\w*)[,)]", source):
        if _VERSION.fullmatch(str(names.get(name))):
            yield "broker", str(names[name])
    for version in re.findall(r"/opt/kafka-(\d+(?:\.\d+){2,3})\b", source):
        yield "broker", version
    zookeeper = sys.modules.get("kafkatest.services.zookeeper")
    if (
        zookeeper
        and "ZookeeperService" in source
        and (context.injected_args or {}).get("metadata_quorum", "ZK") == "ZK"
    ):
        default = inspect.signature(zookeeper.ZookeeperService).parameters["version"].default
        if _VERSION.fullmatch(str(default)):
            yield "broker", str(default)
