"""Hand-written pages wrap their prose, the index leads to each of them, and the README quotes current figures."""

import re
from pathlib import Path

import pytest

from harness.common.paths import project_root
from harness.tests.support.markdown_pages import prose_lines, read
from harness.tests.support.tracked_files import tracked

WIDTH = 120
_GENERATED = re.compile(r"^docs/results/.+/")
_SINGLE_LINK = re.compile(r" *!?\[[^\]]*\]\([^)]*\)[.,:;]?")
PAGES = [page for page in tracked(r"\.md$") if not _GENERATED.match(page.as_posix())]


def long_lines(text: str) -> list[int]:
    """The numbers of the prose lines that are too long. A line with nothing but a link cannot be wrapped."""
    return [number for number, line in prose_lines(text) if len(line) > WIDTH and not _SINGLE_LINK.fullmatch(line)]


@pytest.mark.parametrize("page", PAGES, ids=str)
def test_prose_is_wrapped(page: Path) -> None:
    assert long_lines(read(str(page))) == [], f"wrap these lines of {page} at {WIDTH} columns"


def test_only_prose_must_be_wrapped() -> None:
    long = "word " * 30
    lines = [long, f"| {long} |", "```", long, "```", "", f"    {long}", f"    {long}", "", f"[{long}](a.md).", "- a"]
    assert long_lines("\n".join([*lines, f"    {long}"])) == [1, 12]


def test_index_links_to_every_page() -> None:
    docs = project_root() / "docs"
    linked = {(docs / target).resolve() for target in re.findall(r"\]\(([^)#]+)", read("docs/README.md"))}
    pages = {(project_root() / page).resolve() for page in PAGES if page.parts[0] == "docs"}
    assert pages - linked == {(docs / "README.md").resolve()}


def test_readme_figures_are_on_the_pages_that_they_link_to() -> None:
    section = read("README.md").partition("## Results")[2].partition("\n## ")[0]
    # A result extends from a paragraph whose first line has a link to the next such paragraph.
    unlinked, *results = re.split(r"\n\n(?=.*\]\()", section)
    assert results and not unlinked
    for result in results:
        [page] = re.findall(r"\]\(([^)#]+)", result)
        figures = re.findall(r"\d+(?:[.,]\d+)+", result)
        assert figures and [figure for figure in figures if figure not in read(page)] == [], page
