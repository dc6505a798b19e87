"""`rackspan run --workload`: the user's loads as further benchmarks of the verdict."""

from collections.abc import Sequence
from typing import Any

from harness.benchmark.workload import Workload, document
from harness.common.errors import usage_error
from harness.judge.speed import varied


def own_benchmarks(files: Sequence[str], like: Workload, digest: str) -> list[Workload]:
    """One benchmark for each mode of each file, in which the three builds of `like` take turns.

    The sections that a file leaves out are those of `like`. Raises RackspanError (exit code 2).
    """
    found: list[Workload] = []
    for path, data in map(document, files):
        modes = _modes(data, str(path))
        assert isinstance(data, dict)
        for mode in modes:
            name = str(mode.get("name") or data.get("name") or "load")[:22].rstrip("-")
            found.append(varied(like, data, mode, f"own-{len(found) + 1}-{name}-{digest}", str(path)))
            if found[-1].fault or found[-1].cluster.backend != "local":
                observed = "it has a `fault`" if found[-1].fault else "its backend is not local"
                do = "remove that, or run it with `rackspan bench --distribution`"
                raise usage_error(f"{path} cannot be part of a verdict", observed=observed, do=do)
    return found


def _modes(data: object, where: str) -> list[dict[str, Any]]:
    """The modes without the controls, which the verdict adds itself. A file without modes has a plain one."""
    modes = data.get("modes", [{}]) if isinstance(data, dict) and "parts" not in data else None
    if not (modes and isinstance(modes, list) and all(isinstance(mode, dict) for mode in modes)):
        do = "give a workload with a `load`; docs/reference/input-files.md describes the keys"
        raise usage_error(f"{where} is not valid", observed="it is no workload, or its `modes` are no list", do=do)
    if any("distribution" in mode for mode in modes):
        do = "remove it; --distribution and --against choose the builds"
        raise usage_error(f"{where} is not valid", observed="a mode names a `distribution`", do=do)
    return [mode for mode in modes if mode.get("role") not in ("control", "stock-control")] or modes[:1]
