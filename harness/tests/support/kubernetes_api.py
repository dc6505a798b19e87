"""A Kubernetes API on the loopback address that only serves given objects, for the `lookup` of Helm."""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

KINDS = {
    "v1": ("ConfigMap", "Pod", "Service", "ServiceAccount"),
    "apps/v1": ("StatefulSet", "Deployment"),
    "batch/v1": ("Job",),
    "policy/v1": ("PodDisruptionBudget",),
    "networking.k8s.io/v1": ("NetworkPolicy",),
    "rbac.authorization.k8s.io/v1": ("Role", "RoleBinding"),
}


def _documents(objects: list[Any]) -> dict[str, Any]:
    groups = [{"groupVersion": name, "version": "v1"} for name in KINDS if "/" in name]
    found: dict[str, Any] = {
        "/version": {"major": "1", "minor": "34", "gitVersion": "v1.34.0"},
        "/api": {"versions": ["v1"]},
        "/apis": {"groups": [{"name": each["groupVersion"].split("/")[0], "versions": [each]} for each in groups]},
    }
    for version, kinds in KINDS.items():
        root = f"/apis/{version}" if "/" in version else "/api/v1"
        resources = [{"name": f"{kind.lower()}s", "kind": kind, "namespaced": True, "verbs": ["get"]} for kind in kinds]
        found[root] = {"groupVersion": version, "resources": resources}
        for kind in kinds:
            path, items = f"{root}/namespaces/default/{kind.lower()}s", [o for o in objects if o["kind"] == kind]
            found[path] = {"apiVersion": version, "kind": f"{kind}List", "items": items}
            found |= {f"{path}/{item['metadata']['name']}": item for item in items}
    return found


@contextmanager
def serving(objects: list[Any], folder: Path) -> Iterator[list[str]]:
    """Yields the options with which `helm template` sees the objects."""
    documents = _documents(objects)

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            found = documents.get(self.path.partition("?")[0])
            self.send_response(404 if found is None else 200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(found).encode())

        def log_message(self, *_: Any) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        config = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
        }
        (folder / "kubeconfig").touch(0o600)
        (folder / "kubeconfig").write_text(json.dumps(config))
        try:
            yield [
                f"--kubeconfig={folder}/kubeconfig",
                "--dry-run=server",
                "--disable-openapi-validation",
                "--take-ownership",
            ]
        finally:
            server.shutdown()
