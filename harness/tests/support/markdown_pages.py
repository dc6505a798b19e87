"""Reads the tables, code blocks and prose of Markdown pages."""

import re
import textwrap
from collections.abc import Iterator

from harness.common.paths import project_root


def read(path: str) -> str:
    """The text of a file, given relative to the project's root."""
    return (project_root() / path).read_text(encoding="utf-8")


def table_rows(text: str, first_heading: str) -> list[list[str]]:
    """The body rows of all tables whose first column has this heading, without backticks."""
    rows = []
    for table in re.findall(rf"^\| {re.escape(first_heading)} \|.*\n\|[-: |]+\n((?:\|.*\n)+)", text, re.MULTILINE):
        rows += [[cell.strip() for cell in line.replace("`", "").split("|")[1:-1]] for line in table.splitlines()]
    return rows


def code_blocks(text: str, language: str) -> list[str]:
    """The contents of the fenced blocks of one language, without their indentation."""
    blocks = re.findall(rf"^ *```{language}\n(.*?)^ *```$", text, re.MULTILINE | re.DOTALL)
    return [textwrap.dedent(block) for block in blocks]


def prose_lines(text: str) -> Iterator[tuple[int, str]]:
    """The numbered lines outside code blocks and tables."""
    fenced = indented_code = False
    previous = ""
    for number, line in enumerate(text.splitlines(), 1):
        indented_code = line.startswith("    ") and (indented_code or not previous.strip())
        if line.lstrip().startswith("```"):
            fenced = not fenced
        elif not (fenced or indented_code or line.lstrip().startswith("|")):
            yield number, line
        previous = line
