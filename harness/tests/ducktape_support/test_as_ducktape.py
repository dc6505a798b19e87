"""`rackspan test` runs a user's tests as plain ducktape does, and prints a line that repeats each failure."""

# mypy: allow-untyped-defs, allow-untyped-calls

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from harness.common import seeds
from harness.common.errors import Exit
from harness.common.paths import project_root
from harness.ducktape_support.options import Options
from harness.ducktape_support.session import run_suite
from harness.tests.support.commands import rackspan

HEAD = "from ducktape.mark import matrix\nfrom ducktape.tests.test import Test\n"
CELLS = f"""{HEAD}import team

class Cells(Test):
    @matrix(size=[1, (2, 3)], text=["it's $HOME/x.y"])
    def test_it(self, size, text):
        with open("ran.txt", "a") as ran:
            print(size, text, self.test_context.globals.get("team"), file=ran)
        assert size == 1
"""


@pytest.fixture
def work(tmp_path, monkeypatch, home):
    (tmp_path / "a team's work").mkdir()
    monkeypatch.chdir(tmp_path / "a team's work")
    monkeypatch.setenv("PYTHONPATH", ".")
    monkeypatch.delenv(seeds.VARIABLE, raising=False)  # The printed lines would repeat the seed of --full.
    return Path.cwd()


def write(files, folder="."):
    for name, text in files.items():
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_text(text)


def checking(condition, imports=""):
    return f"{HEAD}{imports}\nclass Own(Test):\n    def test_it(self):\n        assert {condition}\n"


def shell(line):
    """Returns the exit code, the lines that repeat failures and the cells that ran. The line sets its PYTHONPATH."""
    Path("ran.txt").write_text("")
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    done = subprocess.run(line, shell=True, capture_output=True, text=True, env=environment)
    again = set(re.findall(r"^ +again: (.*)", done.stderr, re.MULTILINE))
    return done.returncode, sorted(again), sorted(Path("ran.txt").read_text().splitlines())


@pytest.mark.variant
def test_every_way_of_naming_tests_runs_them_in_the_callers_folder(work, tmp_path):
    test = checking("open('expected.txt').read() == team.NAME", "import team")
    files = ["tests/a_test.py", "more/deep/b_test.py", "c_test.py", "d_test.py", "e_test.py", "tests/f1_test.py"]
    write(dict.fromkeys(files, test) | {"expected.txt": "ok", "team.py": "NAME = 'ok'", "tests/__init__.py": ""})
    write({"suites/s.yml": "s: [../d_test.py]", "suites/s.yaml": "s: [../e_test.py]"})
    before = set(work.rglob("*"))
    named = ["tests/a_test.py", "more", "c_test.py::Own.test_it", "suites/s.yml", "suites/s.yaml", "tests/f?_test.py"]
    result = run_suite(named, tmp_path / "results")
    assert [outcome.status for outcome in result.outcomes] == ["PASS"] * len(files), result.lines()
    assert {file for file in work.rglob("*") if "__pycache__" not in file.parts} == before


