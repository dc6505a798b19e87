"""The page of the Python API names what exists, covers the manual's examples, and decides what a release promises."""

import re

from harness.common.paths import project_root
from harness.tests.support import public_surface
from harness.tests.support.markdown_pages import read

MODULES = public_surface.public_modules(project_root())


def test_a_release_lists_the_modules_of_the_page_with_the_names_that_it_mentions():
    listed = {line.split()[1]: line.split()[2:] for line in public_surface.python_names(project_root())}
    assert "harness.common.wait" in listed and "harness.common.paths" not in listed
    for module, mentioned in MODULES.items():
        assert set(mentioned) <= {name.partition("(")[0] for name in listed[module]}, module


def test_examples_import_only_public_modules():
    text = read("docs/own-work.md") + read("harness/README.md")
    imports = re.findall(r"^from ((?:harness|system_tests|spark_analysis)[\w.]*) import (\w+)", text, re.MULTILINE)
    assert imports
    assert [module for module, name in imports if not {module, f"{module}.{name}"} & MODULES.keys()] == []
