"""The YAML reader: nothing that was written is lost, errors have a line, and limits hold."""

import codecs
import json
import tracemalloc
from typing import Any

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from harness.input_files.errors import InputError
from harness.input_files.limits import MAX_DEPTH
from harness.input_files.located import Place, place_of
from harness.input_files.reader import MAX_BYTES, MAX_NODES, parse
from harness.input_files.values import as_text

SEEDED = settings(max_examples=100, deadline=None, database=None)
TEXT = "# Zürich\nname: lab\nracks:\n  a: 1\n  b: [x, y]\n"
TREES = st.recursive(
    st.booleans() | st.integers(-(10**18), 10**18) | st.text(max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5), inner, max_size=3),
    max_leaves=10,
)
PIECES = [*"{}[]:,-?#&*!|>'\"%\\\t\n\r\0 a1é", ": ", "- ", "\n  ", "&a ", "*a", "<<: ", "---\n", "!!str ", '"\\U']


def read(text: str) -> Any:
    return parse(text.encode(), "f.yaml")


def error_of(content: str | bytes) -> InputError:
    with pytest.raises(InputError) as caught:
        parse(content.encode() if isinstance(content, str) else content, "f.yaml")
    assert caught.value.what.startswith("f.yaml ")
    return caught.value


@SEEDED
@given(TREES, st.booleans())
def test_data_written_as_yaml_or_json_is_read_back(data: Any, flow: bool) -> None:
    assert read(yaml.safe_dump({"top": data}, default_flow_style=flow)) == {"top": data}
    assert read(json.dumps({"top": data})) == {"top": data}


@SEEDED
@given(st.from_regex(r"-?[0-9][0-9_.:ex+]{0,6}[0-9]|yes|No|on|OFF|True|false|2026-01-01", fullmatch=True))
def test_keys_and_values_keep_their_spelling(word: str) -> None:
    ((key, value),) = read(f"{word}: {word}").items()
    assert key == as_text(value) == word


@settings(SEEDED, max_examples=500)
@given(st.lists(st.sampled_from(PIECES), max_size=14).map(lambda p: "".join(p).encode()) | st.binary(max_size=20))
def test_any_content_gives_data_or_an_error_with_a_line(content: bytes) -> None:
    try:
        json.dumps(parse(content, "f.yaml"))
    except InputError as e:
        assert e.observed.startswith("line ")


@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize(
    ("mark", "encoding"),
    [
        (b"", "utf-8"),
        (codecs.BOM_UTF8, "utf-8"),
        (codecs.BOM_UTF16_LE, "utf-16-le"),
        (codecs.BOM_UTF16_BE, "utf-16-be"),
    ],
)
def test_encodings_and_line_ends_change_neither_data_nor_lines(mark: bytes, encoding: str, end: str) -> None:
    data = parse(mark + TEXT.replace("\n", end).encode(encoding), "f.yaml")
    assert data == {"name": "lab", "racks": {"a": 1, "b": ["x", "y"]}}
    assert place_of(data, ["racks", "b", 1]) == Place("f.yaml", 5)


