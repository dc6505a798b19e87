"""Custom builds that need no compiler: copies of a built distribution under another name."""

import json
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.common.hard_links import link_or_copy
from harness.common.paths import project_root
from harness.distribution.locate import find


@contextmanager
def copied_build(kind: str) -> Iterator[str]:
    """Yields the name of a custom build on `rackspan` or `stock`, with one patch that changes nothing."""
    base, builds = find(kind).home, project_root() / "build" / "custom"
    builds.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="copy", dir=builds) as folder:
        name = Path(folder).name
        home = Path(folder, "dist", f"{base.name}-{name}-0123abcd")
        shutil.copytree(base, home, copy_function=link_or_copy, ignore=shutil.ignore_patterns("logs", "rackspan.json"))
        facts = json.loads((base / "rackspan.json").read_text(encoding="utf-8"))
        facts["patches"][f"{name}/own.patch"] = "0" * 64
        (home / "rackspan.json").write_text(json.dumps(facts | {"custom": f"{name}-0123abcd"}), encoding="utf-8")
        Path(folder, "current").symlink_to(home)
        try:
            yield name
        finally:
            for archive in (project_root() / "build" / "cds").glob(f"{home.name}-*.jsa"):
                archive.unlink()
