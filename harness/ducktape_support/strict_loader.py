"""A ducktape loader that fails where ducktape's own logs a warning and runs the remaining tests."""

from __future__ import annotations

import importlib
import inspect
import json
import re
from pathlib import Path
from typing import Any

from ducktape.json_serializable import DucktapeJSONEncoder
from ducktape.tests.loader import LoaderException, TestLoader
from ducktape.tests.test import Test

from harness.common.wait import describe
from harness.ducktape_support.options import LEFT_OUT
from harness.ducktape_support.own_packages import prefer_own_packages
from harness.ducktape_support.suites import files_below, files_with_tests

_TEST_METHOD = re.compile(rb"^[ \t]+def (test\w*|\w*_test)\(self", re.MULTILINE)


class StrictLoader(TestLoader):  # type: ignore[misc]  # ducktape has no types
    """Every test file must be importable, and every path or name that the user gave must select a test.

    It prints what ducktape leaves out without a word.
    """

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
        excluded = super()._load_test_contexts(suite.pop("excluded", None), suite.get("base_dir"))
        return self._filter_excluded_test_contexts(super()._load_test_suite(**suite), excluded)

    def _find_test_files(self, path_or_glob: str) -> Any:
        # ducktape would skip each folder without __init__.py.
        found = files_with_tests(Path(path_or_glob))
        for file in sorted(set(files_below(Path(path_or_glob))) - set(found)):
            if file.suffix == ".py" and file.is_file() and _TEST_METHOD.search(file.read_bytes()):
                print(f"{LEFT_OUT}{file}, because its name is neither test_*.py nor *_test.py", flush=True)
        return [str(file) for file in found]

    def _expand_module(self, module_and_file: Any) -> Any:
        module = module_and_file.module
        for _, cls in inspect.getmembers(module, inspect.isclass):
            is_extended = cls.__module__ == module.__name__ and issubclass(cls, Test) and cls.__subclasses__()
            if is_extended and any(map(self._is_test_function, filter(inspect.isfunction, vars(cls).values()))):
                print(f"{LEFT_OUT}{module.__name__}.{cls.__name__}, because only its subclasses run", flush=True)
        return super()._expand_module(module_and_file)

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


def _import_error(file: Path) -> str:
    """Repeats the import to learn its error, which ducktape does not pass on."""
    root = next(folder for folder in file.parents if not (folder / "__init__.py").exists())
    try:
        importlib.import_module(".".join(file.relative_to(root).with_suffix("").parts))
    except Exception as e:  # the user's module can raise anything
        return describe(e)
    return "the first attempt to import it failed"
