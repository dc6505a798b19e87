"""The version of these programs, and a digest of them."""

import ast
import hashlib
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

from spark_analysis.home import project_version
from spark_analysis.input.schemas import CONTRACT

_HOME = Path(__file__).parents[1]


@cache
def version() -> str:
    """The version of the project."""
    return project_version()


@cache
def digest() -> str:
    """A digest of the programs that derive the numbers of a report."""
    others = ("tests", "checker", "benchmarks")
    return _digest(file for file in _HOME.rglob("*.py") if file.relative_to(_HOME).parts[0] not in others)


def checker_digest() -> str:
    """A digest of what a verdict of the checker follows from, 12 hexadecimal digits: its programs, those that they
    import, and the schema of run folders.
    """
    files: set[Path] = set()
    new = set((_HOME / "checker").glob("*.py"))
    while new:
        files |= new
        new = {imported for file in new for imported in _imports(file)} - files
    return _digest([*files, CONTRACT])[:12]


def _imports(file: Path) -> Iterator[Path]:
    """The modules of this package that a file imports. The lint allows absolute imports only."""
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            names = [str(node.module), *(f"{node.module}.{alias.name}" for alias in node.names)]
        else:
            continue
        modules = (_HOME.parent / f"{name.replace('.', '/')}.py" for name in names)
        yield from (module for module in modules if module.is_relative_to(_HOME) and module.is_file())


def _digest(files: Iterable[Path]) -> str:
    found = hashlib.sha256()
    for file in sorted(files):
        found.update(f"{file.relative_to(_HOME.parent)} {hashlib.sha256(file.read_bytes()).hexdigest()}\n".encode())
    return found.hexdigest()
