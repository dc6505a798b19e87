"""Finds what looks like a test in a user's files, and what ducktape passes over without a word."""

import ast
import inspect
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import ModuleType
from typing import Any

from ducktape.tests.test import Test

from harness.ducktape_support.suites import files_below

_TEST_NAME = re.compile(r"test\w*|\w*_test")
_TEST_METHOD = re.compile(rb"^[ \t]+(async )?def (test\w*|\w*_test)\(\s*self", re.MULTILINE)
_NEARLY_TEST_FILE = re.compile(r"[Tt]ests?([-_A-Z].*)?|.*([-_]test|Test)s?")
_SUBCLASS = re.compile(rb"^class \w+\(", re.MULTILINE)
_Function = ast.FunctionDef | ast.AsyncFunctionDef


def files(path: Path, loaded: Sequence[Path]) -> Iterator[str]:
    """The files below a folder or matching a pattern that have tests, but are not among those that are `loaded`."""
    targets = {file.resolve() for file in loaded}
    for file in files_below(path, follow_links=True):
        if file.suffix == ".py" and file.is_file() and file.resolve() not in targets:
            source = file.read_bytes()
            if _TEST_METHOD.search(source) or (_NEARLY_TEST_FILE.fullmatch(file.stem) and _SUBCLASS.search(source)):
                is_named = re.fullmatch("test_.*|.*_test", file.stem)
                why = "it is in a linked folder" if is_named else "its name is neither test_*.py nor *_test.py"
                yield f"{file}, because {why}"


def definitions(module: ModuleType, tests: Sequence[Any]) -> Iterator[str]:
    """The classes and functions of a test file that gave none of its `tests`, which are ducktape's contexts."""
    extended = set()
    for _, cls in inspect.getmembers(module, inspect.isclass):
        if cls.__module__ == module.__name__ and issubclass(cls, Test) and cls.__subclasses__():
            extended.add(cls.__qualname__)
            if any(_TEST_NAME.fullmatch(name) for name, _ in inspect.getmembers(cls, inspect.isfunction)):
                yield f"{module.__name__}.{cls.__qualname__}, because only its subclasses run"
    tree = ast.parse(Path(str(module.__file__)).read_bytes())
    used = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}
    ran = {
        (cls.__qualname__, test.function_name)
        for test in tests
        for cls in test.cls.__mro__
        if cls.__module__ == module.__name__
    }
    functions = list(_functions(tree, ""))
    if functions and not tests and not any(owner for owner, _, _ in functions):
        if not re.match(r"system_tests\.\w+\.tests\.", module.__name__):  # Another stage runs these with pytest.
            yield f"{module.__name__}, because its tests are not methods of a test class"
        return
    for owner, function, is_replaced in functions:
        name = ".".join(filter(None, (module.__name__, owner, function.name)))
        if is_replaced:
            yield f"{name} of line {function.lineno}, because a later definition has the same name"
        elif not owner and function.name not in used:
            yield f"{name}, because it is not a method of a test class"
        elif owner and owner not in extended and (owner, function.name) not in ran:
            yield f"{name}, because {_reason(getattr(module, owner, None), function.name)}"


def _functions(parent: ast.Module | ast.ClassDef, owner: str) -> Iterator[tuple[str, _Function, bool]]:
    """Each function with the name of a test, with its class, and whether a later definition replaces it."""
    named = [node for node in parent.body if isinstance(node, _Function | ast.ClassDef)]
    last = {node.name: node for node in named}
    for node in named:
        is_replaced = last[node.name] is not node
        if isinstance(node, ast.ClassDef):
            inner = _functions(node, f"{owner}.{node.name}".lstrip("."))
            yield from ((cls, function, again or is_replaced) for cls, function, again in inner)
        elif _TEST_NAME.fullmatch(node.name):
            yield owner, node, is_replaced


def _reason(cls: Any, method: str) -> str:
    if not (inspect.isclass(cls) and issubclass(cls, Test)):
        return "its class is nested, or does not extend ducktape's Test"
    if getattr(getattr(cls, method, None), "__name__", "") != method:
        return "a decorator hides its name; use functools.wraps"
    return "its parameters give no test"
