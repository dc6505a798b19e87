"""An import hook that creates the old modules, and adds old names to the current modules as they are loaded."""

from __future__ import annotations

import functools
import importlib
import inspect
import pkgutil
import sys
from collections.abc import Callable, Mapping, Sequence
from importlib.abc import Loader
from importlib.machinery import ModuleSpec, PathFinder
from types import CodeType, ModuleType
from typing import Any

from rackspan_compat.adapters import ADAPTERS, accepts
from rackspan_compat.deprecation import warn
from rackspan_compat.renames import KEYWORDS, MEMBERS, MODULES, NAMES
from rackspan_compat.restored import FORMER_CALLS, RESTORED_METHODS, RESTORED_NAMES

_OLD_PACKAGES = {name.rpartition(".")[0] for name in MODULES}
_NAMES = NAMES | RESTORED_NAMES
_TABLES = (_NAMES, MEMBERS, KEYWORDS, ADAPTERS, FORMER_CALLS, RESTORED_METHODS)
_EXTENDED = {path.partition(":")[0] for table in _TABLES for path in table}


def install() -> None:
    """Installs the hook, unless it is installed already."""
    if not any(isinstance(finder, _Finder) for finder in sys.meta_path):
        sys.meta_path.insert(0, _Finder())


class _Finder:
    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name in MODULES:
            # A program may bring its own copy of a release's system_tests.
            return PathFinder.find_spec(name, path) or ModuleSpec(name, _OldModuleLoader())
        if name not in _EXTENDED and name not in _OLD_PACKAGES:
            return None
        spec = PathFinder.find_spec(name, path)
        # A spec without a loader is a leftover folder that holds only __pycache__.
        if spec is None or spec.loader is None:
            return ModuleSpec(name, _OldModuleLoader(), is_package=True) if name in _OLD_PACKAGES else None
        if name in _EXTENDED:
            spec.loader = _ExtendingLoader(spec.loader)
        return spec


class _OldModuleLoader(Loader):
    """Loads a module that no longer has a file."""

    def exec_module(self, module: ModuleType) -> None:
        _add_names(module)

    def get_code(self, name: str) -> CodeType:
        """The code that `python -m NAME` runs."""
        warn(name, MODULES[name])
        source = f"import runpy; runpy.run_module({MODULES[name]!r}, run_name='__main__', alter_sys=True)"
        return compile(source, f"<{name}>", "exec")


class _ExtendingLoader(Loader):
    """Loads a current module with its own loader, then adds its old names."""

    def __init__(self, loader: Loader) -> None:
        self._loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: ModuleType) -> None:
        self._loader.exec_module(module)
        if _entries(_NAMES, module):
            _add_names(module)
        for name, members in _entries(MEMBERS, module).items():
            for old, new in members.items():
                setattr(getattr(module, name), old, _member(name, old, new))
            if fields := _renamed_fields(getattr(module, name), members):
                _wrap(module, f"{name}.__init__", functools.partial(_accepting, fields))
        for name, keywords in _entries(KEYWORDS, module).items():
            _wrap(module, name, functools.partial(_accepting, keywords))
        for name, adapter in _entries(ADAPTERS, module).items():
            _wrap(module, name, adapter)
        for name, former in _entries(FORMER_CALLS, module).items():
            if isinstance(owner := getattr(module, name, None), type):
                owner.__new__ = _constructing(owner, former)  # type: ignore[method-assign]
            else:
                _wrap(module, name, functools.partial(_forwarding, former))
        for name, former in _entries(RESTORED_METHODS, module).items():
            class_name, _, method = name.partition(".")
            setattr(getattr(module, class_name), method, _method(name, former))


def _entries(table: Mapping[str, Any], module: ModuleType) -> dict[str, Any]:
    prefix = f"{module.__name__}:"
    return {path.removeprefix(prefix): value for path, value in table.items() if path.startswith(prefix)}


