"""Compiles and runs the tests that a custom build's patches add or change."""

from pathlib import Path

from harness.common.progress import Progress
from harness.distribution.locate import Distribution
from harness.judge.kafka_tests.changed_methods import changed_methods
from harness.judge.kafka_tests.choice import users_of
from harness.judge.kafka_tests.edits import Edit
from harness.judge.kafka_tests.overlay import Overlay, open_overlay
from harness.judge.kafka_tests.session import NO_TIME, OutOfTimeError, SuiteResult, open_session
from harness.judge.kafka_tests.trial import Trial

_FLAKY = "Lorg/apache/kafka/common/test/api/Flaky;"
_Plan = dict[str, tuple[str, set[str] | None]]  # the module of each class, and its methods to run or None for all


def run_patch_tests(
    custom: Distribution, folder: Path, progress: Progress, seconds: float | None = None
) -> SuiteResult | None:
    """Runs the tests of the build's own patches on its jars, and writes patch-tests.log to `folder`.

    Returns None if the patches have no tests. A test that does not apply or compile is among the result's `errors`.
    Classes that do not finish within `seconds` are left out. Raises RackspanError only if the machine lacks something.
    """
    with (
        open_session(folder / "patch-tests.log", progress, seconds) as session,
        open_overlay(custom, session) as overlay,
    ):
        if not overlay.edits:
            return None
        try:
            overlay.compile(overlay.edits.files)
        except OutOfTimeError:
            session.result.left_out |= {edit.path: NO_TIME for edit in overlay.edits.files}
        else:
            for trial in _trials(overlay):
                trial.run()
    return session.finish()


def _trials(overlay: Overlay) -> list[Trial]:
    """Plans the classes to run, unit tests first, and names each file that none of them covers."""
    tests, result = overlay.tests, overlay.session.result
    edits = [edit for edit in overlay.edits.files if edit.path not in result.errors | result.left_out]
    compiled = {edit: overlay.classes_of(edit) for edit in edits if edit.is_code and edit.new is not None}
    planned: _Plan = {}
    for edit, classes in compiled.items():
        for name in filter(tests.has_tests, classes):
            for runnable in filter(tests.is_runnable, [name, *tests.subclasses(name)]):
                methods = _methods(edit) if tests.starts_cluster(runnable) else None
                earlier = planned.get(runnable, ("", set[str]()))[1]
                planned[runnable] = (
                    edit.source.module,
                    None if methods is None or earlier is None else methods | earlier,
                )
    covered = tests.reachable(planned)
    for edit in edits:
        if edit.new is None:
            result.left_out[edit.path] = "the patches delete or move it"
        elif not covered.intersection(compiled.get(edit, ())) and not _plan_users(edit, overlay, planned):
            result.left_out[edit.path] = "it has no test, and no test names it"
    trials = []
    for name in sorted(planned, key=tests.starts_cluster):
        module, methods = planned[name]
        if methods is not None:
            result.left_out[f"the unchanged tests of {name.replace('/', '.')}"] = "they start clusters"
        if any(_FLAKY in reader.strings for reader in tests.lineage(name).values()):
            result.left_out[f"the @Flaky tests of {name.replace('/', '.')}"] = "Kafka's build leaves them out too"
        if methods is None or methods:
            trials.append(Trial(overlay, name, module, methods or ()))
    return trials


def _plan_users(edit: Edit, overlay: Overlay, planned: _Plan) -> bool:
    """Adds a few tests that use a helper or a resource, unless one is planned. False if there is none."""
    tests = overlay.tests
    if edit.is_code:
        words = overlay.classes_of(edit) or [edit.source.stem]
    else:
        words = [edit.source.name]
        readers = filter(None, map(tests.reader, tests.reachable(planned)))
        if any(edit.source.name in text for reader in readers for text in reader.strings):
            return True
    users = [user for word in words for user in users_of(word, tests)]
    for user in users:
        planned.setdefault(user, (tests.modules[user], None))
    return bool(users)


def _methods(edit: Edit) -> set[str] | None:
    if edit.old is None or edit.new is None:
        return None
    return changed_methods(edit.old.decode(errors="replace"), edit.new.decode(errors="replace"), Path(edit.path).suffix)
