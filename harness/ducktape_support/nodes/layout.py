"""The folders of a node that Kafka's tests expect: the build as /opt/kafka-dev, and the programs that they call."""

import json
import os
import shutil
from collections.abc import Iterable
from pathlib import Path

from harness.common.errors import RackspanError
from harness.common.jvm_flags import QUICK
from harness.common.paths import project_root
from harness.distribution.locate import find
from harness.distribution.up_to_date import ARTIFACTS

DEV = "/opt/kafka-dev"
_PROGRAMS = "/opt/rackspan-node"
_FEW_CORES = 4
# The test programs of Streams, and what they use. Kafka's script leaves such jars out unless INCLUDE_TEST_JARS is set.
_IN_LIBS = ("kafka-streams", "kafka-clients", "kafka-server-common", "hamcrest")
# Kafka's script runs the Streams programs of an older version this way, and so must that of any distribution.
_OLDER_STREAMS = """\
if [ -n "${UPGRADE_KAFKA_STREAMS_TEST_VERSION:-}" ]; then
  for jar in /opt/kafka-$UPGRADE_KAFKA_STREAMS_TEST_VERSION/libs/{kafka-clients,kafka-streams,rocksdb}*.jar \\
    /opt/kafka-streams-tests-$UPGRADE_KAFKA_STREAMS_TEST_VERSION/kafka-streams-upgrade-*.jar; do
    CLASSPATH=$jar${CLASSPATH:+:$CLASSPATH}
  done
  UPGRADE_KAFKA_STREAMS_TEST_VERSION=
fi
"""


def lay_out(folder: Path) -> dict[str, Path]:
    """Writes the folders below `folder`, and returns them by their paths on a node. Jars are links."""
    own = {_PROGRAMS: folder / "programs"}
    for name, place in (("sudo", "first"), ("nc", "last")):
        (own[_PROGRAMS] / place).mkdir(parents=True)
        shutil.copyfile(Path(__file__).with_name("programs") / name, own[_PROGRAMS] / place / name)
        (own[_PROGRAMS] / place / name).chmod(0o755)
    try:
        home = find("rackspan").home
    except RackspanError:  # A service that needs no Kafka runs without a build.
        return own
    own[DEV] = folder / "kafka-dev"
    _kafka(home, own[DEV])
    return own


def linked(folders: Iterable[Path]) -> set[Path]:
    """The folders that links below these folders lead to, which a node must see."""
    return {file.resolve().parent for folder in folders for file in folder.rglob("*.jar") if file.is_symlink()}


def environment() -> dict[str, str]:
    """The variables of a command on a node: the user's, adapted to its folders and its network."""
    kept = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    path = [f"{_PROGRAMS}/first", kept.get("PATH", os.defpath), "/usr/sbin", "/sbin", f"{_PROGRAMS}/last"]
    defaults = {"LOG_DIR": "/var/log/kafka"}
    if len(os.sched_getaffinity(0)) <= _FEW_CORES:  # The optimising compilers of many JVMs would take all of them.
        defaults["KAFKA_JVM_PERFORMANCE_OPTS"] = " ".join(QUICK)
    return defaults | kept | {"PATH": os.pathsep.join(path), "TMPDIR": "/tmp"}


def _kafka(home: Path, target: Path) -> None:
    """Combines the layout of a distribution with the parts of a built source tree that Kafka's tests name."""
    for part in ("bin", "config"):
        if (home / part).is_dir():
            shutil.copytree(home / part, target / part)
    script = target / "bin" / "kafka-run-class.sh"
    if script.is_file():
        first, _, rest = script.read_text(encoding="utf-8").partition("\n")
        script.chmod(0o755)
        script.write_text(f"{first}\n{_OLDER_STREAMS}{rest}", encoding="utf-8")
    libs = sorted((home / "libs").glob("*.jar"))
    published = _published()
    for_tests = [jar for role in ("test", "junit", "kerberos") for jar in published.get(role, ())]
    shipped = {_artifact(jar) for jar in libs}
    folders = {
        "libs": libs,
        "core/build/libs": [jar for jar in (*libs, *for_tests) if _artifact(jar).startswith("kafka_")],
        "core/build/dependant-testlibs": [j for j in for_tests if _is_test(j) or _artifact(j) not in shipped],
        "tools/build/libs": [jar for jar in libs if _artifact(jar) == "kafka-tools"],
        "tools/build/dependant-libs": [jar for jar in libs if not jar.name.startswith(("jmx_", "connect-file"))],
        "connect/file/build/libs": [jar for jar in libs if _artifact(jar) == "connect-file"],
        "connect/test-plugins/build/libs": published.get("nodes", []),
    }
    links = {target / place / jar.name: jar for place, jars in folders.items() for jar in jars}
    for jar in (*for_tests, *published.get("moretests", ())):
        if _artifact(jar) in _IN_LIBS and (_is_test(jar) or _artifact(jar) not in shipped):
            links[target / "libs" / f"{jar.stem.removesuffix('-test')}-test.jar"] = jar
    for link, jar in links.items():
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(jar.resolve())


def _published() -> dict[str, list[Path]]:
    """The files that the build has downloaded, by role."""
    listing = project_root() / ARTIFACTS
    found: dict[str, list[Path]] = {}
    for row in json.loads(listing.read_text(encoding="utf-8")) if listing.is_file() else ():
        for role in row["roles"]:
            found.setdefault(role, []).append(Path(row["file"]))
    return found


def _is_test(jar: Path) -> bool:
    return jar.name.endswith("-test.jar")


def _artifact(jar: Path) -> str:
    """The name of a jar without its version."""
    words = jar.stem.split("-")
    return "-".join(words[: next((i for i, word in enumerate(words) if word[:1].isdigit()), len(words))])
