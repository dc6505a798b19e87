"""`rackspan build --patches` runs the tests in the patches, and only then needs the base to be built."""

from pathlib import Path

import pytest

from harness.cli import build as command
from harness.common import junit_report
from harness.common.errors import RackspanError
from harness.judge.kafka_tests import patch_tests
from harness.judge.kafka_tests.session import SuiteResult
from harness.tests.judge.kafka_tests.custom_builds import custom_build, diff

CODE = diff("core/src/main/scala/kafka/Own.scala", None, "package kafka\n")
TEST = diff("core/src/test/scala/unit/kafka/OwnTest.scala", None, "package kafka\n")


@pytest.fixture
def build(monkeypatch, tmp_path):
    """Runs the command on a patch whose tests would fail, and returns the steps that followed the compiler."""

    def run(patch, **options):
        custom, steps = custom_build(tmp_path, [patch]), []
        monkeypatch.setattr(command, "install", lambda *_: None)
        monkeypatch.setattr(command, "build_custom", lambda *_: Path("acme.tgz"))
        monkeypatch.setattr(command, "find", lambda _: custom)
        monkeypatch.setattr(command, "build_all", lambda _: steps.append("base"))
        monkeypatch.setattr(junit_report, "results_folder", lambda: tmp_path / "results")
        failed = SuiteResult(Path("log"), failed={"OwnTest.testSum": "expected 2"})
        monkeypatch.setattr(patch_tests, "run_patch_tests", lambda *_: failed)
        command.build(tmp_path, "acme", **options)
        return steps

    return run


def test_a_failed_test_is_named_and_fails_the_command(build, capsys, tmp_path):
    with pytest.raises(RackspanError, match="acme was built, but the tests in its patches failed"):
        build(CODE + TEST)
    assert "OwnTest.testSum: expected 2" in capsys.readouterr().err
    assert '<failure message="expected 2"' in (tmp_path / "results" / "junit.xml").read_text()


@pytest.mark.parametrize(("patch", "options"), [(CODE, {}), (CODE + TEST, {"skip_tests": True})])
def test_without_tests_to_run_nothing_else_is_built(build, patch, options):
    assert build(patch, **options) == []
