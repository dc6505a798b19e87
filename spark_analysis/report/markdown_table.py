"""Tables, lists and headings in Markdown, which show any text as it is."""

import re
from collections.abc import Iterable, Sequence

# Only what could be markup, so that the source stays readable too.
_MARKUP = re.compile(r"[\\`*\[~$#|]|<(?=[^\s=])|&(?=\w+;)|(?<![^\W_])_|_(?![^\W_])")
# Ends in front of the sign that would start a list, a quotation or a rule.
_BLOCK = re.compile(r"^(?=[-+>])|^\d+(?=[.)]( |$))")


def _escaped(value: object) -> str:
    return _MARKUP.sub(r"\\\g<0>", " ".join(str(value).split()))


def paragraph(value: object) -> str:
    """A text that may start a line."""
    return _BLOCK.sub(r"\g<0>\\", _escaped(value), count=1)


def heading(value: object) -> str:
    """The title of a section."""
    return f"## {_escaped(value)}"


def items(lines: Iterable[object], *, bold: bool = False) -> str:
    """A list without an end of line behind it."""
    return "\n".join(f"- **{_escaped(line)}**" if bold else f"- {paragraph(line)}" for line in lines)


def row(cells: Iterable[object]) -> str:
    """One line of a table."""
    return "| " + " | ".join(map(_escaped, cells)) + " |"


def head(names: Sequence[object]) -> str:
    """The names of the columns and the line below them."""
    return f"{row(names)}\n{row(['---'] * len(names))}"


def table(names: Sequence[object], rows: Iterable[Sequence[object]]) -> str:
    """A table without an end of line behind it."""
    return "\n".join([head(names), *map(row, rows)])
