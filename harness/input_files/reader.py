"""Reads a YAML file into plain data without losing anything that was written.

Keys are always text. A scalar becomes a number or a boolean only if that can be written back as the same text; any
other stays text, and the model decides what it means. Duplicate keys and missing values are errors.
"""

import re
import sys
from pathlib import Path
from typing import Any

import yaml

from harness.input_files.errors import InputError, quoted
from harness.input_files.limits import MAX_DEPTH
from harness.input_files.located import LocatedDict, LocatedList, Place, Unquoted, overlaid

MAX_BYTES = 256 * 1024  # of the file, and characters of its keys and values once aliases are expanded
MAX_NODES = 10_000  # keys and values, once aliases are expanded
LIMITS = f"a file may have {MAX_BYTES // 1024} KiB, {MAX_NODES:,} keys and values, and {MAX_DEPTH} levels of nesting"

_TAG = "tag:yaml.org,2002:"
_TAGS = ("", *(_TAG + name for name in ("str", "int", "float", "bool", "null", "map", "seq")))
_CONSTANTS = {"true": True, "false": False, "null": None, "Null": None, "NULL": None, "~": None}
_INTEGER = re.compile(r"0|-?[1-9][0-9]{0,18}")
_DECIMAL = re.compile(r"-?[0-9]{1,16}\.[0-9]{1,16}")
_CORRECT = "correct that line or the one above; check copied text for tabs, no-break spaces, ``` and // comments"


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
        raise _too_large(Place(file, _line_at(content, MAX_BYTES)), f"more than {MAX_BYTES // 1024} KiB")
    try:
        documents = _Loader(content, file).documents()
    except yaml.reader.ReaderError as e:
        if e.encoding == "unicode":  # The position then counts characters.
            at, cause = content.find(chr(e.character).encode()), f"the character U+{e.character:04X} is not allowed"
        else:
            at, cause = e.position, f"byte 0x{e.character:02X} is not valid {e.encoding.upper()}"
        raise _not_yaml(Place(file, _line_at(content, max(at, 0))), cause, "save the file as text in UTF-8") from None
    except yaml.MarkedYAMLError as e:
        within = f" ({e.context} that starts on line {e.context_mark.line + 1})" if e.context_mark else ""
        raise _not_yaml(Place(file, e.problem_mark.line + 1 if e.problem_mark else 1), f"{e.problem}{within}") from None
    if len(documents) > 1:
        raise _invalid(_place(file, documents[1]), "a second document begins here", "keep one document in a file")
    return _Walk(file).value(documents[0], 0) if documents else None


class _Loader(yaml.BaseLoader):
    """Stops as soon as the text has too many nodes or levels, because composing all of it could take seconds."""

    def __init__(self, content: bytes, file: str) -> None:
        super().__init__(content)
        self._file = file
        self._nodes = self._level = 0

    def documents(self) -> list[Any]:
        """Returns the root nodes of the documents that are not empty."""
        try:
            return [node for _ in iter(self.check_node, False) if not _is_empty(node := self.get_node())]
        except ValueError, OverflowError:  # PyYAML does not check the range of \U escapes and of %YAML versions
            raise _not_yaml(Place(self._file, self.line + 1), "an escape or a number is out of range") from None

    def compose_node(self, parent: Any, index: Any) -> Any:
        event = self.peek_event()  # type: ignore[no-untyped-call]
        self._nodes += 1
        _check_limits(
            _place(self._file, event), self._nodes, self._level + isinstance(event, yaml.CollectionStartEvent)
        )
        if not isinstance(event, yaml.AliasEvent):
            self.anchors.pop(event.anchor, None)  # YAML lets a file define an anchor again, and PyYAML does not.
        self._level += 1
        node = super().compose_node(parent, index)
        self._level -= 1
        return node

    def resolve(self, kind: Any, value: Any, implicit: Any) -> str:
        """A node has a tag only if the file gives it one."""
        return ""


