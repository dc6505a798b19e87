"""Older versions of Kafka for the nodes, assembled from their published jars and the scripts of the stock build."""

import os
import re
import shutil
import tempfile
import zipfile
from collections.abc import Callable
from pathlib import Path

from harness.common.paths import locked_wait, project_root
from harness.common.progress import Progress
from harness.distribution.locate import find
from harness.distribution.published import fetch

_MAIN_CLASS = re.compile(r"(?<= )(?:org\.apache\.)?kafka(?:\.[a-z]+)*\.([A-Z]\w+)(?= )")
_WARNING_OF_LOG4J_1 = re.compile(r"^ *echo .*Log4j 1.*\n", re.MULTILINE)  # Tests parse the output of tools.
_ZOOKEEPER = {
    "zookeeper-server-start.sh": "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    "zookeeper-shell.sh": "org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka -server",
    "zookeeper-security-migration.sh": "kafka.admin.ZkSecurityMigrator",
}


def release(version: str, progress: Progress) -> Path:
    """The folder of a version with its broker, tools and Streams. Raises RackspanError if it is not published."""
    numbers = tuple(map(int, version.split(".")))

    def assemble(home: Path) -> None:
        core = "kafka_2.13" if numbers >= (2, 4) else "kafka_2.12"
        wanted = [
            f"org.apache.kafka:{name}:{version}" for name in (core, "kafka-tools", "kafka-streams", "connect-file")
        ]
        if numbers < (2, 4):  # The client of ZooKeeper 3.4 cannot connect on Java 14 and later.
            wanted.append("org.apache.zookeeper:zookeeper:3.5.7")
        fetch(wanted, home / "libs", progress)
        _scripts(home)

    return _cached(f"kafkatest-{version}", assemble)


def streams_programs(version: str, tests_version: str, progress: Progress) -> Path:
    """The folder with the Streams programs that Kafka's tests run on an older version. Raises RackspanError."""
    name = f"kafka-streams-upgrade-system-tests-{''.join(version.split('.')[:-1])}"
    jar = f"org.apache.kafka:{name}:{tests_version}:test@jar"
    return _cached(f"{name}-{tests_version}", lambda folder: fetch([jar], folder, progress))


def _cached(name: str, fill: Callable[[Path], None]) -> Path:
    folder = project_root() / "build" / "releases" / name
    with locked_wait(folder.with_name(f"{name}.lock")):
        if not folder.is_dir():
            # In a user namespace, a JVM takes the home of root for the user's.
            os.environ.setdefault("GRADLE_USER_HOME", str(Path.home() / ".gradle"))
            with tempfile.TemporaryDirectory(dir=folder.parent) as aside:
                fill(Path(aside, name))
                Path(aside, name).rename(folder)
    return folder


def _scripts(home: Path) -> None:
    """Copies the stock scripts. Kafka has moved most tools between packages, so each gets this version's class."""
    for part in ("bin", "config"):
        shutil.copytree(find("stock").home / part, home / part)
    classes: list[str] = []
    for jar in sorted((home / "libs").glob("kafka*.jar")):
        with zipfile.ZipFile(jar) as archive:
            classes += [name.removesuffix(".class").replace("/", ".") for name in archive.namelist()]

    def moved(main: re.Match[str]) -> str:
        same_name = [name for name in classes if name.endswith(f".{main[1]}")]
        return main[0] if main[0] in same_name or not same_name else same_name[0]

    for script in (home / "bin").glob("*.sh"):
        text = _WARNING_OF_LOG4J_1.sub("", script.read_text(encoding="utf-8"))
        script.write_text(_MAIN_CLASS.sub(moved, text), encoding="utf-8")
    for name, main in _ZOOKEEPER.items():
        text = f'#!/usr/bin/env bash\nexec "$(dirname "$0")/kafka-run-class.sh" {main} "$@"\n'
        (home / "bin" / name).write_text(text, encoding="utf-8")
        (home / "bin" / name).chmod(0o755)
