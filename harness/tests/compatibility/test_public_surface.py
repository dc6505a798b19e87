"""Every public name of every release still exists. `releases/` holds the list of each release."""

from __future__ import annotations

import importlib
import inspect
import pkgutil
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from harness.common.paths import project_root
from harness.distribution.locate import find
from harness.tests.support import public_surface
from rackspan_compat.adapters import ADAPTERS
from rackspan_compat.renames import KEYWORDS
from rackspan_compat.restored import FORMER_CALLS

HERE = Path(__file__).parent
RELEASES = sorted((HERE / "releases").glob("*.txt"))

pytestmark = [
    pytest.mark.parametrize("release", RELEASES, ids=lambda file: file.stem),
    pytest.mark.filterwarnings("ignore:.* is deprecated; use :DeprecationWarning"),
]


@pytest.fixture(scope="module")
def current() -> set[str]:
    """Today's names of all kinds but Python, which is checked by importing."""
    home = find("rackspan").home
    classes = [line.split()[1] for release in RELEASES for line in lines(release, "java")]
    found = [*public_surface.source_names(project_root()), *public_surface.distribution_names(home)]
    return facts([*found, *public_surface.java_names(home, classes)])


def lines(release: Path, kind: str = "") -> list[str]:
    return [line for line in release.read_text().splitlines() if line.startswith(kind)]


def facts(found: list[str]) -> set[str]:
    """Splits `KIND NAME MEMBER...` into the name itself and one entry for each member."""
    rows = [line.split() for line in found if not line.startswith("python ")]
    return {f"{kind} {name} {member}".strip() for kind, name, *members in rows for member in ("", *members)}


def test_commands_scripts_settings_metrics_and_java_members_still_exist(release: Path, current: set[str]) -> None:
    stored = facts(lines(release))
    assert {"command", "script", "setting", "metric", "java", "campaign"} <= {fact.split()[0] for fact in stored}
    assert sorted(stored - current) == [], "restore these names; they may be hidden or deprecated"


def test_python_names_still_exist_and_accept_their_arguments(release: Path) -> None:
    broken = sorted(set(broken_names(release)))
    assert broken == [], "restore these names, or list their replacements in rackspan_compat/renames.py"


def broken_names(release: Path) -> Iterator[str]:
    for line in lines(release, "python "):
        _, module_name, *names = line.split()
        try:
            module = importlib.import_module(module_name)
        except ModuleNotFoundError:
            yield module_name
            continue
        for name in names:
            path, is_function, parameters = name.rstrip(")").partition("(")
            owner, _, member = path.partition(".")
            if not hasattr(module, owner):
                yield f"{module_name}:{owner}"
                continue
            if not any(
                (not member or has_member(found, member)) and (not is_function or accepts(found, member, parameters))
                for found in forms(getattr(module, owner))
            ):
                yield f"{module_name}:{path}"


def forms(found: Any) -> list[Any]:
    """A function or class, and the implementation that takes its former calls."""
    former = FORMER_CALLS.get(f"{getattr(found, '__module__', '')}:{getattr(found, '__qualname__', '')}")
    return [found, pkgutil.resolve_name(former)] if former else [found]


def has_member(owner: type, member: str) -> bool:
    """Fields of dataclasses and models exist only as annotations on the class."""
    return hasattr(owner, member) or any(member in inspect.get_annotations(base) for base in owner.__mro__)


def accepts(owner: Any, member: str, parameters: str) -> bool:
    """Whether a call with all former parameters, by name or in their former order, binds to the same parameters."""
    function = getattr(owner, member) if member else owner
    if isinstance(function, property):  # a renamed method
        function = getattr(owner, re.findall(r"`(\w+)`", function.__doc__ or "")[0])
    path = f"{function.__module__}:{function.__qualname__}" if hasattr(function, "__module__") else ""
    if member and path in FORMER_CALLS and accepts(forms(function)[1], "", parameters):
        return True
    signature = inspect.signature(function, follow_wrapped=path not in ADAPTERS)
    renamed = KEYWORDS.get(path, {})
    positional, _, keywords = ([renamed.get(n, n) for n in part.split(",") if n] for part in parameters.partition("*"))
    now = [p for p in signature.parameters.values() if p.name not in ("self", "cls")]
    try:
        signature.replace(parameters=now).bind(**dict.fromkeys([*positional, *keywords]))
    except TypeError:
        return False
    order = [p.name for p in now if p.kind is p.POSITIONAL_OR_KEYWORD]
    return order[: len(positional)] == positional or any(p.kind is p.VAR_POSITIONAL for p in now)
