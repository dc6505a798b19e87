"""Published versions of Apache Kafka, assembled from their jars and the scripts of the stock build."""

import re
import shutil
import tempfile
from collections.abc import Sequence
from pathlib import Path

from harness.common.errors import RackspanError, environment_error
from harness.common.paths import locked_wait, project_root
from harness.common.progress import Progress
from harness.distribution.build import gradle
from harness.distribution.locate import Distribution, find

_MODULES = ("kafka_2.13", "kafka-tools")


def is_version(name: str) -> bool:
    """True for a name such as 3.9.1, unless a folder has it."""
    return re.fullmatch(r"\d+\.\d+\.\d+", name) is not None and not Path(name).exists()


def folder_of(version: str) -> Path:
    """The folder of that version, which exists once it is assembled."""
    return project_root() / "build" / "releases" / f"kafka_2.13-{version}"


def located(name: str) -> str:
    """A name that `find` understands: the folder of a published version, and any other name as it is."""
    return str(folder_of(name)) if is_version(name) else name


def assemble(version: str, progress: Progress) -> Distribution:
    """Returns the broker and the tools of that version. The first call downloads them. Raises RackspanError."""
    folder = folder_of(version)
    folder.parent.mkdir(parents=True, exist_ok=True)
    with locked_wait(folder.with_name(f"{folder.name}.lock")):
        if not folder.is_dir():
            with tempfile.TemporaryDirectory(dir=folder.parent) as aside:
                home = Path(aside, "home")
                for part in ("bin", "config"):
                    shutil.copytree(find("stock").home / part, home / part)
                fetch([f"org.apache.kafka:{module}:{version}" for module in _MODULES], home / "libs", progress)
                home.rename(folder)
    return find(str(folder))


def fetch(coordinates: Sequence[str], into: Path, progress: Progress) -> None:
    """Downloads Maven artifacts, their dependencies and Log4j 2 into a new folder. Raises RackspanError."""
    task = ["publishedJars", f"-Pcoordinates={','.join(coordinates)}", f"-Pinto={into}"]
    try:
        gradle(task, f"{coordinates[0]} downloaded", progress)
    except RackspanError as e:
        missing = re.search(r"Could not (find|GET|HEAD|get) .*", e.observed)
        raise environment_error(
            f"cannot download {coordinates[0]}",
            observed=missing[0] if missing else e.observed,
            do="check that Maven Central has this version and can be reached, or name the folder of an unpacked Kafka",
        ) from e
