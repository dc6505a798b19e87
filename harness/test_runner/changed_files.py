"""The files of a checkout that differ from a commit."""

import os
import subprocess
from pathlib import Path

from harness.common.errors import usage_error


def changed_files(root: Path, since: str | None = None) -> list[Path]:
    """Changed, deleted and untracked files, relative to `root`. A renamed file is listed under both names.

    They are compared with the last commit shared with `since`. The default is the upstream branch, or HEAD without one.
    Raises RackspanError (exit code 2).
    """
    if since is None:
        branch = _git(root, "rev-parse", "--symbolic-full-name", "HEAD").strip()
        since = _git(root, "for-each-ref", "--format=%(upstream)", branch).strip() or "HEAD"
    base = _git(root, "merge-base", "--end-of-options", since, "HEAD").strip()
    names = _git(root, "diff", "--name-only", "--no-renames", "--relative", "-z", base)
    names += _git(root, "ls-files", "--others", "--exclude-standard", "-z")
    return sorted(Path(name) for name in names.split("\0") if name)


def _git(root: Path, *arguments: str) -> str:
    done = subprocess.run(["git", *arguments], cwd=root, capture_output=True)
    if done.returncode:
        raise usage_error(
            "cannot list the changed files",
            observed=os.fsdecode(done.stderr).strip() or f"git {arguments[0]} exited with {done.returncode}",
            do="run this in a git checkout, and give --since a commit or branch of its history",
        )
    return os.fsdecode(done.stdout)