@pytest.mark.variant
@pytest.mark.parametrize("python_path", [".", ""])
def test_a_users_packages_may_have_the_names_of_ours(python_path, work, tmp_path, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", python_path)
    imports = "import harness\nfrom harness import cluster\nfrom system_tests.lib import own, base\n"
    child = "import subprocess, sys\nout = subprocess.getoutput(f'{sys.executable} -c \"import harness.cluster\"')"
    write({"__init__.py": "NAME = 1", "cluster.py": "NAME = 2\nprint('own')"}, "harness")
    write({"__init__.py": "", "lib/own.py": "NAME = 3", "b_test.py": checking("out == 'own'", child)}, "system_tests")
    write({"a_test.py": checking("(harness.NAME, cluster.NAME, own.NAME) == (1, 2, 3)", imports)}, "system_tests")
    result = run_suite(["system_tests"], tmp_path / "results")
    assert [outcome.status for outcome in result.outcomes] == ["PASS", "PASS"], result.lines()


@pytest.mark.variant
def test_the_printed_line_repeats_the_failed_cell(work):
    write({"my tests/cells_test.py": CELLS, "lib/team.py": "", "g.json": '{"team": "secret"}'})
    program = f"PYTHONPATH=lib {project_root()}/rackspan test"
    code, (again,), ran = shell(f"{program} 'my tests' --repeat 2 --globals g.json --distribution stock")
    assert (code, ran) == (1, ["(2, 3) it's $HOME/x.y secret"] * 2 + ["1 it's $HOME/x.y secret"] * 2)
    assert again.startswith(f"{program} 'my tests/cells_test.py::Cells.test_it@")
    assert again.endswith(" --distribution stock --globals g.json")
    assert shell(again) == (1, [again], ["(2, 3) it's $HOME/x.y secret"])


@pytest.mark.variant
def test_the_printed_line_repeats_injected_parameters(work):
    write({"cells_test.py": CELLS, "team.py": ""})
    parameters = """--parameters '{"size": 7, "text": "other"}'"""
    code, (again,), ran = shell(f"{project_root()}/rackspan test cells_test.py {parameters}")
    assert (code, ran) == (1, ["7 other None"])
    assert shell(again) == (1, [again], ran)


@pytest.mark.variant
def test_the_configuration_of_ducktape_applies_and_a_test_may_be_outside_the_folder(work, tmp_path):
    write({"../cells_test.py": CELLS, "team.py": "", ".ducktape/config": '--globals {"team":"x"}\n--repeat 3\n'})
    result = run_suite(["../cells_test.py"], tmp_path / "results", {"distribution": "stock"}, options=Options(repeat=2))
    assert [line[-1] for line in Path("ran.txt").read_text().splitlines()] == ["x"] * 4
    assert "test '../cells_test.py::Cells.test_it@" in result.lines()[3]
    again = run_suite([result.folder / "rerun-failed.yml"], tmp_path / "results", options=Options(repeat=1))
    assert {outcome.symbol for outcome in again.outcomes} == {result.failed[0].symbol}


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["--repeat", "2"], "--repeat cannot be used with stages"),
        (["--stage", "lint", "--parameters", "{}"], "--parameters cannot be used with stages"),
        (["--list", "--globals", "{}"], "--globals cannot be used with stages"),
        (["--safety", "--distribution", "stock"], "--distribution cannot be used with stages"),
        (["smoke", "--parameters", "{size: 1}"], "it is not JSON"),
        (["smoke", "--parameters", "[1]"], "it is not a JSON object"),
        (["smoke::A.test@{}", "--parameters", "{}"], "either @JSON or --parameters"),
        (["smoke", "--globals", "gone.json"], "cannot read --globals"),
        (["smoke", "--distribution", "stock", "--globals", json.dumps({"distribution": "rackspan"})], "two distrib"),
    ],
)
def test_an_option_that_cannot_apply_is_rejected(arguments, words, home):
    ran = rackspan("test", *arguments, home=home)
    assert ran.returncode == Exit.USAGE and words in ran.stderr, ran.stderr


@pytest.mark.variant
def test_whatever_is_left_out_is_named(work, tmp_path):
    extended = checking("True") + "\nclass Other(Own):\n    pass\n"
    files = {"t/a_test.py": extended, "t/b_test.py": checking("True"), "t/c_tests.py": checking("False")}
    write(files | {"t/helper.py": "def test_data():\n    pass\n", ".ducktape/config": "--subsets 2\n"})
    result = run_suite(["t"], tmp_path / "results")
    left_out = [line for line in result.lines() if line.startswith("left out: ")]
    assert len(result.outcomes) == 1 and len(left_out) == 3
    assert all(any(word in line for line in left_out) for word in ("a_test.Own", "c_tests.py", "--subsets"))


@pytest.mark.variant
def test_the_content_of_a_file_of_globals_is_in_no_argument_and_no_result(work, tmp_path):
    condition = "self.test_context.globals['key'] not in open('/proc/self/cmdline').read()"
    write({"a_test.py": checking(condition), "globals.json": '{"key": "sesame"}'})
    result = run_suite(["a_test.py"], tmp_path / "results", options=Options(globals="globals.json"))
    assert [outcome.status for outcome in result.outcomes] == ["PASS"]
    assert [f for f in (tmp_path / "results").rglob("*") if f.is_file() and b"sesame" in f.read_bytes()] == []
