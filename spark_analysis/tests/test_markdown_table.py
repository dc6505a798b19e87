"""Text stays text in Markdown, as a CommonMark parser with tables sees it."""

import html
import re

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from markdown_it import MarkdownIt

from spark_analysis.report import markdown_table

PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])
PIECES = [*"*_`\\[]()<>&~|#!-+.=\n a1", "amp;", "<b>", "1. ", "__", "http://x"]


@pytest.mark.parametrize(
    ("write", "tags"),
    [
        (lambda text: markdown_table.table(["a"], [[text]]), "table thead tr th tbody tr td"),
        (lambda text: markdown_table.items([text]), "ul li"),
        (lambda text: markdown_table.items([text], bold=True), "ul li strong"),
        (markdown_table.heading, "h2"),
    ],
)
@given(text=st.lists(st.sampled_from(PIECES), max_size=8).map("".join).filter(str.strip))
@example(text="2*16k*5 __consumer_offsets__ <none>\n")
def test_any_text_is_shown_as_typed(write, tags, text):
    page = PARSER.render(write(text))
    assert re.findall(r"<(\w+)", page) == tags.split()
    assert html.unescape(re.sub(r"<[^>]*>", "", page)).strip().endswith(" ".join(text.split()))


def test_ordinary_text_stays_readable():
    assert markdown_table.row(["p99_us <= 0.9, a & b", "-2"]) == "| p99_us <= 0.9, a & b | -2 |"
