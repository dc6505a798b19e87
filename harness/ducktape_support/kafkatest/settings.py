"""Which files are Kafka's tests, and the options of `rackspan test` for them, which travel as ducktape's globals."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from harness.common.errors import usage_error
from harness.common.paths import project_root
from harness.ducktape_support.suites import files_with_tests

RACKS, OLD_KAFKA, PARALLEL = "racks", "old_kafka", "parallel"
TOPICS_FILE = "topics_with_racks.txt"  # in the results of a test
_USES_KAFKATEST = re.compile(rb"^[ \t]*(from|import) kafkatest\b|/opt/kafka-", re.MULTILINE)


@cache
def is_kafkatest(file: Path) -> bool:
    """True for a test file in a package `kafkatest`, or one that imports it or names its folders of Kafka."""
    if file.is_relative_to(project_root() / "system_tests") or file.suffix != ".py":
        return False
    in_package = any(folder.name == "kafkatest" and (folder / "__init__.py").is_file() for folder in file.parents)
    return in_package or _USES_KAFKATEST.search(file.read_bytes()) is not None


def has_kafkatest(paths: Sequence[Path]) -> bool:
    """True if these files, folders and patterns have such a file."""
    return any(is_kafkatest(file) for path in paths for file in files_with_tests(path))


@dataclass(frozen=True)
class Settings:
    """The options --racks, --old-kafka and --parallel."""

    racks: bool = False
    old_kafka: Sequence[Path] = ()
    parallel: int | None = None

    @property
    def flags(self) -> list[str]:
        """The options that are set."""
        return [f"--{name.replace('_', '-')}" for name, value in vars(self).items() if value]

    def as_globals(self) -> dict[str, Any]:
        """The options that are set, as globals. Raises RackspanError (exit code 2)."""
        folders: dict[str, str] = {}
        for folder in self.old_kafka:
            version = _version_in(folder)
            if folders.setdefault(version, str(folder.resolve())) != str(folder.resolve()):
                raise usage_error(
                    f"two folders have Kafka {version}", observed=f"{folders[version]}, {folder}", do="name only one"
                )
        values = {RACKS: self.racks, OLD_KAFKA: folders, PARALLEL: self.parallel}
        return {key(name): value for name, value in values.items() if value}


def key(option: str) -> str:
    """The global of an option."""
    return f"rackspan_{option}"


def _version_in(folder: Path) -> str:
    found = (re.fullmatch(r"kafka_[\d.]+-(\d+(\.\d+)+)\.jar", jar.name) for jar in folder.glob("libs/kafka_*.jar"))
    versions = {match[1] for match in found if match}
    if len(versions) != 1 or not (folder / "bin").is_dir():
        raise usage_error(
            f"{folder} is not an unpacked release of Kafka",
            observed=f"it needs bin/ and one libs/kafka_*.jar, and has {len(versions)} such jars",
            do="pass the folder that Kafka's archive unpacks to as --old-kafka",
        )
    return versions.pop()