class _Walk:
    """Turns nodes into data. An alias is visited, and counted, as the node that it repeats."""

    def __init__(self, file: str) -> None:
        self._file = file
        self._nodes = self._characters = 0

    def value(self, node: Any, level: int) -> object:
        """Returns the data of a node that is inside `level` mappings and lists."""
        place, is_scalar = _place(self._file, node), isinstance(node, yaml.ScalarNode)
        self._nodes += 1
        self._characters += len(node.value) if is_scalar else 0
        _check_limits(place, self._nodes, level + (not is_scalar), self._characters, " once aliases are expanded")
        if node.tag not in _TAGS:
            tag = quoted(node.tag.replace(_TAG, "!!"))
            raise _invalid(place, f"the tag {tag} is not supported", "remove it, or quote the value")
        if is_scalar:
            return _scalar(node, place)
        return (self._mapping if isinstance(node, yaml.MappingNode) else self._list)(node, level + 1)

    def _list(self, node: Any, level: int) -> object:
        items = LocatedList()
        for item in node.value:
            items.places.append(_place(self._file, item))
            if _is_empty(item):
                raise _invalid(items.places[-1], "a list item has no value", "give it a value, or remove it")
            items.append(self.value(item, level))
        return items

    def _mapping(self, node: Any, level: int) -> object:
        own, inherited = LocatedDict(), LocatedDict()
        for name, content in node.value:
            key, place = self.value(name, level), _place(self._file, name)
            if isinstance(key, dict | list) or _is_empty(name):
                raise _invalid(place, "a key is missing, or is a list or a mapping", "write `key: value`")
            key = str(key if isinstance(key, str) else name.value)
            if key in own:
                cause = f"duplicate key {quoted(key)}, first given on line {own.places[key].line}"
                raise _invalid(place, cause, "give each key once; merge the two entries")
            if _is_empty(content):
                hint = "write `key: value`, with a space after the colon" if re.search("[:=]", key) else ""
                do = hint or 'give it a value ("" is the empty text), or remove the key'
                raise _invalid(place, f"key {quoted(key)} has no value", do)
            if key == "<<" and not name.style:
                _merge(inherited, self.value(content, level), place)
            else:
                own[key], own.places[key] = self.value(content, level), place
        return overlaid(inherited, own)


def _scalar(node: Any, place: Place) -> object:
    try:  # JSON writes a character beyond U+FFFF as two escapes
        text: str = node.value.encode("utf-16", "surrogatepass").decode("utf-16")
    except UnicodeDecodeError:
        raise _not_yaml(place, "an escape is half of a surrogate pair") from None
    if node.tag == f"{_TAG}str" or (node.style and not node.tag):
        return text
    if text in _CONSTANTS:
        return _CONSTANTS[text]
    if _INTEGER.fullmatch(text):
        return int(text)
    if _DECIMAL.fullmatch(text) and repr(float(text)) == text:
        return float(text)
    return Unquoted(text)


def _merge(into: LocatedDict, sources: object, place: Place) -> None:
    """Adds the entries that a merge key (`<<`) brings in. Of several mappings the first one wins."""
    for source in reversed(sources) if isinstance(sources, list) else [sources]:
        if not isinstance(source, LocatedDict):
            raise _invalid(place, "the value of << is not a mapping", "give it an alias of a mapping, as `<<: *name`")
        into.update(source)
        into.places.update(source.places)


def _is_empty(node: Any) -> bool:
    return isinstance(node, yaml.ScalarNode) and not node.value and not node.style and node.tag != f"{_TAG}str"


def _place(file: str, node: Any) -> Place:
    return Place(file, node.start_mark.line + 1)


def _line_at(content: bytes, offset: int) -> int:
    return max(content.count(end, 0, offset) for end in (b"\n", b"\r")) + 1


def _check_limits(place: Place, nodes: int, depth: int, characters: int = 0, when: str = "") -> None:
    if nodes > MAX_NODES:
        raise _too_large(place, f"more than {MAX_NODES:,} keys and values{when}")
    if depth > MAX_DEPTH:
        raise _too_large(place, f"more than {MAX_DEPTH} levels of nesting{when}")
    if characters > MAX_BYTES:
        raise _too_large(place, f"more than {MAX_BYTES // 1024} KiB of text{when}")


def _not_yaml(place: Place, cause: str, do: str = _CORRECT) -> InputError:
    return InputError(f"{place.file} is not YAML", observed=f"line {place.line}: {cause}", do=do)


def _invalid(place: Place, cause: str, do: str) -> InputError:
    return InputError(f"{place.file} is not valid", observed=f"line {place.line}: {cause}", do=do)


def _too_large(place: Place, cause: str) -> InputError:
    return InputError(
        f"{place.file} exceeds a limit",
        observed=f"line {place.line}: {cause}",
        do=f"make it smaller: {LIMITS}; an alias counts as the value that it repeats",
    )
