"""Reads a YAML file into plain data without losing anything that was written.

Keys are always text. A scalar becomes a number or a boolean only if that can be written back as the same text; any
other stays text, and the model decides what it means. Duplicate keys and missing values are errors. The data is built
from the parser's events, so that a file beyond the limits is rejected before anything is expanded.
"""

from __future__ import annotations

import codecs
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from harness.input_files.errors import InputError, quoted
from harness.input_files.located import LocatedDict, LocatedList, Place, Unquoted, overlaid

MAX_BYTES = 256 * 1024  # of the file, and characters of its keys and values once aliases are expanded
MAX_NODES = 10_000  # keys and values, once aliases are expanded
MAX_DEPTH = 20  # mappings and lists inside each other
LIMITS = f"a file may have {MAX_BYTES // 1024} KiB, {MAX_NODES:,} keys and values, and {MAX_DEPTH} levels of nesting"

_TAG = "tag:yaml.org,2002:"
_TEXT_TAGS = ("!", f"{_TAG}str")
_TYPE_TAGS = tuple(_TAG + name for name in ("int", "float", "bool", "null", "map", "seq"))
_CONSTANTS = {"true": True, "false": False, "null": None, "Null": None, "NULL": None, "~": None}
_INTEGER = re.compile(r"0|-?[1-9][0-9]{0,18}")
_DECIMAL = re.compile(r"-?[0-9]{1,16}\.[0-9]{1,16}")
# Lines that come with copied text, and that the parser would report with another cause.
_PASTED = {
    r"( *|[^#:\"']*:)\u00a0": "found a no-break space; YAML needs an ordinary space there",
    r" *```": "found a Markdown code fence; remove it",
    r" *//": "found a comment that starts with //; comments start with #",
}
_LINE_END = re.compile(r"\r\n|\r|\n")
# The byte order mark of UTF-32 LE begins with that of UTF-16 LE.
_MARKS = (
    (codecs.BOM_UTF32_LE, "utf-32-le"),
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
    (codecs.BOM_UTF8, "utf-8"),
)


def read(path: Path, what: str) -> object:
    """Returns the data of a YAML file, which errors call `what`. `-` reads standard input. Raises InputError."""
    try:
        if str(path) == "-":
            content = getattr(sys.stdin, "buffer", sys.stdin).read(MAX_BYTES + 1)
        else:
            with path.open("rb") as file:
                content = file.read(MAX_BYTES + 1)
    except OSError as e:
        raise InputError(
            f"cannot read the {what} {path}", observed=str(e.strerror), do="give the path of a YAML file"
        ) from e
    return parse(content.encode() if isinstance(content, str) else content, str(path))


def parse(content: bytes, file: str) -> object:
    """Returns the data of a YAML document, or None if it is empty. Raises InputError."""
    if len(content) > MAX_BYTES:
        line = len(_LINE_END.findall(content[:MAX_BYTES].decode("latin-1"))) + 1
        raise _too_large(Place(file, line), f"more than {MAX_BYTES // 1024} KiB")
    text = _decode(content, file)
    try:
        return _Builder(yaml.parse(text, Loader=yaml.SafeLoader), file).document()
    except yaml.reader.ReaderError as e:
        line = len(_LINE_END.findall(text[: e.position])) + 1
        raise _not_yaml(Place(file, line), f"the control character U+{e.character:04X} is not allowed") from None
    except yaml.MarkedYAMLError as e:
        raise _syntax_error(e, file, text) from None


def _decode(content: bytes, file: str) -> str:
    mark, encoding = next(((m, name) for m, name in _MARKS if content.startswith(m)), (b"", "utf-8"))
    content = content.removeprefix(mark)
    do = "save the file as UTF-8"
    try:
        text = content.decode(encoding)
    except UnicodeDecodeError as e:
        line = len(_LINE_END.findall(content[: e.start].decode(encoding, "replace"))) + 1
        observed = f"line {line}: byte 0x{content[e.start]:02X} is not valid {encoding.upper()}"
        raise InputError(f"{file} has an unsupported encoding", observed=observed, do=do) from None
    if "\0" in text[:2]:
        observed = "line 1: the file is binary, or UTF-16 or UTF-32 without a byte order mark"
        raise InputError(f"{file} has an unsupported encoding", observed=observed, do=do)
    return text


