"""Reads Java class files (JVMS 4), and finds the changes after which a class's users must be compiled again."""

from __future__ import annotations

import struct
from collections.abc import Iterator
from dataclasses import dataclass

ABSTRACT, INTERFACE = 0x0400, 0x0200
_PRIVATE, _STATIC, _SYNTHETIC = 0x0002, 0x0008, 0x1000
# Bytes behind the tag of each entry of the constant pool; 1 is a text with its length in front.
_WIDTHS = {3: 4, 4: 4, 5: 8, 6: 8, 7: 2, 8: 2, 9: 4, 10: 4, 11: 4, 12: 4, 15: 3, 16: 2, 17: 4, 18: 4, 19: 2, 20: 2}


class ClassReader:
    """A class file. `texts` are those of its constant pool, and `supertypes` are its `parent` and interfaces."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._texts: dict[int, str] = {}
        self._entries: dict[int, bytes] = {}
        count = struct.unpack_from(">H", data, 8)[0]
        at, index = 10, 1
        while index < count:
            tag = data[at]
            if tag == 1:
                end = at + 3 + struct.unpack_from(">H", data, at + 1)[0]
                self._texts[index] = data[at + 3 : end].decode("utf-8", "replace")
            else:
                end = at + 1 + _WIDTHS[tag]
                self._entries[index] = data[at:end]
            at = end
            index += 2 if tag in (5, 6) else 1
        flags, _, parent, interfaces = struct.unpack_from(">HHHH", data, at)
        self.flags: int = flags
        self.parent = self._value(parent) if parent else ""
        self.supertypes = {self.parent, *map(self._value, struct.unpack_from(f">{interfaces}H", data, at + 8))}
        self.texts = frozenset(self._texts.values())
        self._at = self._members_at = at + 8 + 2 * interfaces

    def declarations(self) -> Declarations:
        """The members that other classes can use, and the name of the source file."""
        self._at = self._members_at
        members = frozenset([*self._members(), *self._members()])  # fields, then methods
        return Declarations(members, self._attributes().get("SourceFile", ""))

    def _members(self) -> Iterator[Member]:
        for _ in range(self._number()):
            flags, name, descriptor = self._number(), self._texts[self._number()], self._texts[self._number()]
            constant = self._attributes().get("ConstantValue")
            if not flags & (_PRIVATE | _SYNTHETIC):
                yield Member(name, descriptor, bool(flags & _STATIC), bool(flags & ABSTRACT), constant)

    def _attributes(self) -> dict[str, str]:
        found = {}
        for _ in range(self._number()):
            name, length = self._texts[self._number()], self._number(4)
            end = self._at + length
            if name in ("ConstantValue", "SourceFile"):
                found[name] = self._value(self._number())
            self._at = end
        return found

    def _number(self, width: int = 2) -> int:
        self._at += width
        return int.from_bytes(self._data[self._at - width : self._at])

    def _value(self, index: int) -> str:
        """A text, the text of a class or string entry, or the bytes of a number."""
        if index in self._texts:
            return self._texts[index]
        entry = self._entries[index]
        return self._texts[int.from_bytes(entry[1:])] if entry[0] in (7, 8) else entry.hex()


@dataclass(frozen=True)
class Member:
    """A field or a method. `constant` is the value that compilers copy into its users."""

    name: str
    descriptor: str
    static: bool
    abstract: bool
    constant: str | None


@dataclass(frozen=True)
class Declarations:
    """The members of a class that are not private, and the name of its source file."""

    members: frozenset[Member]
    source: str


class Incompatibilities:
    """Changes that break compiled classes but perhaps not their sources, such as a new default argument in Scala."""

    def __init__(self) -> None:
        self._marks: set[frozenset[str]] = set()
        self.constants: set[str] = set()  # Their users have the old value, and only the sources have the name.

    def __bool__(self) -> bool:
        return bool(self._marks or self.constants)

    def add(self, name: str, old: bytes, new: bytes | None) -> None:
        """Compares two versions of the class with this internal name. `new` is None if it was deleted."""
        before = ClassReader(old).declarations().members
        after = ClassReader(new).declarations().members if new else frozenset()
        if not new or any(member.abstract for member in after - before):
            self._marks.add(frozenset([name]))
        for member in before - after:
            if member.constant is not None:
                self.constants.add(member.name)
            else:  # Callers may name a subclass as the owner of any member but a constructor.
                self._marks.add(frozenset([name if member.name == "<init>" else member.name, member.descriptor]))

    def affect(self, texts: frozenset[str]) -> bool:
        """True if a class with these texts in its constant pool may use a member that has changed."""
        return any(mark <= texts for mark in self._marks)
