"""The Python API keeps the names and parameters in data/python_api.txt, and its page covers the manual's examples."""

import importlib
import inspect
import re
from pathlib import Path

import pytest

from harness.tests.support.markdown_pages import read

# Each line has a module and its names, as `CONSTANT`, `Class.member` or `function(positional,*,keyword)`.
LINES = (Path(__file__).with_name("data") / "python_api.txt").read_text().splitlines()
PROMISED = {module: names for module, *names in map(str.split, LINES)}
ROWS = dict(re.findall(r"^\| `([\w.]+)` \|(.*)", read("docs/reference/python-api.md"), re.MULTILINE))


def test_the_page_has_the_modules_of_the_list():
    assert ROWS.keys() == PROMISED.keys()


@pytest.mark.parametrize("name", PROMISED)
def test_a_module_declares_the_promised_names_and_accepts_their_arguments(name):
    module = importlib.import_module(name)
    assert set(module.__all__) == {re.split(r"[.(]", entry)[0] for entry in PROMISED[name]}
    assert set(re.findall(r"`(\w+)`", ROWS[name])) <= set(module.__all__)
    for entry in PROMISED[name]:
        path, is_function, parameters = entry.rstrip(")").partition("(")
        owner, _, member = path.partition(".")
        found = getattr(module, owner)
        if is_function:
            assert_accepts(getattr(found, member) if member else found, parameters)
        elif member:  # A field of a dataclass or a model is only an annotation of its class.
            assert hasattr(found, member) or any(member in inspect.get_annotations(c) for c in found.__mro__), entry


def assert_accepts(function, parameters):
    positional, _, keywords = ([name for name in part.split(",") if name] for part in parameters.partition("*"))
    now = [p for p in inspect.signature(function).parameters.values() if p.name not in ("self", "cls")]
    inspect.Signature(now).bind(**dict.fromkeys([*positional, *keywords]))
    assert [p.name for p in now if p.kind is p.POSITIONAL_OR_KEYWORD][: len(positional)] == positional, function


def test_examples_import_only_public_modules():
    text = read("docs/own-work.md") + read("harness/README.md")
    imports = re.findall(r"^from ((?:harness|system_tests|spark_analysis)[\w.]*) import (\w+)", text, re.MULTILINE)
    assert imports
    assert [module for module, name in imports if not {module, f"{module}.{name}"} & ROWS.keys()] == []
