"""ducktape, with the tests of one cluster spec as neighbours, so that they share a cluster; its own order is by name.
A test is retried only after a set-up failure, and never after an interrupt.

python -m harness.ducktape_support.ducktape_main ARGUMENTS OF DUCKTAPE
"""

import ast
import inspect
import json
import multiprocessing
import os
import sys
import textwrap
from pathlib import Path
from typing import Any

from ducktape import errors
from ducktape.command_line import main as ducktape
from ducktape.command_line.defaults import ConsoleDefaults
from ducktape.json_serializable import DucktapeJSONEncoder
from ducktape.tests import runner, runner_client
from ducktape.tests.result import TestResult
from ducktape.tests.scheduler import TestScheduler

from harness.common.atomic_files import write_aside
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.common.retry_policy import TIMEOUTS, is_retryable
from harness.ducktape_support.caller import own_python_path
from harness.ducktape_support.kafkatest import admission, needs, services, settings
from harness.ducktape_support.nodes.driver import join_on_allocation, uses_rackspan
from harness.ducktape_support.nodes.fleet import FLEET
from harness.ducktape_support.options import GLOBALS_FILE, LEFT_OUT, SKIPPED_FILE
from harness.ducktape_support.reuse import is_last
from harness.ducktape_support.set_up import raised_in_set_up
from harness.ducktape_support.strict_loader import StrictLoader


class BySpec(TestScheduler):  # type: ignore[misc]  # ducktape has no types
    """A scheduler that sorts tests by the cluster that they ask for, those that nobody can share with as the last."""

    def _sort_test_context_list(self) -> None:
        super()._sort_test_context_list()
        self._test_context_list.sort(key=lambda test: turn(test.function, test.cls))


class SideBySide(runner.TestRunner):  # type: ignore[misc]  # ducktape has no types
    """Runs Kafka's tests in parallel while the machine has room for their nodes. Others run as ducktape is set to."""

    def __init__(self, cluster: Any, session: Any, logger: Any, tests: list[Any], *more: Any, **named: Any) -> None:
        super().__init__(cluster, session, logger, tests, *more, **named)
        self._sharing = {test.test_id for test in tests if admission.may_share(test)}
        if self._sharing:
            given = session.globals.get(settings.key(settings.PARALLEL))
            self.max_parallel: int = given or sys.maxsize
            self._room = sys.maxsize if given else admission.capacity()
            self._first_free, self.scheduler.peek = self.scheduler.peek, self._next

    def _next(self) -> Any:
        test = self._first_free()
        if test is None or not self.active_tests:
            return test
        if not {test.test_id, *(key.test_id for key in self.active_tests)} <= self._sharing:
            return None
        nodes = [test.expected_num_nodes, *map(len, self._test_cluster.values())]
        return test if sum(max(count, 1) for count in nodes) <= self._room else None


class Interruptible(runner_client.RunnerClient):  # type: ignore[misc]  # ducktape has no types
    """A test's process that ends when it is terminated; ducktape's own takes that for a failure and tries again."""

    def _sigterm_handler(self, signum: int, frame: Any) -> None:
        self.deflake_num = 1
        FLEET.halt()
        super()._sigterm_handler(signum, frame)


class SelectiveRetries(Interruptible):
    """A test's process that stops retrying at the first error that is not a set-up failure."""

    _attempt = 1

    def _do_run(self, num_runs: int) -> Any:
        self._attempt = num_runs
        return super()._do_run(num_runs)

    def _exc_msg(self, e: BaseException) -> Any:
        # ducktape calls this for every error that it catches, in the test and in its tear-down.
        if not is_retryable(e, in_set_up=raised_in_set_up(e), timeouts=(*TIMEOUTS, errors.TimeoutError)):
            self.deflake_num = min(self.deflake_num, self._attempt)
        return super()._exc_msg(e)


class WithNodes(SelectiveRetries):
    """A test's process in which each attempt has new isolated nodes, with what Kafka's tests need on them."""

    def _collect_test_context(self, **metadata: Any) -> Any:
        context = super()._collect_test_context(**metadata)
        if settings.is_kafkatest(Path(context.file)) and not context.ignore:
            results = Path(context.results_dir(context, self.test_index))
            if reason := needs.provide(context, Progress()):
                write_aside(results / SKIPPED_FILE, reason)
                context.ignore = True
            services.adapt(context.globals, results)
        if not uses_rackspan(context.cls):
            join_on_allocation(self.cluster)
        return context

    def _do_run(self, num_runs: int) -> Any:
        try:
            return super()._do_run(num_runs)
        finally:
            FLEET.end()


def turn(function: Any, cls: Any) -> tuple[str, bool]:
    """Sort key of a test: the spec that it asks for, and whether it ends the cluster."""
    return requested_spec(function, cls), is_last(function)


def requested_spec(*code: Any) -> str:
    """Source of the first call of `self.spec` in a test's method, else in its class; "" if there is none.

    Tests say in code what they need: a guess from its text that is wrong costs no more than a start of a cluster.
    """
    for part in code:
        try:
            tree = ast.parse(textwrap.dedent(inspect.getsource(part)))
        except OSError, TypeError, SyntaxError:
            continue
        for node in ast.walk(tree):
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "spec":
                return ast.unparse(node)
    return ""


class FailedSymbols(ducktape.FailedTestSymbolReporter):  # type: ignore[misc]  # ducktape has no types
    """Names failed tests by absolute paths. ducktape's own reporter crashes on a test outside the current folder."""

    def to_symbol(self, result: Any) -> str:
        cell = f"@{json.dumps(result.injected_args, cls=DucktapeJSONEncoder)}" if result.injected_args else ""
        return f"{result.file_name}::{result.cls_name}.{result.function_name}{cell}"


class PrivateGlobals(ducktape.SessionContext):  # type: ignore[misc]  # ducktape has no types
    """Takes the globals from the session's file. They can hold secrets, which ducktape would log and report."""

    def __init__(self, **arguments: Any) -> None:
        super().__init__(**arguments | {"globals": ducktape.get_user_defined_globals(os.environ[GLOBALS_FILE])})

    def to_json(self) -> dict[str, Any]:
        return {name: value for name, value in vars(self).items() if name != "_globals"}


def main() -> None:
    """Runs ducktape in the caller's folder, and writes only below the results folder."""
    multiprocessing.set_start_method("fork")  # The processes of the tests must inherit the following classes.
    runner.TestScheduler = BySpec
    ducktape.TestRunner = SideBySide
    runner_client.RunnerClient = WithNodes
    ducktape.TestLoader = StrictLoader
    ducktape.FailedTestSymbolReporter = FailedSymbols
    ducktape.SessionContext = PrivateGlobals
    as_json = TestResult.to_json
    TestResult.to_json = lambda result: as_json(result) | {"file": result.file_name}
    arguments = ducktape.parse_args(sys.argv[1:])
    configured = ducktape.parse_args(["."])
    for name, usual in {"subsets": 1, "sample": None, "exclude": None, "exit_first": False}.items():
        if (configured[name] or usual) != usual:
            print(f"{LEFT_OUT}tests that --{name.replace('_', '-')} in .ducktape/config passes over", flush=True)
    metadata = Path(arguments["results_root"], ".ducktape")
    ConsoleDefaults.METADATA_DIR, ConsoleDefaults.SESSION_ID_FILE = str(metadata), str(metadata / "session_id")
    # This program had to be found first. The programs that tests start find the caller's packages first.
    os.environ["PYTHONPATH"] = os.pathsep.join([*own_python_path(), str(project_root())])
    ducktape.main()


if __name__ == "__main__":
    main()
