"""A real Kubernetes with one node in each of three zones, inside a sandbox. It pulls no image."""

import contextlib
import json
import shutil
import tarfile
import tempfile
import uuid
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.common.wait import Pending, wait_for
from harness.distribution import container_image
from harness.distribution.helm import install_helm
from harness.distribution.locate import Distribution
from harness.distribution.packages import conda_programs, debian_root
from system_tests.labs.kubernetes_control_plane import start_control_plane, start_proxy
from system_tests.labs.kubernetes_node import PAUSE_IMAGE, Node
from system_tests.labs.sandbox import Sandbox

ZONES = ("zone-a", "zone-b", "zone-c")
_PROGRAMS = {
    "kubernetes": ("kubernetes-server=1.34.3", "kubernetes-client=1.34.3", "etcd=3.4.16"),
    "coredns": ("coredns=1.8.4",),
}
_QUICK_JVM = ("JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1",)  # saves CPU time in short runs
_STORAGE_CLASS = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
    "provisioner": "kubernetes.io/no-provisioner",
    "volumeBindingMode": "WaitForFirstConsumer",
}

Object = dict[str, Any]


class KubernetesLab:
    """A running lab. `kubectl` and `helm` run inside its sandbox, where the project is readable at its usual path."""

    def __init__(self, box: Sandbox, namespace: str = "default") -> None:
        self.box = box
        self.namespace = namespace
        self.nodes = [Node(box, number, zone) for number, zone in enumerate(ZONES, 1)]

    @classmethod
    @contextlib.contextmanager
    def running(cls, folder: Path, progress: Progress) -> Iterator[KubernetesLab]:
        """Runs a lab as `Sandbox.running` does. Raises RackspanError."""
        programs = [conda_programs(name, packages, progress) for name, packages in _PROGRAMS.items()]
        programs.append(install_helm(progress).parent)
        binds = {str(project_root()): project_root()} | {f"/opt/{p.parent.name}": p.parent for p in programs}
        with Sandbox.running(folder, progress, binds) as box:
            for program in (file for found in programs for file in found.iterdir()):
                if program.name.startswith("kube") or program.name in ("etcd", "coredns", "helm"):
                    (box.files / "bin" / program.name).symlink_to(f"/opt/{program.parents[1].name}/bin/{program.name}")
            lab = cls(box)
            with progress.step("Kubernetes control plane"):
                start_control_plane(box)
            with progress.step("Kubernetes nodes"):
                lab._start_nodes(debian_root(progress))
            yield lab

    def kubectl(self, *arguments: str, stdin: str = "", seconds: float = 300) -> str:
        """The output of kubectl in the namespace. Raises RackspanError."""
        return self.box.run("kubectl", f"--namespace={self.namespace}", *arguments, stdin=stdin, seconds=seconds)

    def helm(self, *arguments: str, stdin: str = "", seconds: float = 300) -> str:
        """The output of Helm in the namespace. Raises RackspanError."""
        return self.box.run("helm", f"--namespace={self.namespace}", *arguments, stdin=stdin, seconds=seconds)

    def get(self, *arguments: str) -> Object:
        """The object or list that `kubectl get` finds. Raises RackspanError."""
        return dict(json.loads(self.kubectl("get", "--output=json", *arguments)))

    def apply(self, *objects: Object) -> None:
        """Creates or changes objects. Raises RackspanError."""
        self.kubectl("apply", "--filename=-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def import_image(self, archive: Path) -> None:
        """Gives every node the images of an archive in the format of `docker save`. Raises RackspanError."""
        with tempfile.NamedTemporaryFile(dir=self.box.files, suffix=".tar") as copy, ThreadPoolExecutor() as pool:
            shutil.copyfile(archive, copy.name)
            list(pool.map(lambda node: node.import_image(f"/lab/{Path(copy.name).name}"), self.nodes))

    def import_distribution(self, distribution: Distribution) -> None:
        """Gives every node the distribution's image, under the name that its manifests use. Raises RackspanError."""
        version = json.loads((distribution.home / "rackspan.json").read_text(encoding="utf-8"))
        tag = f"rackspan:{version['base']['version']}-{version['build']}"
        with tempfile.TemporaryDirectory(dir=self.box.files) as folder:
            self.import_image(container_image.save(Path(folder, "image.tar"), distribution, tag, _QUICK_JVM))

    def add_volumes(self, sizes: Sequence[str] = ("10Gi", "100Gi")) -> None:
        """Gives every node an empty local volume of each size. A volume is never used by a second claim."""
        self.apply(*(_new_volume(node, size) for node in self.nodes for size in sizes))

    def volume_of(self, claim: str) -> Path:
        """The folder of this machine that holds the volume of a bound claim. Raises RackspanError."""
        name: str = self.get("persistentvolumeclaim", claim)["spec"]["volumeName"]
        return next(node.disk / name for node in self.nodes if (node.disk / name).is_dir())

    def wait_for_nodes(self, down: Sequence[Node] = ()) -> None:
        """Waits until Kubernetes counts all nodes as ready, except for these. Raises WaitTimeout."""
        expected = {node.name for node in self.nodes if node not in down}

        def probe() -> bool | Pending:
            ready = {node["metadata"]["name"] for node in self.get("nodes")["items"] if is_ready(node)}
            return ready == expected or Pending(f"ready: {sorted(ready)}")

        wait_for(f"the ready nodes to be {sorted(expected)}", probe, 600, every=3, do=f"read {self.box.logs}")

    def _start_nodes(self, debian: Path) -> None:
        for node in self.nodes:
            node.start()
        with tempfile.TemporaryFile() as layer:
            with tarfile.open(fileobj=layer, mode="w") as tar:
                tar.add(debian / "usr/bin/catatonit", "pause")
            config = {"Entrypoint": ["/pause", "-P"]}
            self.import_image(container_image.save_layer(self.box.files / "pause.tar", layer, PAUSE_IMAGE, config))
        self.wait_for_nodes()
        start_proxy(self.box, self.nodes[0].name)
        self.apply(_STORAGE_CLASS)
        self.add_volumes(("10Gi", "100Gi") * 4)


def is_ready(found: Object) -> bool:
    """True for a pod or node whose condition Ready holds."""
    return any(c["type"] == "Ready" and c["status"] == "True" for c in found["status"].get("conditions", ()))


def _new_volume(node: Node, size: str) -> Object:
    name = f"{node.name}-{uuid.uuid4().hex[:8]}"
    (node.disk / name / "lost+found").mkdir(mode=0o700, parents=True)  # as on a new file system
    on_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node.name]}]}
    spec = {
        "capacity": {"storage": size},
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "local",
        "local": {"path": f"/disk/{name}"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [on_node]}},
    }
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec}
