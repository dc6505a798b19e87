"""Runs a test class on a custom build, and decides which failures the patches cause.

Some of Kafka's tests are flaky, and more so on a busy machine. A failure counts only if it repeats, while the published
version of the test passes on the base in between. A new test is excused if published tests fail on the base in the same
place and with the same message.
"""

import os
import re
import tempfile
from collections.abc import Collection
from pathlib import Path

from harness.common.jvm_flags import coverage_agent
from harness.common.paths import project_root
from harness.distribution.locate import Distribution, find
from harness.judge.kafka_tests.classes import selection
from harness.judge.kafka_tests.controls import Control, Frame, control_for, published_frames
from harness.judge.kafka_tests.edits import OWN_MODULE
from harness.judge.kafka_tests.junit import FAILED, PASSED, SKIPPED, ClassResult, JvmRun
from harness.judge.kafka_tests.overlay import Overlay
from harness.judge.kafka_tests.session import BRIEF, NO_TIME, NoTickError, OutOfTimeError
from harness.judge.kafka_tests.variants import libraries
from harness.spec.rackspan_level import formatted_level

# As in Kafka's build.
_OPENED = ("io", "lang", "nio", "nio.file", "text", "time", "util", "util.concurrent", "util.regex", "util.stream")
_METHOD = re.compile(r"(?:[\w$]+\.)?([\w$]*)")
_SAMPLE = 3  # tests that stand for all failures of a class in the last two attempts


