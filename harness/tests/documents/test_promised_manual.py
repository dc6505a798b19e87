"""What the manual of 4.3.1-5 shows still exists, unless the changelog gives the upgrade step."""

import re

import pytest
import typer

from harness.benchmark import campaign
from harness.cli.app import app
from harness.common.paths import project_root
from harness.tests.support.history import unpack
from harness.tests.support.markdown_pages import read

COMMIT = "01aacb4d"
CHANGES = read("CHANGELOG.md").partition("\n## 4.3.1-5")[0]


@pytest.fixture(scope="module")
def then(tmp_path_factory):
    """The pages and campaigns of the release."""
    return unpack(COMMIT, tmp_path_factory.mktemp("manual"), "README.md", "docs", "campaigns", "harness/README.md")


@pytest.fixture(scope="module")
def manual(then):
    return "\n".join(page.read_text() for page in sorted(then.rglob("*.md")) if page.name != "compatibility.md")


def unannounced(missing):
    return sorted(name for name in missing if not re.search(rf"`[^`\n]*{re.escape(name)}[^`\n]*`", CHANGES))


def test_commands_and_their_flags(manual):
    lines = re.findall(r"(?:^ *|`|\./)rackspan ([a-z][^`\n#|]*)", manual, re.MULTILINE)
    root, missing = typer.main.get_command(app), set()
    for words in map(str.split, lines):
        command, path = root, []
        while words and (verbs := getattr(command, "commands", None)) and words[0][0].islower():
            path.append(words.pop(0))
            command = verbs.get(path[-1])
        if command is None:
            missing.add(" ".join(path))
        elif path != ["exec"]:
            known = {"--help", *(flag for each in command.params for flag in (*each.opts, *each.secondary_opts))}
            missing |= {f"{' '.join(path)} {flag}" for flag in words if flag.startswith("--") and flag not in known}
    assert len(lines) > 100
    assert unannounced(missing) == []


def test_python_names(then, manual):
    rows = re.findall(r"^\| `([\w.]+)` \|(.*)", (then / "docs/reference/python-api.md").read_text(), re.MULTILINE)
    shown = {(module, name) for module, text in rows for name in ["__name__", *re.findall(r"`(\w+)`", text)]}
    imports = re.findall(r"^from ((?:harness|system_tests|spark_analysis)[\w.]*) import (.+)", manual, re.MULTILINE)
    shown |= {(module, name) for module, names in imports for name in names.split(", ")}
    assert len(shown) > 50
    missing = {name for module, name in shown if not hasattr(__import__(module, fromlist=[name]), name)}
    assert unannounced(missing) == []


@pytest.mark.parametrize("page", ["configuration.md", "metrics.md", "kafka-racks.md"])
def test_settings_metrics_and_options_are_still_documented(then, page):
    """Other tests compare today's pages with the brokers and the tool."""
    text = (then / "docs/reference" / page).read_text()
    names = {*re.findall(r"^\| `([\w.]+)`", text, re.MULTILINE), *re.findall(r"(?<![\w-])--[a-z][a-z-]+", text)}
    today = "\n".join(each.read_text() for each in (project_root() / "docs").rglob("*.md"))
    assert len(names) > 10
    assert unannounced(name for name in names if name not in today) == []


def test_campaigns(then):
    files = sorted((then / "campaigns").glob("*.yaml"))
    assert len(files) > 20
    assert all(campaign.load(str(file)).parts for file in files)
    assert unannounced(f.stem for f in files if not (project_root() / "campaigns" / f.name).exists()) == []
