"""The image's entry point forms a dynamic quorum, and a controller with a new disk never creates a second one."""

import os
import re
import shutil
import signal
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path

import pytest

from harness.common.jvm_flags import QUICK
from harness.common.wait import Pending, wait_for
from harness.distribution.locate import find
from harness.tests.support.entry_point import Container
from harness.tests.support.limits import STUCK

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(600)]


class Controllers:
    """Controllers 1 to 3 on loopback ports, started by the entry point."""

    def __init__(self, folder: Path) -> None:
        self.containers = {node: Container(folder / str(node)) for node in (1, 2, 3)}
        self.running: dict[int, subprocess.Popen[bytes]] = {}
        with ExitStack() as stack:
            bound = {node: stack.enter_context(socket.create_server(("127.0.0.1", 0))) for node in self.containers}
            self._addresses = {node: f"127.0.0.1:{s.getsockname()[1]}" for node, s in bound.items()}

    def variables(self, node: int, variable: str = "RACKSPAN_CONTROLLERS", size: int = 3) -> dict[str, str]:
        return {
            variable: ",".join(f"{n}@{at}" for n, at in self._addresses.items() if n <= size),
            "CLUSTER_ID": "u1f0mCSBTk6UBl3gqAEYdg",
            "KAFKA_NODE_ID": str(node),
            "KAFKA_PROCESS_ROLES": "controller",
            "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_LISTENERS": f"CONTROLLER://{self._addresses[node]}",
            "KAFKA_HEAP_OPTS": "-Xmx256m",
            "KAFKA_JVM_PERFORMANCE_OPTS": " ".join(QUICK),
            **{f"RACKSPAN_{name}": str(place) for name, place in self.containers[node].places.items()},
            **{name: os.environ[name] for name in ("PATH", "JAVA_HOME") if name in os.environ},
        }

    def start(self, *nodes: int, variable: str = "RACKSPAN_CONTROLLERS", size: int = 3) -> None:
        for node in nodes:
            container = self.containers[node]
            shutil.copy(find("rackspan").script("kafka-server-start.sh"), container.home / "bin")
            env = self.variables(node, variable, size)
            with (container.home / "console").open("w") as out:
                entry = container.home / "docker" / "entrypoint.sh"
                self.running[node] = subprocess.Popen([entry], env=env, stdout=out, stderr=out, start_new_session=True)

    def kill(self, *nodes: int) -> None:
        for node in nodes:
            with suppress(ProcessLookupError):
                os.killpg(self.running[node].pid, signal.SIGKILL)
            self.running.pop(node).wait()

    def wait_printed(self, node: int, pattern: str) -> None:
        console = self.containers[node].home / "console"

        def printed() -> bool | Pending:
            ended = self.running[node].poll() is not None
            return ended or bool(re.search(pattern, console.read_text())) or Pending(console.read_text()[-2000:])

        wait_for(f"controller {node} to print {pattern}", printed, STUCK, every=0.5)
        assert self.running[node].poll() is None, console.read_text()[-3000:]

    def wait_voters(self) -> list[str]:
        """Waits until every controller knows all current directories as voters, and returns their ids."""
        for node in self.containers:
            self.wait_printed(node, "Kafka Server started")
        files = [(container["DATA"] / "meta.properties").read_text() for container in self.containers.values()]
        directories = re.findall(r"directory\.id=(\S+)", "".join(files))
        for node in self.containers:
            self.wait_printed(node, "voters (is|are)" + "".join(f"(?=.*{each})" for each in directories))
        return directories


@pytest.fixture
def controllers(tmp_path: Path) -> Iterator[Controllers]:
    made = Controllers(tmp_path)
    yield made
    made.kill(*made.running)


def test_the_first_controller_creates_the_quorum_only_once(controllers: Controllers) -> None:
    controllers.start(1, 2, 3)
    before = controllers.wait_voters()
    controllers.kill(1, 2, 3)
    data = controllers.containers[1]["DATA"]
    shutil.rmtree(data)
    controllers.start(1)
    controllers.wait_printed(1, "Waiting for controller")
    assert not list(data.iterdir())
    controllers.start(2, 3)
    after = controllers.wait_voters()
    assert after[0] != before[0] and after[1:] == before[1:]


def test_the_quorum_is_rescued_onto_an_empty_volume(controllers: Controllers, tmp_path: Path) -> None:
    controllers.start(1, 2, 3)
    controllers.wait_voters()
    controllers.kill(1, 2, 3)
    copy = shutil.copytree(controllers.containers[3]["DATA"], tmp_path / "copy")
    for container in controllers.containers.values():
        shutil.rmtree(container["DATA"])
    chosen, variables = controllers.containers[2], controllers.variables(2)
    inspected = chosen.start("rescue", "inspect", str(copy), **variables)
    assert f"Newest: {copy}" in inspected.stdout and not list(chosen["DATA"].iterdir()), inspected
    rebuilt = chosen.start("rescue", "rebuild", "--from", str(copy), **variables)
    epoch = re.search(r"New quorum: only voter 2@.*, epoch (\d+)", rebuilt.stdout)
    assert rebuilt.returncode == 0 and epoch, rebuilt
    controllers.start(1, 2, 3)
    controllers.wait_voters()
    controllers.wait_printed(1, f"epoch={int(epoch[1]) + 1}")


def test_data_of_a_static_quorum_starts_with_the_new_variable(controllers: Controllers) -> None:
    for variable in ("KAFKA_CONTROLLER_QUORUM_VOTERS", "RACKSPAN_CONTROLLERS"):
        controllers.start(1, variable=variable, size=1)
        controllers.wait_printed(1, "Kafka Server started")
        controllers.kill(1)
