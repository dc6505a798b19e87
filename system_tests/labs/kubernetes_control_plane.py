"""The network, API server, controllers, scheduler, proxy and name server of the Kubernetes lab."""

import json
import secrets

from harness.common.wait import wait_for
from system_tests.labs.sandbox import Sandbox

# 198.18.0.0/15 is reserved for tests. All nodes and pods are on one bridge.
BRIDGE = "pods"
GATEWAY = "198.18.0.1"
PODS = "198.18.0.0/16"
SERVICES = "198.19.0.0/24"
DOMAIN = "cluster.local"
KUBECONFIG = "/root/.kube/config"
_CERTIFICATES = "/lab/certificates"
_AUTHORITY = f"{_CERTIFICATES}/apiserver.crt"
_SIGNING_KEY = "/lab/service-accounts.key"
_NETWORK = f"""
ip link add {BRIDGE} address 02:00:00:00:00:01 type bridge
ip address add {GATEWAY}/16 dev {BRIDGE}
ip link set {BRIDGE} up
ip route add {SERVICES} dev {BRIDGE}
echo 1 > /proc/sys/net/ipv4/ip_forward
echo 1 > /proc/sys/net/bridge/bridge-nf-call-iptables
printf 'nameserver {GATEWAY}\\nsearch {DOMAIN}\\noptions ndots:5\\n' > /etc/resolv.conf
"""
# Answers are cached for 30 s, as in a cluster that kubeadm has set up.
_COREFILE = f""".:53 {{
  bind {GATEWAY}
  cache 30
  kubernetes {DOMAIN} in-addr.arpa {{
    kubeconfig {KUBECONFIG} lab
    ttl 30
  }}
}}
"""


def start_control_plane(box: Sandbox) -> None:
    """Returns once the API server is ready. Raises RackspanError."""
    box.run("sh", "-ec", _NETWORK)
    _start_api_server(box)
    alone = (f"--kubeconfig={KUBECONFIG}", "--leader-elect=false", "--secure-port=0")
    keys = (f"--service-account-private-key-file={_SIGNING_KEY}", f"--root-ca-file={_AUTHORITY}")
    box.spawn("controller-manager", "kube-controller-manager", *alone, *keys)
    box.spawn("scheduler", "kube-scheduler", *alone)
    box.spawn("coredns", "coredns", "-conf", box.write("Corefile", _COREFILE))


def start_proxy(box: Sandbox, node: str) -> None:
    """Starts the one proxy of all nodes, which share a network. It leaves the machine's connection tracking alone."""
    box.spawn(
        "proxy",
        "kube-proxy",
        f"--kubeconfig={KUBECONFIG}",
        f"--hostname-override={node}",
        f"--cluster-cidr={PODS}",
        "--proxy-mode=nftables",
        "--conntrack-max-per-core=0",
        "--conntrack-tcp-timeout-established=0",
        "--conntrack-tcp-timeout-close-wait=0",
        "--oom-score-adj=0",
        "--healthz-bind-address=127.0.0.1:10256",
    )


def _start_api_server(box: Sandbox) -> None:
    token, etcd = secrets.token_hex(16), "http://127.0.0.1:2379"
    box.run("openssl", "genrsa", "-out", _SIGNING_KEY, "2048")
    urls = (f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}")
    box.spawn("etcd", "etcd", "--data-dir=/run/etcd", *urls, "--listen-peer-urls=http://127.0.0.1:2380")
    box.spawn(
        "apiserver",
        "kube-apiserver",
        f"--etcd-servers={etcd}",
        f"--bind-address={GATEWAY}",
        f"--advertise-address={GATEWAY}",
        f"--cert-dir={_CERTIFICATES}",
        "--token-auth-file=" + box.write("tokens.csv", f"{token},admin,admin,system:masters\n"),
        "--authorization-mode=RBAC",
        f"--service-account-key-file={_SIGNING_KEY}",
        f"--service-account-signing-key-file={_SIGNING_KEY}",
        "--service-account-issuer=https://kubernetes.default.svc",
        f"--service-cluster-ip-range={SERVICES}",
        "--kubelet-preferred-address-types=InternalIP",
    )
    cluster = {"server": f"https://{GATEWAY}:6443", "certificate-authority": _AUTHORITY}
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "lab", "cluster": cluster}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "admin"}}],
        "current-context": "lab",
    }
    box.run("install", "-D", "-m", "600", "/dev/stdin", KUBECONFIG, stdin=json.dumps(config))
    wait_for(
        "the API server",
        lambda: box.run("kubectl", "get", "--raw=/readyz"),
        600,
        every=2,
        do=f"read apiserver.log and etcd.log below {box.folder}",
    )
