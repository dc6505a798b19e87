"""Runs JaCoCo in the JVMs that the harness starts, and says which lines of some sources they have run."""

import os
import subprocess
import tempfile
import zipfile
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from harness.backends.host import last_lines
from harness.common.errors import RackspanError, environment_error
from harness.common.jvm_flags import COVERAGE_AGENT, QUICK
from harness.distribution.artifacts import artifacts
from harness.distribution.locate import Distribution
from harness.judge.kafka_tests.junit import jdk_tool

_MOST_NAMES = 500  # of classes in the agent's option, whose length the kernel limits


@dataclass(frozen=True)
class Method:
    """A method of a class file, with its source as `package/File.java`.

    `lines` has the number of instructions of each line with code, in order, and `ran` the number of those that ran.
    """

    source: str
    owner: str
    name: str
    lines: dict[int, int]
    ran: dict[int, int]


class Collector:
    """Use `collecting`."""

    def __init__(self, process: subprocess.Popen[str], log: Path, sources: Collection[str], agent: Path) -> None:
        self._process, self._log, self._sources = process, log, sources
        port = self._line()
        self.methods = self.take()
        names = sorted({f"{method.owner.partition('$')[0].replace('/', '.')}*" for method in self.methods})
        included = "*" if len(names) > _MOST_NAMES else ":".join(names)
        self._option = f"-javaagent:{agent}=output=tcpclient,address=127.0.0.1,port={port},includes={included}"

    @contextmanager
    def attached(self) -> Iterator[None]:
        """Nodes, load clients and JUnit tests that start during the block report here, also those of subprocesses."""
        os.environ[COVERAGE_AGENT] = self._option
        try:
            yield
        finally:
            del os.environ[COVERAGE_AGENT]

    def take(self) -> list[Method]:
        """The methods of the sources, with the lines that ran since the last call. Raises RackspanError."""
        assert self._process.stdin
        with suppress(BrokenPipeError):  # The next line says why.
            os.write(self._process.stdin.fileno(), b"\n")
        rows = [line.split("\t") for line in iter(self._line, "")]
        methods = []
        for source, owner, name, *cells in rows:
            if source in self._sources and (lines := [tuple(map(int, cell.split())) for cell in cells]):
                methods.append(Method(source, owner, name, *({row[0]: row[n] for row in lines} for n in (1, 2))))
        return methods

    def _line(self) -> str:
        assert self._process.stdout
        if not (line := self._process.stdout.readline()):
            printed = last_lines(self._log.read_text(errors="replace"))
            raise RackspanError("JaCoCo has stopped", observed=printed or "it printed nothing", do=f"read {self._log}")
        return line.removesuffix("\n")


@contextmanager
def collecting(build: Distribution, sources: Collection[str], log: Path) -> Iterator[Collector]:
    """A collector for the classes of these sources, which are named as `package/File.java`. Raises RackspanError."""
    agents, libraries = artifacts("coverageagent"), artifacts("coverage")
    if not agents:
        observed = "the last build did not download it"
        raise environment_error("JaCoCo is not available", observed=observed, do="build with `./rackspan build`")
    log.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="rackspan-coverage-") as folder, log.open("wb") as errors:
        _copy_classes(build, sources, Path(folder))
        path = os.pathsep.join(str(library.file) for library in libraries)
        command = [jdk_tool("java"), *QUICK, "-cp", path, str(Path(__file__).with_name("Collector.java")), folder]
        pipe = subprocess.PIPE
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=errors, text=True) as process:
            yield Collector(process, log, sources, agents[0].file)


def _copy_classes(build: Distribution, sources: Collection[str], folder: Path) -> None:
    """Copies the class files that name one of the sources. A Scala file can define classes of any name."""
    packages: dict[str, list[bytes]] = {}
    for source in map(PurePosixPath, sources):
        packages.setdefault(str(source.parent), []).append(source.name.encode())
    for number, file in enumerate(sorted((build.home / "libs").glob("*.jar"))):
        with zipfile.ZipFile(file) as jar:
            for index, entry in enumerate(jar.namelist()):
                names = packages.get(entry.rpartition("/")[0]) if entry.endswith(".class") else None
                if names and (data := jar.read(entry)) and any(name in data for name in names):
                    (folder / f"{number}-{index}.class").write_bytes(data)