def _syntax_error(error: yaml.MarkedYAMLError, file: str, text: str) -> InputError:
    line = error.problem_mark.line + 1 if error.problem_mark else 1
    for number, written in enumerate(_LINE_END.split(text)[:line], 1):
        for pattern, pasted in _PASTED.items():
            if number >= line - 1 and re.match(pattern, written):  # the parser may fail one line later
                return _not_yaml(Place(file, number), pasted)
    cause = str(error.problem)
    if "'\\t'" in cause:
        cause = "found a tab; YAML needs spaces for indentation and between values"
    elif error.context and error.context_mark:
        cause += f" ({error.context} that starts on line {error.context_mark.line + 1})"
    return _not_yaml(Place(file, line), cause)


def _not_yaml(place: Place, cause: str) -> InputError:
    return InputError(f"{place.file} is not YAML", observed=f"line {place.line}: {cause}", do="correct that line")


def _invalid(place: Place, cause: str, do: str) -> InputError:
    return InputError(f"{place.file} is not valid", observed=f"line {place.line}: {cause}", do=do)


def _too_large(place: Place, cause: str) -> InputError:
    return InputError(
        f"{place.file} exceeds a limit",
        observed=f"line {place.line}: {cause}",
        do=f"make it smaller: {LIMITS}; an alias counts as the value that it repeats",
    )


class _Value(NamedTuple):
    """A value and its size once aliases are expanded."""

    data: Any
    nodes: int
    characters: int
    depth: int


