"""Shows patches with the context lines that the stored series omits."""

import difflib
import tempfile
from pathlib import Path

from kpatch import series, upstream, worktree
from kpatch.errors import KpatchError
from kpatch.git import git

_CONTEXT = "--unified=10"


def show(name: str, up: upstream.Upstream, sources: dict[str, Path], patches: Path) -> str:
    """One patch, or all changes to one Kafka file, which is named by the end of its path. Raises KpatchError."""
    stored = series.parsed(patches)
    commits = {Path(patch.name).stem: f"HEAD~{age}" for age, patch in enumerate(reversed(stored))}
    patched = sorted({file.path for patch in stored for file in patch.files})
    commit = commits.get(name.removesuffix(".patch"))
    files = [path for path in patched if f"/{path}".endswith(f"/{name}")]
    if not commit and not files:
        similar = difflib.get_close_matches(name, [*commits, *(Path(path).name for path in patched)])
        raise KpatchError(
            f"no patch or patched file is named {name!r}",
            f"similar names: {', '.join(similar) or 'none'}",
            "Set -Pshow to a patch, such as read-ahead, or to a file, such as Partition.scala",
        )
    with tempfile.TemporaryDirectory() as folder:
        tree = Path(folder, "tree")
        worktree.build(tree, up, sources, patches)
        if commit:
            return git(tree, "show", _CONTEXT, "--format=%B", commit)
        owners = git(tree, "log", "--reverse", "--format=%s", f"{worktree.BASE}..", "--", *files)
        return owners + "\n" + git(tree, "diff", _CONTEXT, worktree.BASE, "HEAD", "--", *files)
