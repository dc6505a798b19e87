"""A node of the Kubernetes lab: a kubelet, a container runtime and a disk, which can fail together."""

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.common.wait import wait_for
from system_tests.labs.kubernetes_control_plane import BRIDGE, DOMAIN, GATEWAY, KUBECONFIG, PODS, SERVICES
from system_tests.labs.sandbox import Sandbox

PAUSE_IMAGE = "localhost/pause:1"
ZONE_LABEL = "topology.kubernetes.io/zone"
_BOOT = Path(__file__).with_name("kubernetes_node.sh")
_CONTAINERD = """version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{pause}"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "/lab/nodes/{name}/cni"
"""


@dataclass(frozen=True)
class Node:
    """The node with this number, from 1 to 9."""

    box: Sandbox
    number: int
    zone: str

    @property
    def name(self) -> str:
        """Its name in Kubernetes."""
        return f"node{self.number}"

    @property
    def disk(self) -> Path:
        """The folder of this machine that holds its volumes. The node sees it as /disk."""
        return self.box.files / "nodes" / self.name / "disk"

    @property
    def _address(self) -> str:
        return f"198.18.0.1{self.number}"

    def start(self) -> None:
        """Boots the node, for the first time or after `fail`."""
        folder = f"nodes/{self.name}"
        self.box.write(f"{folder}/containerd.toml", _CONTAINERD.format(pause=PAUSE_IMAGE, name=self.name))
        self.box.write(f"{folder}/cni/pods.conflist", json.dumps(self._network()))
        self.box.write(f"{folder}/kubelet.json", json.dumps(self._kubelet()))
        boot = self.box.write(f"{folder}/boot.sh", _BOOT.read_text())
        self.box.run("ip", "address", "replace", f"{self._address}/16", "dev", BRIDGE)
        self.box.run("nft", f"add table ip {self.name}; delete table ip {self.name}")
        own = ("unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "tini", "--")
        options = (f"--kubeconfig={KUBECONFIG}", f"--node-ip={self._address}", "--housekeeping-interval=60s")
        self.box.spawn(self.name, *own, "bash", boot, self.name, *options, f"--node-labels={ZONE_LABEL}={self.zone}")

    def fail(self) -> None:
        """Cuts off its pods and then kills everything on it, so that no peer sees a connection close."""
        rules = f"type filter hook prerouting priority raw; ip saddr 198.18.{self.number}.0/24 drop;"
        self.box.run("nft", "-f", "-", stdin=f"table ip {self.name} {{\n chain cut {{ {rules} }}\n}}\n")
        self.box.run("kill", "-KILL", self.box.pid_of(self.name))

    def import_image(self, archive: str) -> None:
        """Loads an archive in the format of `docker save`, by its path in the sandbox. Raises RackspanError."""
        ctr = ("nsenter", "--mount", f"--target={self.box.pid_of(self.name)}", "ctr", "--namespace=k8s.io")
        logs = f"read {self.name}.log below {self.box.folder}"
        wait_for(f"containerd on {self.name}", lambda: self.box.run(*ctr, "version"), 300, every=1, do=logs)
        self.box.run(*ctr, "images", "import", archive, seconds=900)

    def _network(self) -> dict[str, Any]:
        own = f"198.18.{self.number}"
        addresses = {"subnet": PODS, "rangeStart": f"{own}.2", "rangeEnd": f"{own}.250", "gateway": GATEWAY}
        ipam = {"type": "host-local", "ranges": [[addresses]], "routes": [{"dst": SERVICES}]}
        plugin = {"type": "bridge", "bridge": BRIDGE, "hairpinMode": True, "ipam": ipam}
        return {"cniVersion": "0.4.0", "name": "pods", "plugins": [plugin]}

    def _kubelet(self) -> dict[str, Any]:
        return {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "address": self._address,
            "healthzPort": 0,
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"},
            "clusterDNS": [GATEWAY],
            "clusterDomain": DOMAIN,
            "resolvConf": "",
            # The rest keeps it from changing the machine, or from depending on its state.
            "cgroupDriver": "cgroupfs",
            "cgroupsPerQOS": False,
            "enforceNodeAllocatable": [],
            "oomScoreAdj": 0,
            "protectKernelDefaults": True,
            "makeIPTablesUtilChains": False,
            "maxOpenFiles": 20000,
            "failSwapOn": False,
            "imageGCHighThresholdPercent": 100,
            "evictionHard": dict.fromkeys(("nodefs.available", "nodefs.inodesFree", "imagefs.available"), "0%"),
        }
