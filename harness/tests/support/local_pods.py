"""Runs the chart's pods as processes of this machine, with local paths and ports and a quorum of one controller."""

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from harness.common.wait import Pending, wait_for
from harness.distribution.locate import find
from harness.tests.support.chart import free_ports, pod, variables_of
from harness.tests.support.limits import STUCK

SMALL = {"monitoring": {"enabled": False}, "brokers": {"heap": "256m"}, "controllers": {"heap": "128m"}}
CONTROLLER = "kafka-controller"


class LocalPods:
    """The first pod of each StatefulSet. Its files are in the folder of that name."""

    def __init__(self, folder: Path, stack: ExitStack) -> None:
        self.folder, self._stack = folder, stack
        self.home = shutil.copytree(find("rackspan").home, folder / "kafka", ignore=shutil.ignore_patterns("logs"))
        self._free = free_ports(12)
        self._ports: dict[tuple[str, int], int] = {}
        self._nodes: dict[str, subprocess.Popen[bytes]] = {}

    def port(self, name: str, in_pod: int) -> int:
        """The port of this machine that stands for a pod's port."""
        if (name, in_pod) not in self._ports:
            self._ports[name, in_pod] = self._free.pop()
        return self._ports[name, in_pod]

    def start(self, objects: dict[str, Any], name: str, user: int | None = None, secrets: Path | None = None) -> None:
        """Starts a node. A `user` has only the group 0, which may write the volumes, as on OpenShift."""
        root = self.folder / name
        for mount in pod(objects, f"StatefulSet/{name}")["spec"]["containers"][0]["volumeMounts"]:
            volume = root / mount["mountPath"].lstrip("/")
            volume.mkdir(parents=True)
            volume.chmod(0o775)
        if secrets:
            shutil.copytree(secrets, root / "etc/kafka/secrets", dirs_exist_ok=True)
        in_pod = variables_of(objects, name)
        variables = {key: re.sub("/(?=(var/lib|etc)/kafka)", f"{root}/", value) for key, value in in_pod.items()}
        listeners = re.findall(r"(\w+)://:(\d+)", variables["KAFKA_LISTENERS"])
        local = ",".join(f"{listener}://localhost:{self.port(name, int(port))}" for listener, port in listeners)
        variables |= {"KAFKA_LISTENERS": local, "KAFKA_ADVERTISED_LISTENERS": local}
        variables |= {key: os.environ[key] for key in ("PATH", "JAVA_HOME") if key in os.environ}
        variables |= {
            "RACKSPAN_CONTROLLERS": f"0@localhost:{self.port(CONTROLLER, 9093)}",
            "RACKSPAN_SETTINGS": f"{root}/tmp/kafka",
            "RACKSPAN_MOUNTED": f"{root}/mnt/shared/config",
            "LOG_DIR": f"{root}/opt/kafka/logs",
            "KAFKA_JVM_PERFORMANCE_OPTS": "-XX:+UseSerialGC -XX:TieredStopAtLevel=1",
            "KAFKA_LOG_CLEANER_DEDUPE_BUFFER_SIZE": "8388608",
        }
        ids: dict[str, Any] = {"user": user, "group": 0, "extra_groups": []} if user else {}
        with (root / "console").open("w") as output:
            command = self.home / "docker" / "entrypoint.sh"
            node = subprocess.Popen([command], env=variables, cwd=root, stdout=output, stderr=output, **ids)
        self._stack.callback(node.wait)
        self._stack.callback(node.kill)
        self._nodes[name] = node

    def wait_ready(self) -> None:
        """Waits for the readiness probe of all nodes."""

        def probe() -> bool | Pending:
            for name, node in self._nodes.items():
                assert node.poll() is None, (self.folder / name / "console").read_text()[-3000:]
                variables = {"PATH": os.environ["PATH"], "RACKSPAN_SETTINGS": f"{self.folder}/{name}/tmp/kafka"}
                done = subprocess.run([self.home / "docker/readiness.sh"], env=variables, capture_output=True)
                if done.returncode:
                    return Pending(f"{name}: {done.stderr.decode()}")
            return True

        wait_for("the nodes to be ready", probe, STUCK, every=1, at_once=AssertionError)


@contextmanager
def local_pods() -> Iterator[LocalPods]:
    """Uses a folder that other users can enter, unlike those of pytest."""
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        Path(folder).chmod(0o755)
        yield LocalPods(Path(folder), stack)