class _Builder:
    """Builds the data of one document from the parser's events."""

    def __init__(self, events: Iterator[Any], file: str) -> None:
        self._events = events
        self._file = file
        self._anchors: dict[str, _Value] = {}
        self._nodes = 0
        self._characters = 0
        self._line = 1

    def document(self) -> object:
        """Returns the only document that is not empty."""
        found: list[object] = []
        while not isinstance(event := self._next(), yaml.StreamEndEvent):
            if _is_empty(event):
                self._count(event, 1, 0)
            elif isinstance(event, yaml.NodeEvent):
                if found:
                    raise _invalid(self._place(event), "a second document begins here", "keep one document in a file")
                found.append(self._value(event, 0).data)
        return found[0] if found else None

    def _next(self) -> Any:
        try:
            event = next(self._events)
        except (ValueError, OverflowError):  # PyYAML does not check the range of \U escapes and of %YAML versions
            raise _not_yaml(Place(self._file, self._line), "an escape or a number is out of range") from None
        self._line = event.end_mark.line + 1
        return event

    def _place(self, event: Any) -> Place:
        return Place(self._file, event.start_mark.line + 1)

    def _count(self, event: Any, nodes: int, characters: int) -> None:
        self._nodes += nodes
        self._characters += characters
        expanded = " once aliases are expanded" if isinstance(event, yaml.AliasEvent) else ""
        if self._nodes > MAX_NODES:
            raise _too_large(self._place(event), f"more than {MAX_NODES:,} keys and values{expanded}")
        if self._characters > MAX_BYTES:
            raise _too_large(self._place(event), f"more than {MAX_BYTES // 1024} KiB of text{expanded}")

    def _check_depth(self, event: Any, depth: int) -> None:
        if depth > MAX_DEPTH:
            raise _too_large(self._place(event), f"more than {MAX_DEPTH} levels of nesting")

    def _value(self, event: Any, level: int) -> _Value:
        if isinstance(event, yaml.AliasEvent):
            return self._alias(event, level)
        if event.tag is not None and event.tag not in _TEXT_TAGS + _TYPE_TAGS:
            tag = quoted(event.tag.replace(_TAG, "!!"))
            raise _invalid(self._place(event), f"the tag {tag} is not supported", "remove it, or quote the value")
        nodes, characters = self._nodes, self._characters
        data: object
        if isinstance(event, yaml.ScalarEvent):
            self._count(event, 1, len(event.value))
            data, depth = self._scalar(event), 0
        else:
            self._count(event, 1, 0)
            self._check_depth(event, level + 1)
            data, depth = (self._mapping if isinstance(event, yaml.MappingStartEvent) else self._list)(level + 1)
        value = _Value(data, self._nodes - nodes, self._characters - characters, depth)
        if event.anchor:
            self._anchors[event.anchor] = value
        return value

    def _alias(self, event: Any, level: int) -> _Value:
        value = self._anchors.get(event.anchor)
        if value is None:
            raise _invalid(
                self._place(event),
                f"the alias {quoted('*' + event.anchor)} refers to no complete value above it",
                "define the anchor first, or quote a value that starts with *",
            )
        self._count(event, value.nodes, value.characters)
        self._check_depth(event, level + value.depth)
        return value

    def _scalar(self, event: Any) -> object:
        text: str = event.value
        if re.search("[\ud800-\udfff]", text):
            try:  # JSON writes a character beyond U+FFFF as two escapes
                text = text.encode("utf-16", "surrogatepass").decode("utf-16")
            except UnicodeDecodeError:
                raise _not_yaml(self._place(event), "an escape is half of a surrogate pair") from None
        if event.tag in _TEXT_TAGS or (event.style and event.tag is None):
            return text
        if text in _CONSTANTS:
            return _CONSTANTS[text]
        if _INTEGER.fullmatch(text):
            return int(text)
        if _DECIMAL.fullmatch(text) and repr(float(text)) == text:
            return float(text)
        return Unquoted(text)

    def _list(self, level: int) -> tuple[object, int]:
        items, depth = LocatedList(), 0
        while not isinstance(event := self._next(), yaml.SequenceEndEvent):
            if _is_empty(event):
                raise _invalid(self._place(event), "a list item has no value", "give it a value, or remove it")
            value = self._value(event, level)
            items.append(value.data)
            items.places.append(self._place(event))
            depth = max(depth, value.depth)
        return items, depth + 1

    def _mapping(self, level: int) -> tuple[object, int]:
        own, inherited, depth = LocatedDict(), LocatedDict(), 0
        while not isinstance(event := self._next(), yaml.MappingEndEvent):
            key, place = self._key(event, level), self._place(event)
            if key in own:
                cause = f"duplicate key {quoted(key)}, first given on line {own.places[key].line}"
                raise _invalid(place, cause, "give each key once; merge the two entries")
            content = self._next()
            if _is_empty(content):
                hint = "write `key: value`, with a space after the colon" if re.search("[:=]", key) else ""
                do = hint or 'give it a value ("" is the empty text), or remove the key'
                raise _invalid(place, f"key {quoted(key)} has no value", do)
            value = self._value(content, level)
            depth = max(depth, value.depth)
            if key == "<<" and not getattr(event, "style", None):
                inherited = overlaid(inherited, _merged(value.data, place))
            else:
                own[key], own.places[key] = value.data, place
        return overlaid(inherited, own), depth + 1

    def _key(self, event: Any, level: int) -> str:
        key = self._value(event, level).data
        if isinstance(key, dict | list) or _is_empty(event):
            raise _invalid(self._place(event), "a key is missing, or is a list or a mapping", "write `key: value`")
        if isinstance(key, str):
            return str(key)
        return str(event.value) if isinstance(event, yaml.ScalarEvent) else str(key).lower()


def _is_empty(event: Any) -> bool:
    return isinstance(event, yaml.ScalarEvent) and not event.value and not event.style and event.tag not in _TEXT_TAGS


def _merged(sources: object, place: Place) -> LocatedDict:
    """Returns the entries that a merge key (`<<`) brings in. Of several mappings the first one wins."""
    result = LocatedDict()
    for source in reversed(sources) if isinstance(sources, list) else [sources]:
        if not isinstance(source, LocatedDict):
            raise _invalid(place, "the value of << is not a mapping", "give it an alias of a mapping, as `<<: *name`")
        result.update(source)
        result.places.update(source.places)
    return result