def _add_names(module: ModuleType) -> None:
    moved = _entries(_NAMES, module)
    successor = MODULES.get(module.__name__)

    def look_up(name: str) -> Any:
        if name == "__all__" and successor:
            return [n for n in {**vars(importlib.import_module(successor)), **moved} if not n.startswith("_")]
        if name in moved:
            path = moved[name]
        elif successor and not name.startswith("__") and hasattr(importlib.import_module(successor), name):
            path = f"{successor}:{name}"
        else:
            raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")
        warn(f"{module.__name__}.{name}", path.replace(":", "."))
        return pkgutil.resolve_name(path)

    vars(module)["__getattr__"] = look_up


def _member(owner: str, old: str, new: str) -> property:
    def read(instance: object) -> Any:
        warn(f"{owner}.{old}", f"{owner}.{new}")
        return getattr(instance, new)

    def write(instance: object, value: object) -> None:
        warn(f"{owner}.{old}", f"{owner}.{new}")
        setattr(instance, new, value)

    return property(read, write, doc=f"Deprecated name of `{new}`.")


def _renamed_fields(owner: type, members: Mapping[str, str]) -> dict[str, str]:
    """Those renamed members that are fields of a dataclass or a pydantic model."""
    fields = getattr(owner, "__dataclass_fields__", None) or getattr(owner, "model_fields", {})
    return {old: new for old, new in members.items() if new in fields}


def _is_former_call(current: Callable[..., Any], former: str, args: Sequence[Any], kwargs: dict[str, Any]) -> bool:
    if any(type(value).__module__.startswith("rackspan_compat.") for value in (*args, *kwargs.values())):
        return True
    return not accepts(current, args, kwargs) and accepts(pkgutil.resolve_name(former), args, kwargs)


def _forwarding(former: str, current: Callable[..., Any]) -> Callable[..., Any]:
    def call(*args: Any, **kwargs: Any) -> Any:
        if not _is_former_call(current, former, args, kwargs):
            return current(*args, **kwargs)
        warn(f"this form of {current.__qualname__}()", "its current arguments")
        return pkgutil.resolve_name(former)(*args, **kwargs)

    return call


def _constructing(owner: Any, former: str) -> Any:
    """A `__new__` that makes an object of the former class from the former arguments."""
    init = functools.partial(owner.__init__, None)

    def new(cls: type, *args: Any, **kwargs: Any) -> Any:
        # Unpickling and copying call it without arguments.
        if not (args or kwargs) or not _is_former_call(init, former, args, kwargs):
            return object.__new__(cls)
        warn(f"this form of {owner.__name__}()", "its current arguments")
        return pkgutil.resolve_name(former)(*args, **kwargs)

    return new


def _method(name: str, former: str) -> Callable[..., Any]:
    def call(*args: Any, **kwargs: Any) -> Any:
        warn(name, former)
        return pkgutil.resolve_name(former)(*args, **kwargs)

    return call


def _wrap(module: ModuleType, name: str, wrapper: Callable[[Any], Callable[..., Any]]) -> None:
    """Replaces the function `name`, or the method `Class.name`, by its wrapped form."""
    class_name, _, function = name.rpartition(".")
    owner = getattr(module, class_name) if class_name else module
    declared = inspect.getattr_static(owner, function)
    current = declared.__func__ if isinstance(declared, classmethod) else declared
    wrapped = functools.wraps(current)(wrapper(current))
    setattr(owner, function, classmethod(wrapped) if isinstance(declared, classmethod) else wrapped)


def _accepting(keywords: Mapping[str, str], function: Callable[..., Any]) -> Callable[..., Any]:
    def call(*args: Any, **kwargs: Any) -> Any:
        for old in keywords.keys() & kwargs.keys():
            if keywords[old] in kwargs:
                raise TypeError(f"{function.__qualname__}() got both {keywords[old]!r} and its old name {old!r}")
            warn(f"the argument {old} of {function.__qualname__}", keywords[old])
            kwargs[keywords[old]] = kwargs.pop(old)
        return function(*args, **kwargs)

    return call
