"""Prepares the comparison of a custom build with its base: the classes to run, and the tests that fit its patches."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.distribution.locate import Distribution
from harness.judge.kafka_tests.front_jar import pack
from harness.judge.kafka_tests.overlay import open_overlay
from harness.judge.kafka_tests.related_tests import related_classes
from harness.judge.kafka_tests.session import open_session


@dataclass(frozen=True)
class Plan:
    """The classes to run, the jar in front of the custom build's, and the classes that the patches have rewritten."""

    names: list[str]
    front: Path
    rewritten: frozenset[str]
    left_out: dict[str, str]


def plan_comparison(custom: Distribution, names: Sequence[str] | None, store: Path, progress: Progress) -> Plan:
    """Compiles the tests for these published classes, or else for the tests of the classes that the patches change.

    Raises RackspanError if the patches' own tests cannot be built, or if no class is left.
    """
    with open_session(store / "patch-tests-build.log", progress) as session, open_overlay(custom, session) as overlay:
        result, tests = session.result, overlay.tests
        overlay.compile(overlay.edits.files)
        if result.errors:
            observed = "\n".join(f"{path}: {error}" for path, error in result.errors.items())
            do = f"correct them, and build {custom.custom_name} again"
            raise RackspanError("the tests of the patches cannot be built", observed=observed, do=do)
        wanted = [name.replace(".", "/") for name in names or ()]
        if names is None:
            changed = [name for name in tests.compiled() if name in tests.modules and tests.is_runnable(name)]
            wanted = list(dict.fromkeys([*related_classes(overlay), *changed]))
        overlay.refresh(wanted)
        left_out, kept, rewritten = dict(result.left_out), [], set()
        for name in wanted:
            dotted, edit = name.replace("/", "."), overlay.edit_of(name)
            if edit and edit.new is None:
                left_out[dotted] = "the patches delete or move it"
            elif error := overlay.obstacle(name):
                left_out[dotted] = f"needs a source that does not compile: {error}"
            else:
                kept.append(dotted)
                if any(map(overlay.edit_of, tests.lineage(name))):
                    rewritten.add(dotted)
        for name, reason in left_out.items():
            progress.note(f"left out: {name}: {reason}")
        if not kept:
            raise RackspanError(
                f"no test class to run for {custom.custom_name}",
                observed=f"{len(left_out)} left out" if left_out else "its patches change no class",
                do="pass other classes, or --tier quick",
            )
        front = store / f"tests-{custom.custom_name}.jar"
        pack(overlay.folder, front)
    return Plan(kept, front, frozenset(rewritten), left_out)