@pytest.mark.parametrize(
    ("content", "observed"),
    [
        ("a: 1\r\n# Zürich\r\n".encode("latin-1"), "line 2: byte 0xFC is not valid UTF-8"),
        (TEXT.encode("utf-16-le"), "line 1: "),
        ("a: 1\n".encode("utf-32"), "line 1: the character U+0000"),
        ("a: 1\nb: 2\na: 3\n", "line 3: duplicate key 'a', first given on line 1"),
        ("a: {1: x, '1': y}\n", "line 1: duplicate key '1'"),
        ("a:\n  b:\nc: 1\n", "line 2: key 'b' has no value"),
        ("a: {b:2}\n", "line 1: key 'b:2' has no value"),
        ("a:\n- 1\n-\n", "line 3: a list item has no value"),
        ("a:\n\tb: 1\n", "line 2: found character '\\t'"),
        ("x: 0\na:\u00a01\nb: 2\n", "line 3: could not find expected ':'"),
        ("```yaml\na: 1\n```\n", "line 1: found character '`'"),
        ('// hosts\n{"a": 1,\n "b": 2}\n', "line 2: "),
        ("a: éééééé\nb: \x07\n", "line 2: the character U+0007"),
        ("a: 1\n---\na: 2\n", "line 3: a second document"),
        ("a: !!python/name:os.sep x\n", "line 1: the tag '!!python/name:os.sep' is not supported"),
        ("a: &a [*a]\n", "line 1: more than 20 levels of nesting once aliases are expanded"),
        ("a: 1\nb: *a\n", "line 2: found undefined alias 'a'"),
        ("a: {<<: 1}\n", "line 1: the value of << is not a mapping"),
        ("[a]: 1\n", "line 1: a key is missing, or is a list"),
        ('a: "\\UFFFFFFFF"\n', "line 1: an escape or a number is out of range"),
        ('a: "\\ud83d"\n', "line 1: an escape is half of a surrogate pair"),
    ],
)
def test_an_error_gives_the_line_and_the_cause(content: str | bytes, observed: str) -> None:
    assert error_of(content).observed.startswith(observed)


def test_anchors_and_merge_keys_mean_what_they_mean_in_yaml() -> None:
    text = "---\nx: &x {a: 1, b: 1}\ny: &y {b: 2, c: 2}\nz: {a: 3, <<: [*x, *y]}\nw: *y\n"
    assert read(text + "---\n") == yaml.safe_load(text)
    assert place_of(read(text), ["z", "c"]) == Place("f.yaml", 3)
    assert yaml.safe_load(yaml.safe_dump(read(text))) == yaml.safe_load(text)


def test_an_anchor_can_be_defined_again() -> None:
    assert read("[&a 1, *a, &a 2, *a]") == [1, 1, 2, 2]


def repeated(first: str, template: str, levels: int) -> str:
    """A file in which each line refers to the line before it, at every @ of the template."""
    return f"k0: &k0 {first}\n" + "".join(
        f"k{n + 1}: &k{n + 1} {template.replace('@', f'*k{n}')}\n" for n in range(levels)
    )


BEYOND_LIMITS = {
    "lists of aliases": (repeated("[x]", "[@,@,@,@,@,@]", 15), "keys and values once aliases are expanded"),
    "merges of aliases": (repeated("{a: 1}", "{<<: [@,@,@,@,@,@]}", 9), "keys and values once aliases are expanded"),
    "long text by aliases": (repeated("x" * 5000, "[@,@,@,@,@,@]", 3), "256 KiB of text once aliases are expanded"),
    "depth by aliases": (repeated("[x]", "[@]", 40), "20 levels of nesting"),
    "depth": ("[" * 30 + "\n" + "[" * 100_000, "20 levels of nesting"),
    "values": ("[" + "x," * 130_000 + "]", "more than 10,000 keys and values"),
    "empty documents": ("---\n" * 60_000, "more than 10,000 keys and values"),
    "size": ("#" * (MAX_BYTES + 1), "more than 256 KiB"),
}


@pytest.mark.parametrize("name", BEYOND_LIMITS)
def test_a_file_beyond_a_limit_is_rejected_before_it_is_expanded(name: str) -> None:
    text, observed = BEYOND_LIMITS[name]
    tracemalloc.start()
    try:
        assert observed in error_of(text).observed
        assert tracemalloc.get_traced_memory()[1] < 10_000_000
    finally:
        tracemalloc.stop()


def test_the_limits_are_exact() -> None:
    assert read("[" * MAX_DEPTH + "]" * MAX_DEPTH)
    assert "levels of nesting" in error_of("[" * (MAX_DEPTH + 1) + "]" * (MAX_DEPTH + 1)).observed
    assert len(read("- x\n" * (MAX_NODES - 1))) == MAX_NODES - 1
    assert "more than 10,000 keys and values" in error_of("- x\n" * MAX_NODES).observed
