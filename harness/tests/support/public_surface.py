"""Lists the public names of a source tree and its distribution, as lines of the form `KIND NAME...`.

To store the list of a new release, run this in its checkout and commit the output in compatibility/releases:

    python -m harness.tests.support.public_surface . build/dist/rackspan-kafka_2.13-VERSION
"""

from __future__ import annotations

import ast
import re
import subprocess
import sys
import zipfile
from collections.abc import Iterator
from pathlib import Path

from harness.tests.support import class_files

PACKAGES = ("harness", "spark_analysis", "system_tests/lib")
API_PAGE = "docs/reference/python-api.md"
_LIST_COMMANDS = """
import typer.main
from harness.cli.app import app

def walk(path, command):
    flags = [flag for p in command.params for flag in (*p.opts, *p.secondary_opts) if flag.startswith("-")]
    print("command", path, *sorted(flags))
    for name, child in getattr(command, "commands", {}).items():
        walk(f"{path}/{name}", child)

walk("rackspan", typer.main.get_command(app))
"""


def source_names(root: Path) -> Iterator[str]:
    """Verbs and flags, campaigns and environment variables."""
    command = [sys.executable, "-c", _LIST_COMMANDS]
    yield from subprocess.check_output(command, cwd=root, text=True).splitlines()
    yield from (f"campaign {file.stem}" for file in (root / "campaigns").glob("*.yaml"))
    for file in _sources(root):
        text = file.read_text(encoding="utf-8")
        yield from (f"environment {name}" for name in re.findall(r'"(RACKSPAN_[A-Z_]+)"', text))
        if file.is_relative_to(root / "spark_analysis"):
            yield from (f"analysis {name}" for name in re.findall(r'add_(?:argument|parser)\(\s*"([a-z-]+)"', text))


def distribution_names(home: Path) -> Iterator[str]:
    """Scripts, settings, metrics, the verbs and flags of kafka-racks.sh, and the Java API of the client library."""
    yield from (f"script {file.name}" for file in (home / "bin").iterdir())
    if (home / "bin" / "kafka-racks.sh").exists():
        usage = subprocess.check_output([home / "bin" / "kafka-racks.sh", "--help"], text=True)
        yield from (f"kafka-racks {verb}" for verb in re.findall(r"^ {2,4}([a-z][a-z-]+)  ", usage, re.MULTILINE))
    for found in _classes(home, "kafka-tools-[0-9]*", "io/rackspan/tools/racks/"):
        yield from _matching("kafka-racks", r"--[a-z][a-z-]+", found)
    for jar in ("kafka_2.13-*", "kafka-metadata-*"):
        for found in _classes(home, jar, "io/rackspan/"):
            yield from _matching("metric", r"(?:[A-Z][a-z]+){2,}(?<!Publisher)(?<!Metrics)", found)
    for found in _classes(home, "kafka-clients-*", "org/apache/kafka/common/config/TopicConfig"):
        yield from _matching("setting", r"(?:min\.insync|acks)\.[a-z.]+", found)


def java_names(home: Path, classes: list[str]) -> Iterator[str]:
    """The members of these classes of the client library, where they are public."""
    for found in _classes(home, "kafka-clients-*", *(f"{name.replace('.', '/')}.class" for name in classes)):
        if found.public:
            yield " ".join(["java", found.name, *sorted(found.members)])


def python_names(root: Path) -> Iterator[str]:
    """One line for each public module: its constants, functions with their parameters, classes, and `Class.member`."""
    for module in public_modules(root):
        source = (root / f"{module.replace('.', '/')}.py").read_text(encoding="utf-8")
        yield " ".join(["python", module, *dict.fromkeys(_definitions(ast.parse(source).body, ""))])


def public_modules(root: Path) -> dict[str, list[str]]:
    """The modules that the page of the API lists, each with the names that its row mentions."""
    rows = re.findall(r"^\| `([\w.]+)` \|(.*)", (root / API_PAGE).read_text(encoding="utf-8"), re.MULTILINE)
    return {module: re.findall(r"`(\w+)`", contents) for module, contents in rows}


def _sources(root: Path) -> list[Path]:
    files = (file for package in PACKAGES for file in (root / package).rglob("*.py"))
    return sorted(file for file in files if "tests" not in file.relative_to(root).parts)


def _definitions(body: list[ast.stmt], owner: str) -> Iterator[str]:
    for node in body:
        if isinstance(node, ast.ClassDef) and not node.name.startswith("_"):
            yield owner + node.name
            yield from _definitions(node.body, f"{owner}{node.name}.")
        elif isinstance(node, ast.FunctionDef) and (node.name == "__init__" or not node.name.startswith("_")):
            yield owner + node.name + _parameters(node)
        elif isinstance(node, ast.Assign | ast.AnnAssign) and not ast.unparse(node.value or node).startswith("TypeVar"):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            names = [name.id for target in targets for name in ast.walk(target) if isinstance(name, ast.Name)]
            yield from (owner + name for name in names if not name.startswith("_"))


def _parameters(function: ast.FunctionDef) -> str:
    """`(a,b,*,c)` without `self` and `cls`, or nothing for a property."""
    if any(re.search("property|setter", ast.unparse(decorator)) for decorator in function.decorator_list):
        return ""
    positional = [a.arg for a in (*function.args.posonlyargs, *function.args.args) if a.arg not in ("self", "cls")]
    keywords = [a.arg for a in function.args.kwonlyargs]
    return f"({','.join([*positional, *(['*', *keywords] if keywords else [])])})"


def _classes(home: Path, jar: str, *prefixes: str) -> Iterator[class_files.JavaClass]:
    (file,) = (home / "libs").glob(f"{jar}.jar")
    with zipfile.ZipFile(file) as archive:
        for name in archive.namelist():
            if name.startswith(prefixes) and name.endswith(".class"):
                yield class_files.parse(archive.read(name))


def _matching(kind: str, pattern: str, found: class_files.JavaClass) -> list[str]:
    return [f"{kind} {text}" for text in found.strings if re.fullmatch(pattern, text)]


def _changed_client_classes(root: Path) -> list[str]:
    text = (root / "kafka-patch" / "changed-classes.txt").read_text(encoding="utf-8")
    return [name for name in re.findall(r"^kafka-clients (\S+):", text, re.MULTILINE) if "/internals/" not in name]


if __name__ == "__main__":
    tree, distribution = (Path(argument).resolve() for argument in sys.argv[1:])
    java = java_names(distribution, _changed_client_classes(tree))
    print("\n".join(sorted({*source_names(tree), *distribution_names(distribution), *java, *python_names(tree)})))
