"""A user's ducktape tests, in a folder outside the project."""

# mypy: allow-untyped-defs, allow-untyped-calls

import pytest

from harness.common.errors import RackspanError
from harness.ducktape_support.session import run_suite
from harness.ducktape_support.suites import chosen_tests
from harness.test_runner.test_counts import cases

TESTS = """
from ducktape.tests.test import Test

from values import ANSWER


class Own(Test):
    def test_passes(self):
        assert ANSWER == 42

    def test_fails(self):
        assert ANSWER == 41, "a wrong answer"
"""


@pytest.mark.variant
def test_a_folder_runs_from_a_relative_path_and_a_failure_can_be_repeated(tmp_path, monkeypatch, home):
    folder = tmp_path / "my tests v1.2"
    folder.mkdir()
    (folder / "own_test.py").write_text(TESTS)
    (folder / "values.py").write_text("ANSWER = 42\n")
    monkeypatch.chdir(tmp_path)
    result = run_suite([folder.name], tmp_path / "results")
    assert sorted(outcome.status for outcome in result.outcomes) == ["FAIL", "PASS"]
    (failed,) = result.failed
    assert failed.symbol == f"{folder}/own_test.py::Own.test_fails"
    again = run_suite([failed.symbol], tmp_path / "results")
    assert [(outcome.status, "a wrong answer" in outcome.why) for outcome in again.outcomes] == [("FAIL", True)]


def test_a_suite_may_import_others(tmp_path):
    (tmp_path / "all.yml").write_text("import: more.yml\nfirst: [a_test.py::A.test]\n")
    (tmp_path / "more.yml").write_text("import: [all.yml]\nsecond: {included: [b_test.py], excluded: [c_test.py]}\n")
    assert chosen_tests([str(tmp_path / "all.yml")]) == [tmp_path / "b_test.py", tmp_path / "a_test.py"]


@pytest.mark.parametrize(
    ("text", "observed"),
    [
        ("- a_test.py\n", "it is not a mapping"),
        ("mine: a_test.py\n", "'mine' has no list of paths"),
        ("mine: {include: [a_test.py]}\n", "'mine' has no list of paths"),
        ("mine: [a_test.py]\nmine: [b_test.py]\n", "line 2: duplicate key 'mine'"),
    ],
)
def test_a_malformed_suite_is_rejected(text, observed, tmp_path):
    (tmp_path / "suite.yml").write_text(text)
    with pytest.raises(RackspanError, match=observed):
        chosen_tests([str(tmp_path / "suite.yml")])


PASSING = "from ducktape.tests.test import Test\n\nclass Own(Test):\n    def test_it(self):\n        pass\n"


@pytest.mark.parametrize(
    ("file", "text", "named", "reported"),
    [
        ("bad_test.py", "import not_installed\n", ".", "bad_test.py.*not_installed"),
        ("bad_test.py", "raise SystemExit(0)\n", ".", "bad_test.py.*SystemExit"),
        ("deep/bad_test.py", "def broken(:\n", ".", "bad_test.py.*SyntaxError"),
        ("v1.2/good_test.py", PASSING, ".", "good_test.py has the same module name"),
        ("lazy_test.py", PASSING.replace("def", "async def"), ".", "test_it would pass without running"),
        ("other_test.py", PASSING, "other_test.py::Own.test_typo", "test_typo selects no test"),
        ("suite.yml", "mine: [good_test.py, gone_test.py]\n", "suite.yml", "gone_test.py selects no test"),
    ],
)
def test_a_test_that_cannot_be_loaded_fails_the_session(file, text, named, reported, tmp_path, home):
    folder = tmp_path / "own"
    (folder / file).parent.mkdir(parents=True)
    (folder / file).write_text(text)
    (folder / "good_test.py").write_text(PASSING)
    with pytest.raises(RackspanError, match=reported):
        run_suite([folder / "good_test.py", folder / named], tmp_path / "results")


VANISHING = """
import unittest
from ducktape.mark import matrix
from ducktape.tests.test import Test

def logged(method):
    return lambda self: method(self)

def test_data():
    return 1

def test_function():
    assert False

class Plain(unittest.TestCase):
    def test_plain(self):
        assert False

class Mixin:
    def test_mixed_in(self):
        assert test_data()

class Two(Mixin, Test):
    pass

class Three(Two):
    def test_twice(self):
        assert False

    def test_twice(self):
        assert False, "\\x1b[31min colour"

    @logged
    def test_decorated(self):
        assert False

    @matrix(size=[])
    def test_no_cell(self, size):
        assert False

    @matrix(size=[1, "1"])
    def test_one_id(self, size):
        pass
"""


def test_whatever_looks_like_a_test_runs_or_is_named_also_in_junit_xml(tmp_path, home):
    files = {
        "own/v_test.py": VANISHING,
        "own/more_tests.py": "class More(Base):\n    pass\n",
        "elsewhere/linked_test.py": PASSING,
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "own/link").symlink_to("../elsewhere")
    (tmp_path / "own/loop").symlink_to(".")
    result = run_suite([tmp_path / "own"], tmp_path / "results")
    states = {f"{case.group} {case.name}".replace(str(tmp_path), ""): case.state for case in cases(result.folder)}
    left_out = ["/own/more_tests.py", "/own/link/linked_test.py", "v_test.test_function", "v_test.Plain.test_plain"]
    left_out += ["v_test.Two", "v_test.Three.test_twice of line 27", "v_test.Three.test_decorated"]
    left_out += ["v_test.Three.test_no_cell", "a second v_test.Three.test_one_id.size=1"]
    assert states == {f"left out {name}": "skipped" for name in left_out} | {
        "v_test.Three test_mixed_in": "passed",
        "v_test.Three test_one_id.size=1": "passed",
        "v_test.Three test_twice": "failed",
    }


def test_a_suite_may_exclude_a_test_that_is_gone(tmp_path, home):
    for name in ("kept_test.py", "excluded_test.py"):
        (tmp_path / name).write_text(PASSING)
    (tmp_path / "suite.yml").write_text("mine: {included: [.], excluded: [excluded_test.py, gone_test.py]}\n")
    result = run_suite([tmp_path / "suite.yml"], tmp_path / "results")
    assert [outcome.symbol for outcome in result.outcomes] == [f"{tmp_path}/kept_test.py::Own.test_it"]
