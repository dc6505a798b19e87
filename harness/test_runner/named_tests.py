"""The system tests that a user names, with their build and their ducktape options, as one stage."""

import json
import sys
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from harness.common.errors import usage_error
from harness.common.paths import project_root
from harness.distribution.locate import KINDS, find
from harness.ducktape_support.kafkatest.run import FIRST_RUN
from harness.ducktape_support.kafkatest.settings import Settings, has_kafkatest
from harness.ducktape_support.options import Options
from harness.ducktape_support.suites import chosen_tests
from harness.spec.cluster_spec import parse
from harness.test_runner.stage_list import PLAN, SYSTEM_TESTS, system_tests
from harness.test_runner.test_stages import Stage

ANY_BROKER = "system_tests/suites/any_broker.yml"
# ducktape limits the time of each test, and a user's tests can be any number.
_LIMIT = 30 * 24 * 3600.0


@dataclass(frozen=True)
class Request:
    """The arguments of `rackspan test` that concern system tests only."""

    suites: Sequence[str]
    distribution: str | None
    options: Options
    for_kafkatest: Settings = field(default_factory=Settings)

    def checked_suites(self, *, with_stages: bool) -> list[str]:
        """The suites to run; none if stages run instead. Raises RackspanError for an option that cannot apply."""
        flags = [argument.partition("=")[0] for argument in self.options.arguments()]
        flags += [] if self.distribution is None else ["--distribution"]
        if flags and not self.suites and (with_stages or self.distribution is None):
            raise usage_error(
                f"{' and '.join(flags)} cannot be used with stages",
                observed="only system tests take these options, and none was named",
                do="name a suite such as `smoke`, a folder or a test file, and select no stages",
            )
        if self.options.read_parameters() is not None and not (self.suites and all(map(_has_no_cell, self.suites))):
            raise usage_error(
                "--parameters needs tests that are named without parameters",
                observed=f"system tests: {' '.join(self.suites) or 'none'}",
                do="pass file::Class.method with either @JSON or --parameters",
            )
        if self.for_kafkatest.flags and not has_kafkatest(chosen_tests(self.suites)):
            raise usage_error(
                f"{' and '.join(self.for_kafkatest.flags)} can only be used with Kafka's own tests",
                observed=f"system tests: {' '.join(self.suites) or 'none'}",
                do="name a file, a folder or a suite of tests/kafkatest",
            )
        self.for_kafkatest.as_globals()  # reports a wrong folder before the build
        name = self._build()
        kind = name if name is None or name in KINDS else find(name).kind  # ours may not be built yet
        if self.suites or kind is None:
            return list(self.suites)
        return [str(project_root() / suite) for suite in (ANY_BROKER, *([PLAN] if kind == "rackspan" else []))]

    def stage(self, suites: Sequence[str], folder: Path) -> Stage:
        """The stage that runs the suites in the current folder, with its results below `folder`."""
        if has_kafkatest(chosen_tests(suites)):
            more = self.for_kafkatest.as_globals() | ({"distribution": self._build()} if self.distribution else {})
            command = [sys.executable, "-m", "harness.ducktape_support.kafkatest.run", f"--results={folder}"]
            command += [f"--folder={Path.cwd()}", f"--settings={json.dumps(more)}", *self.options.arguments()]
            return Stage(SYSTEM_TESTS, [*command, "--", *suites], folder / FIRST_RUN, _LIMIT, shows_output=True)
        build = [] if self.distribution is None else [f"--global=distribution={self._build()}"]
        arguments = [f"--folder={Path.cwd()}", *build, *self.options.arguments(), "--", *suites]
        return replace(system_tests(SYSTEM_TESTS, arguments, folder), limit=_LIMIT)

    def describe_build(self) -> str:
        """A line that names the build under test, or "" if none was chosen. Raises RackspanError."""
        name = self._build()
        if name is None:
            return ""
        build = find(name)
        without = ", without Rackspan's patches; tests of Rackspan's features fail on it"
        return f"build under test: {build.version}{without if build.kind == 'stock' else ''}"

    def _build(self) -> str | None:
        in_globals = self.options.read_globals().get("distribution")
        if self.distribution is None:
            return None if in_globals is None else str(in_globals)
        if in_globals not in (None, self.distribution):
            raise usage_error(
                "two distributions were named",
                observed=f"--distribution {self.distribution}, and {in_globals} in --globals",
                do="name only one",
            )
        return parse({"distribution": self.distribution}).distribution


def _has_no_cell(symbol: str) -> bool:
    return "@" not in symbol.partition("::")[2]
