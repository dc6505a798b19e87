"""Finds the changes of a class after which its users must be compiled again."""

from typing import NamedTuple

from kpatch.classfile import ABSTRACT, PRIVATE, STATIC, SYNTHETIC, ClassFile


class _Member(NamedTuple):
    name: str
    descriptor: str
    flags: int
    constant: object  # the value that compilers copy into its users, if there is one


class Incompatibilities:
    """Changes that break compiled classes but perhaps not their sources, such as a new default argument in Scala."""

    def __init__(self) -> None:
        self._marks: set[frozenset[str]] = set()
        self.constants: set[str] = set()  # Their users have the old value, and only the sources have the name.

    def __bool__(self) -> bool:
        return bool(self._marks or self.constants)

    def add(self, name: str, old: bytes, new: bytes | None) -> None:
        """Compares two versions of the class with this internal name. `new` is None if it was deleted."""
        before = _visible(old)
        after = _visible(new) if new else set()
        if not new or any(member.flags & ABSTRACT for member in after - before):
            self._marks.add(frozenset([name]))
        for member in before - after:
            if member.constant:
                self.constants.add(member.name)
            else:  # Callers may name a subclass as the owner of any member but a constructor.
                self._marks.add(frozenset([name if member.name == "<init>" else member.name, member.descriptor]))

    def affect(self, texts: frozenset[str]) -> bool:
        """True if a class with these texts in its constant pool may use a member that has changed."""
        return any(mark <= texts for mark in self._marks)


def _visible(data: bytes) -> set[_Member]:
    members = (member for member in ClassFile(data).members.values() if not member.flags & (PRIVATE | SYNTHETIC))
    return {_Member(m.name, m.descriptor, m.flags & (STATIC | ABSTRACT), m.contract[1]) for m in members}
