"""Runs Kafka's own tests of the classes that a custom build's patches change."""

from collections.abc import Collection
from itertools import zip_longest
from pathlib import Path

from harness.common.progress import Progress
from harness.distribution.locate import Distribution
from harness.judge.kafka_tests.choice import related_tests
from harness.judge.kafka_tests.classes import selection
from harness.judge.kafka_tests.overlay import Overlay, open_overlay
from harness.judge.kafka_tests.session import NO_TIME, OutOfTimeError, SuiteResult, open_session
from harness.judge.kafka_tests.trial import Trial


def run_related_tests(custom: Distribution, folder: Path, progress: Progress, seconds: float) -> SuiteResult:
    """Runs the unit tests of the changed classes for at most `seconds`, and writes kafka-tests.log to `folder`.

    The result's `failed` tests fail three times on the custom build and pass twice on its base. It has no `errors`:
    a test that the patches keep from compiling is left out. Raises RackspanError only if the machine lacks something.
    """
    with (
        open_session(folder / "kafka-tests.log", progress, seconds) as session,
        open_overlay(custom, session) as overlay,
    ):
        result = session.result
        names = []
        for name in related_classes(overlay):
            if any(map(overlay.edit_of, overlay.tests.lineage(name))):
                result.left_out[name.replace("/", ".")] = "the patches have their own version of it"
            elif overlay.tests.starts_cluster(name):
                result.left_out[name.replace("/", ".")] = "it starts clusters, so only `rackspan verify-stock` runs it"
            else:
                names.append(name)
        try:
            _compile_helpers(overlay, names)
        except OutOfTimeError:
            result.left_out |= {name.replace("/", "."): NO_TIME for name in names}
        else:
            for name in names:
                Trial(overlay, name, overlay.tests.modules[name]).run()
        result.left_out |= result.errors
        result.errors.clear()
    return session.finish()


def related_classes(overlay: Overlay) -> list[str]:
    """The internal names of the test classes, starting with the most specific one of each changed class.

    Changed classes without tests, and tests that cannot run here, are entered in the session's result.
    """
    left_out, listed = overlay.session.result.left_out, selection(level=0)
    changed = [path.partition("/")[2].rpartition(".")[0] for path in overlay.custom.changed_sources]
    found = related_tests(changed, overlay.tests)
    left_out |= {
        name.replace("/", "."): "none of Kafka's tests names this class" for name, tests in found.items() if not tests
    }
    names = []
    for name in dict.fromkeys(name for rank in zip_longest(*found.values()) for name in rank if name):
        if reason := listed.reason_to_skip(name.replace("/", ".")):
            left_out[name.replace("/", ".")] = reason
        else:
            names.append(name)
    return names


def _compile_helpers(overlay: Overlay, names: Collection[str]) -> None:
    """Compiles the changed files that these classes use, and the new files that those may need."""
    if overlay.edits.files:
        used = {edit for name in overlay.tests.reachable(names) if (edit := overlay.edit_of(name))}
        added = [edit for edit in overlay.edits.files if edit.old is None and not edit.source.stem.endswith("Test")]
        overlay.compile([*used, *added] if used else [])