class Trial:
    """One class, given by its internal name. With `methods`, only the tests of these methods run."""

    def __init__(self, overlay: Overlay, name: str, module: str, methods: Collection[str] = ()) -> None:
        self._overlay, self._internal_name, self._module, self._methods = overlay, name, module, methods
        self._name = name.replace("/", ".")
        self._session, self._result = overlay.session, overlay.session.result
        self._listed = selection(formatted_level({}, overlay.custom.patches))
        self._is_published = name in overlay.tests.modules
        self._suspects: dict[str, str] = {}
        self._stacks: dict[str, list[Frame]] = {}  # of the failures of the last attempt

    def run(self) -> None:
        """Adds the class's tests to the session's result, or the reason why the class is left out."""
        try:
            self._overlay.refresh([self._internal_name])
            if (first := self._first_result()) is not None:
                self._judge(first)
        except OutOfTimeError as e:
            doubt = f" before {len(self._suspects)} failure(s) were confirmed" if self._suspects else ""
            example = "".join(f", such as {test}: {why}" for test, why in list(self._suspects.items())[:1])
            self._result.left_out[self._name] = f"{NO_TIME}{doubt}{example}{e}"

    def _first_result(self) -> ClassResult | None:
        """None if the JVM does not end well."""
        first = self._attempt(self._overlay.custom, self._methods)
        if not first.failure:
            return first
        if error := self._overlay.obstacle(self._internal_name):
            self._result.left_out[self._name] = f"needs a source that does not compile: {error}"
        elif self._is_published and (failure := self._attempt(self._overlay.base, self._methods).failure):
            self._result.left_out[self._name] = f"does not complete without the patches either: {failure}"
        elif not (second := self._attempt(self._overlay.custom, self._methods)).failure:
            return second
        else:
            self._result.failed[self._name] = second.failure
        return None

    def _judge(self, first: ClassResult) -> None:
        self._result.first |= {(self._name, test): state for test, state in first.tests.items()}
        self._result.passed += first.count(PASSED)
        self._result.skipped += first.count(SKIPPED)
        if not first.count(PASSED) and not first.count(FAILED):
            self._result.left_out[self._name] = "all its tests are skipped" if first.tests else "no test ran in it"
        self._suspects = dict(first.messages)
        known = self._listed.differs if self._overlay.custom.kind == "rackspan" else {}
        for test in first.messages:
            if reason := known.get(f"{self._name}.{test}"):
                self._excuse(test, f"is known to differ on Rackspan: {reason}")
        if self._suspects and (error := self._overlay.obstacle(self._internal_name)):
            for test in list(self._suspects):
                self._excuse(test, f"needs a source that does not compile: {error}")
        self._try_controls()
        self._try_base(list(self._suspects))
        self._try_custom(list(self._suspects))
        while sample := list(self._suspects)[:_SAMPLE]:
            self._try_base(sample)
            self._try_custom([test for test in sample if test in self._suspects])
            if self._suspects.keys() & sample:
                break
        self._result.failed |= {f"{self._name}.{test}": why for test, why in self._suspects.items()}

    def _try_base(self, tests: list[str]) -> None:
        if tests := [test for test in tests if self._is_published and not self._is_new(test)]:
            found = self._attempt(self._overlay.base, _methods(tests))
            for test in tests:
                if found.failure or found.tests.get(test) == FAILED:
                    self._excuse(test, f"fails without the patches too: {found.failure or found.messages[test]}")

    def _try_controls(self) -> None:
        published, stacks = self._overlay.tests, self._stacks
        failures: dict[Control, list[tuple[str, list[Frame]]]] = {}
        for test in [test for test in self._suspects if not self._is_published or self._is_new(test)]:
            frames = published_frames(stacks.get(test, ()), published)
            if not frames or not (control := control_for(frames[-1], published)):
                continue
            if control not in failures:
                other = Trial(self._overlay, control.name, published.modules[control.name])
                found = other._attempt(self._overlay.base, control.methods)
                places = {name: published_frames(stack, published) for name, stack in other._stacks.items()}
                failures[control] = [(why, places.get(name, [])[:1]) for name, why in found.messages.items()]
            if (self._suspects[test], frames[:1]) in failures[control]:
                name = control.name.rpartition("/")[2]
                self._excuse(test, f"{name} fails in the same way without the patches: {self._suspects[test]}")

    def _is_new(self, test: str) -> bool:
        """True if neither the published class nor its superclasses have the test's method."""
        published = self._overlay.tests
        if not self._overlay.edits.files:
            return False
        lineage = published.lineage(self._internal_name)
        classes = [name for name in published.modules if name.partition("$")[0] in lineage]
        return not any(method.encode() in published.original(name) for method in _methods([test]) for name in classes)

    def _try_custom(self, tests: list[str]) -> None:
        if tests:
            found = self._attempt(self._overlay.custom, _methods(tests))
            if not found.failure and not found.tests.keys() >= set(tests):  # A test's name was not its method's.
                found = self._attempt(self._overlay.custom, self._methods)
            for test in tests:
                if not found.failure and found.tests.get(test) != FAILED:
                    self._excuse(test, f"passed when it was repeated, after: {self._suspects[test]}")

    def _excuse(self, test: str, reason: str) -> None:
        del self._suspects[test]
        self._result.excused[f"{self._name}.{test}"] = reason

    def _attempt(self, distribution: Distribution, methods: Collection[str]) -> ClassResult:
        """Raises OutOfTimeError, so that the budget never causes a failure."""
        limit = self._listed.limit(self._name)
        seconds = self._session.remaining(limit)
        if distribution is self._overlay.base:
            self._overlay.refresh_base([self._internal_name])
        path = self._overlay.class_path(distribution, self._module) + self._overlay.thread_namer(self._internal_name)
        options = [f"--add-opens=java.base/java.{package}=ALL-UNNAMED" for package in _OPENED]
        options += () if self._listed.own_limit(self._name) and not methods else BRIEF
        options += coverage_agent()
        if self._module == OWN_MODULE:
            path.insert(2, project_root() / "kafka-patch/src/test/resources")
            official = [*libraries(find("stock")), *self._overlay.tests.class_path("")]
            options.append(f"-Drackspan.stock.path={os.pathsep.join(map(str, official))}")
        label = f"{self._name.rpartition('.')[2]} on {distribution.custom_name or distribution.kind}"
        label += f", {len(methods)} method(s)" if methods else ""
        with self._session.step(label):
            folder = Path(tempfile.mkdtemp(dir=self._session.work))  # A test may leave files that cannot be deleted.
            jvm = JvmRun(
                path, [self._name], folder, options=options, methods=methods, config=distribution.home / "config"
            )
            try:
                found = jvm.outcomes(seconds)[self._name]
                self._stacks = jvm.stacks() if found.messages else {}
            finally:
                jvm.end()
                self._session.record(label, jvm.printed())
            if found.failure.startswith("timed out") and seconds < limit:
                raise OutOfTimeError(f" ({found.failure})")
            if found.failed or not found.count(PASSED):
                raise NoTickError
        return found


def _methods(tests: list[str]) -> set[str]:
    """The methods of tests such as "Inner.testSend(String)[2]"."""
    return {found[1] for test in tests if (found := _METHOD.match(test))}
