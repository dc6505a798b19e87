"""Compares the declarations that scalac stores in a class file.

They hold what the JVM's members do not: constants, parameter names, implicits, type aliases and Scala's types.
"""

from collections.abc import Iterator
from functools import cache

WHOLE = "*"  # stands for a change that can affect a source which does not name the declaration

_NAMES, _NO_SYMBOL, _TYPE, _ALIAS, _CLASS, _OBJECT, _VALUE = (1, 2), 3, 4, 5, 6, 7, 8
_SYMBOLS, _EXTERNAL = range(_TYPE, _VALUE + 1), (9, 10)
_LITERALS, _ANNOTATION, _TREES = range(25, 33), 40, (49, 50)
_IMPLICIT = 1


def changed_names(old: bytes, new: bytes) -> set[str]:
    """The names of the members that differ between two values of `ClassFile.scala_signature`, and perhaps WHOLE."""
    if old == new:
        return set()
    return {name for name, _ in _declarations(old) ^ _declarations(new)} if old and new else {WHOLE}


def _declarations(signature: bytes) -> set[tuple[str, object]]:
    """Each symbol and annotation, with the name of the class member that it belongs to."""
    entries = _entries(_decoded(signature))

    @cache
    def numbers(index: int) -> list[int]:
        return list(_numbers(entries[index][1]))

    @cache
    def value(index: int) -> object:
        tag, data = entries[index]
        if tag in (*_NAMES, *_LITERALS, *_TREES):
            return tag, data
        if tag in (*_SYMBOLS, *_EXTERNAL):
            return tuple(map(value, numbers(index)[:2]))  # the name and the owner
        return tag, *map(value, numbers(index))

    def member(index: int) -> str:
        tag = entries[index][0]
        if tag not in _SYMBOLS:
            return WHOLE
        name, owner, flags = numbers(index)[:3]
        if entries[owner][0] in (_TYPE, _ALIAS, _VALUE):
            return member(owner)
        text = entries[name][1].decode(errors="replace").strip()
        if text.startswith(("<local ", "<refinement>", "_$")):
            return ""
        return WHOLE if tag != _VALUE or flags & _IMPLICIT else text

    found: set[tuple[str, object]] = set()
    for index, (tag, _) in enumerate(entries):
        if tag in _SYMBOLS:
            flags, *parts = numbers(index)[2:]
            found.add((member(index), (value(index), tag, flags, *map(value, parts))))
        elif tag == _ANNOTATION:
            found.add((member(numbers(index)[0]), value(index)))
    return {(name, declaration) for name, declaration in found if name}


def _decoded(signature: bytes) -> bytes:
    """Each byte of the annotation holds seven bits, plus one."""
    found, pending, bits = bytearray(), 0, 0
    for byte in signature:
        pending |= ((byte - 1) & 0x7F) << bits
        bits += 7
        if bits >= 8:
            found.append(pending & 0xFF)
            pending, bits = pending >> 8, bits - 8
    return bytes(found)


def _entries(data: bytes) -> list[tuple[int, bytes]]:
    at = 0
    for _ in ("major version", "minor version", "number of entries"):
        count, at = _number(data, at)
    found = []
    for _ in range(count):
        size, start = _number(data, at + 1)
        found.append((data[at], data[start : start + size]))
        at = start + size
    return found


def _numbers(data: bytes) -> Iterator[int]:
    at = 0
    while at < len(data):
        number, at = _number(data, at)
        yield number


def _number(data: bytes, at: int) -> tuple[int, int]:
    number = 0
    while True:
        number = number << 7 | data[at] & 0x7F
        at += 1
        if data[at - 1] < 0x80:
            return number, at
