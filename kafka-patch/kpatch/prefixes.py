"""Proof that the series compiles patch by patch: each prefix, with those of our own classes that it needs."""

import re
from collections.abc import Iterable, Mapping
from pathlib import Path

from kpatch import compile as compiler
from kpatch import own_files, paths, resident, series, upstream, worktree
from kpatch.errors import KpatchError
from kpatch.git import git

_WORD = re.compile(r"\w+")
_PACKAGE = re.compile(r"^package (io\.rackspan[\w.]*);", re.MULTILINE)


def check(up: upstream.Upstream, sources: dict[str, Path], out: Path, say: compiler.Progress) -> int:
    """Compiles each prefix of the series in `out`, files that differ from the base only; returns how many.

    Raises KpatchError with the compiler's text and the patch that does not compile.
    """
    tree = out / "src"
    own_files.remove_sources(tree)
    worktree.import_base(tree, up, sources)
    own = [file for module in up.modules for file in sorted(module.own.rglob("*.java"))]
    texts = series.read(paths.PATCHES)
    tool = compiler.tools()
    with resident.compilers(tool.java, tool.scalac) as warm:
        for name, text in texts.items():
            worktree.apply_patch(tree, series.parse(name, text), text)
            chosen = needed(_added(tree), own)
            try:
                compiler.compile_tree(tree, out / "classes", up, complete=(), progress=say, own=chosen, resident=warm)
            except KpatchError as e:
                raise KpatchError(
                    f"the series does not compile up to {name}",
                    str(e),
                    "Move the code that it needs from later patches into it, or move it after them",
                ) from e
            say(f"{name}: compiles, with {len(chosen)} of {len(own)} Rackspan classes")
    return len(texts)


def needed(text: str, own: Iterable[Path]) -> frozenset[Path]:
    """The own classes that a text names, and those that they name in turn."""
    code = {file: _code(file) for file in own}
    packages = {file: "".join(_PACKAGE.findall(source)) for file, source in code.items()}
    found: set[Path] = set()
    ahead = _named(text, "", packages)
    while ahead:
        found |= ahead
        ahead = {other for file in ahead for other in _named(code[file], packages[file], packages)} - found
    return frozenset(found)


def _named(text: str, home: str, packages: Mapping[Path, str]) -> set[Path]:
    """A class of another Rackspan package counts only with its package, because Kafka has classes of the same names."""
    words = set(_WORD.findall(text))
    return {
        file
        for file, package in packages.items()
        if file.stem in words and (package in ("", home) or f"{package}.{file.stem}" in text)
    }


def _code(file: Path) -> str:
    return re.sub(r"/\*.*?\*/|//[^\n]*", "", file.read_text(encoding="utf-8"), flags=re.DOTALL)


def _added(tree: Path) -> str:
    """Lines that the patches of a tree have added."""
    diff = git(tree, "diff", "-U0", worktree.BASE)
    return "\n".join(line for line in diff.splitlines() if line.startswith("+") and not line.startswith("+++"))
