"""A ducktape loader that fails where ducktape's own logs a warning and runs the remaining tests."""

import importlib
import inspect
import json
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from ducktape.json_serializable import DucktapeJSONEncoder
from ducktape.tests.loader import LoaderException, TestLoader

from harness.common.wait import describe
from harness.ducktape_support import left_out
from harness.ducktape_support.options import LEFT_OUT
from harness.ducktape_support.own_packages import prefer_own_packages
from harness.ducktape_support.suites import files_below, files_with_tests

_LAZY = (inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction)


class StrictLoader(TestLoader):  # type: ignore[misc]  # ducktape has no types
    """Every test file must be importable, and every path or name that the user gave must select a test.

    It prints what ducktape leaves out without a word.
    """

    _excluded: Sequence[Path] = ()  # the files that the current suite excludes whole, of which nothing is printed

    def _load_test_contexts(self, test_discovery_symbols: Any, base_dir: str | None = None) -> Any:
        if not isinstance(test_discovery_symbols, list):
            return super()._load_test_contexts(test_discovery_symbols, base_dir)
        tests = set()
        for symbol in test_discovery_symbols:
            if base_dir is None and symbol.endswith(".yaml"):  # ducktape takes only *.yml for a suite
                selected = self._load_test_suite_files([symbol])
            else:
                selected = super()._load_test_contexts([symbol], base_dir)
            if not selected:
                raise LoaderException(f"{symbol} selects no test")
            tests |= selected
        return tests

    def _load_test_suite(self, **suite: Any) -> Any:
        # An exclusion that selects nothing hides no test, so it is allowed.
        symbols, folder = suite.pop("excluded", None) or [], suite["base_dir"]
        paths = [Path(folder, symbol) for symbol in symbols if "::" not in symbol] if isinstance(symbols, list) else []
        self._excluded = [file.resolve() for path in paths for file in files_below(path)]
        excluded = super()._load_test_contexts(symbols, folder)
        included = super()._load_test_suite(**suite)
        self._excluded = ()
        return self._filter_excluded_test_contexts(included, excluded)

    def _find_test_files(self, path_or_glob: str) -> Any:
        # ducktape would skip each folder without __init__.py.
        found = files_with_tests(Path(path_or_glob))
        _name(left_out.files(Path(path_or_glob), [*found, *self._excluded]))
        return [str(file) for file in found]

    def _expand_module(self, module_and_file: Any) -> Any:
        tests = super()._expand_module(module_and_file)
        if Path(module_and_file.file).resolve() in self._excluded:
            return tests
        _name(left_out.definitions(module_and_file.module, tests))
        first: dict[str, Any] = {}
        for test in tests:
            other = first.setdefault(test.test_id, test)
            if (other.cls, repr(other.injected_args)) != (test.cls, repr(test.injected_args)):
                _name([f"a second {test.test_id}, because ducktape runs only one test with that id"])
        return tests

    def _filter_by_unique_test_id(self, contexts: Any) -> Any:
        tests = super()._filter_by_unique_test_id(contexts)
        for test in tests:
            # A test's own decorator may run such a function. Those of ducktape only call it.
            function = inspect.unwrap(test.function, stop=lambda f: not _is_of_ducktape(f))
            if not test.ignore and any(is_lazy(function) for is_lazy in _LAZY):
                raise LoaderException(f"{test.test_id} would pass without running, because it is async or yields")
        return tests

    def _add_top_level_dirs_to_sys_path(self, test_files: list[str]) -> None:
        super()._add_top_level_dirs_to_sys_path(test_files)
        prefer_own_packages()

    def discover(
        self, directory: str, module_name: str, cls_name: str, method_name: str, injected_args: Any = None
    ) -> Any:
        """Selects cells by the JSON of their parameters. ducktape's comparison misses a cell with a tuple."""
        tests = super().discover(directory, module_name, cls_name, method_name)
        if injected_args is None:
            return tests
        wanted = injected_args if isinstance(injected_args, list) else [injected_args]
        return [test for test in tests if json.loads(json.dumps(test.injected_args, cls=DucktapeJSONEncoder)) in wanted]

    def _import_module(self, file_path: str) -> Any:
        try:
            imported = super()._import_module(file_path)
        except SystemExit as e:
            raise LoaderException(f"cannot import {file_path}: {e!r}") from e
        if imported is None:
            raise LoaderException(f"cannot import {file_path}: {_import_error(Path(file_path))}")
        source = imported.module.__file__
        if source is None or not Path(source).samefile(file_path):
            raise LoaderException(f"cannot import {file_path}: {source} has the same module name")
        return imported


def _name(tests: Iterable[str]) -> None:
    for test in tests:
        print(f"{LEFT_OUT}{test}", flush=True)


def _is_of_ducktape(function: Any) -> bool:
    return str(getattr(function, "__globals__", {}).get("__name__")).startswith("ducktape.")


def _import_error(file: Path) -> str:
    """Repeats the import to learn its error, which ducktape does not pass on."""
    root = next(folder for folder in file.parents if not (folder / "__init__.py").exists())
    try:
        importlib.import_module(".".join(file.relative_to(root).with_suffix("").parts))
    except Exception as e:  # the user's module can raise anything
        return describe(e)
    return "the first attempt to import it failed"
