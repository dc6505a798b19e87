"""Finds the sources that must be compiled again after some classes have changed.

The answer may name too many sources, but never too few. A class depends on another in three ways:

- It links to it, extends it, or must pass the compiler's checks against it. Its class file names the other class.
- It has a copy of a constant. Only its source is certain to name the constant.
- It has a copy of a method, which scalac's optimiser has inlined, perhaps through other inlined methods.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property

from kpatch import scala_signature
from kpatch.classfile import (
    ABSTRACT,
    ANNOTATION,
    BRIDGE,
    ENUM,
    FINAL,
    INTERFACE,
    PRIVATE,
    STATIC,
    SYNTHETIC,
    ClassFile,
    Member,
)
from kpatch.program import Program, artifact_of, file_name, parsed, words

_PARAMETER = re.compile(r"\[*(?:L[^;]+;|[A-Z])")
# Types of parameters that are certainly no functions.
_DATA = re.compile(
    r"\[.*|.|L(java/lang/(String|Object|Long|Integer|Short|Boolean|Double|Throwable)|java/(nio|time|net)/.*"
    r"|java/util/(List|Map|Set|Collection|Optional\w*|Properties)|scala/Option);"
)


def by_classes(program: Program, old: Mapping[str, bytes], new: Mapping[str, bytes]) -> set[str]:
    """The sources that depend on the differences between two sets of classes. The program already has the new ones."""
    search = _Search(program)
    added = {path.partition("/")[2].removesuffix(".class") for path in new.keys() - old.keys()}
    for before, after in _pairs(old, new):
        if before:
            search.declarations(before, after)
            search.bodies(before, after)
        elif after and after.name.partition("$")[0] not in added - {after.name}:
            search.new_class(after)
    return search.found


def by_library(program: Program, old: Mapping[str, bytes], new: Mapping[str, bytes]) -> set[str]:
    """The same for third-party classes, whose methods are not inlined."""
    search = _Search(program)
    for cls in map(parsed, new.values() if old else ()):
        for parent in cls.parents:
            search.library.setdefault(parent, set()).add(cls.name)
    for before, after in _pairs(old, {name: data for name, data in new.items() if name in old}):
        if before:
            search.declarations(before, after)
    return search.found


def _pairs(old: Mapping[str, bytes], new: Mapping[str, bytes]) -> Iterator[tuple[ClassFile | None, ClassFile | None]]:
    for path in sorted(old.keys() | new.keys()):
        if path.endswith(".class") and old.get(path) != new.get(path):
            before, after = (parsed(side[path]) if path in side else None for side in (old, new))
            yield _visible(before), _visible(after)


def _visible(cls: ClassFile | None) -> ClassFile | None:
    """No other source can use an anonymous Java class. Inlined code can use one of Scala."""
    return cls if cls and (cls.is_scala or not cls.is_local) else None


def _simple(name: str) -> str:
    """The word with which a source names a class."""
    return file_name(name).rstrip("$").rpartition("$")[2]


def _declared(cls: ClassFile) -> dict[tuple[str, str], tuple[object, ...]]:
    """The members, without those that differ between versions of javac."""
    return {
        key: (member.flags, member.contract)
        for key, member in cls.members.items()
        if key[0] != "<clinit>" and (cls.is_scala or member.flags & (SYNTHETIC | BRIDGE) != SYNTHETIC)
    }


class _Search:
    def __init__(self, program: Program) -> None:
        self.program = program
        self.found: set[str] = set()
        self.library: dict[str, set[str]] = {}  # third-party class -> its direct subclasses
        self._artifacts = sorted({artifact_of(path) for path in program.sources})
        self._candidates: dict[ClassFile, list[Member]] = {}
        self._inlined: set[tuple[str, str]] = set()

    def declarations(self, old: ClassFile, new: ClassFile | None) -> None:
        """Adds the sources that the compilers would check or translate differently."""
        if new is None or old.header != new.header or new.flags & ANNOTATION:
            self._all_users(old.name)
            return
        before, after = _declared(old), _declared(new)
        keys = {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}
        members = [side.members[key] for side in (old, new) for key in keys if key in side.members]
        names = {member.name for member in members}
        if any(member.flags & ENUM for member in members):
            names.add("ordinal")  # A switch calls it, and may have to cover every constant.
        if new.flags & INTERFACE and any(member.flags & ABSTRACT for member in members):
            self._all_users(old.name)  # Lambdas implement the method without naming it.
        elif any(_is_inherited(member) for member in members):
            self._add(self._subclasses(old.name))
        self._users_of_members(old.name, names)
        self._scala_declarations(old, new)

    def bodies(self, old: ClassFile, new: ClassFile | None) -> None:
        """Adds the Scala sources into which a changed or removed method may have been inlined."""
        for member in self._inlinable(old):
            now = new.members.get((member.name, member.descriptor)) if new else None
            if not (new and now and old.body(member) == new.body(now) and self._is_bound(new, now)):
                self._inlining(old, member)

    def _scala_declarations(self, old: ClassFile, new: ClassFile) -> None:
        names = scala_signature.changed_names(old.scala_signature, new.scala_signature)
        if not names:
            return
        # The signature also describes the companion object and the nested classes.
        nested = (parsed(self.program.entries[path]).name for path in self.program.entries if f"/{old.name}$" in path)
        for name in {old.name, *(name for name in nested if "$$" not in name)}:
            if scala_signature.WHOLE in names:
                self.found |= self._users(name) & self.program.scala_sources
            else:
                self._users_of_members(name, names)
                if old.flags & INTERFACE:
                    self._add(self._subclasses(name))

    def new_class(self, cls: ClassFile) -> None:
        """Adds the sources in which a new class could hide another one of the same simple name."""
        outer, nested, _ = cls.name.rstrip("$").rpartition("$")
        if nested:
            if not cls.is_local:
                self._users_of_members(outer, {_simple(cls.name)})
            return
        folder = cls.name.rpartition("/")[0]
        wildcards = [f"{folder.replace('/', '.')}.{end}".encode() for end in "*_{"]
        for source in self._naming([cls.name]):
            if f"/{folder}/" in source or any(text in self.program.sources[source] for text in wildcards):
                self.found.add(source)

    def _all_users(self, name: str) -> None:
        self.found |= self._users(name)

    def _users(self, name: str) -> set[str]:
        """The sources that may use a class or one of its subclasses."""
        family = self._family(name)
        linked = self._sources(path for member in family for path in self.program.users(member))
        return linked | self._naming(family)

    def _users_of_members(self, name: str, names: set[str]) -> None:
        if not names:
            return
        family = self._family(name)
        plain = names - {"<init>"}
        linked = {path for member in family for path in self.program.users(member)}
        for path in linked:
            cls = parsed(self.program.entries[path])
            if not plain.isdisjoint(cls.strings) or ("<init>" in names and (name, "<init>") in cls.uses):
                self._add([path])
        for source in (self._sources(linked) | self._naming(family)) - self.found:
            if not plain.isdisjoint(words(self.program.sources.get(source, b""))):
                self.found.add(source)

    def _naming(self, family: Iterable[str]) -> set[str]:
        """The sources that have the simple name of one of the classes, and can see it by that name."""
        found = set()
        for name in family:
            outer, is_nested, simple = name.rstrip("$").rpartition("$")
            if not is_nested:
                found |= self.program.sources_with(_simple(name), self.program.sources_seeing(name.rpartition("/")[0]))
            elif simple.isidentifier():  # A source names the outer class, or a subclass that inherits the nested one.
                found |= self.program.sources_with(simple, self._naming(self._entrances(outer)))
        return found

    def _entrances(self, name: str) -> set[str]:
        """The top-level classes of which a source must name one to reach a class or a subclass."""
        seen, ahead = set(), {name}
        while ahead:
            seen |= (family := {member.rstrip("$") for outer in ahead for member in self._family(outer)})
            ahead = {member.rpartition("$")[0].rstrip("$") for member in family if "$" in member} - seen
        return {member for member in seen if "$" not in member}

    def _family(self, name: str) -> set[str]:
        family = {name}
        while more := {child for parent in family for child in self.library.get(parent, ())} - family:
            family |= more
        below = (path for member in family for path in self.program.subclasses(member))
        return family | {parsed(self.program.entries[path]).name for path in below}

    def _subclasses(self, name: str) -> set[str]:
        return {path for member in self._family(name) for path in self.program.subclasses(member)}

    def _inlining(self, cls: ClassFile, member: Member) -> None:
        if (cls.name, member.name) in self._inlined:
            return
        self._inlined.add((cls.name, member.name))
        if member.name.startswith("$anonfun$"):
            family, callers = {cls.name}, [cls]
        else:
            family = self._family(cls.name)
            nest = f"/{cls.name.partition('$')[0]}" if member.flags & PRIVATE else ""
            paths = {path for name in family for path in self.program.users(name) if nest in path}
            callers = [parsed(self.program.entries[path]) for path in paths]
            if not nest:
                self.found |= self.program.sources_with(member.name, self.program.scala_sources)
            if not nest and cls.is_scala:  # Scala calls apply, operators, defaults and implicits without their names.
                self.found |= self._users(cls.name) & self.program.scala_sources
        calls = {(name, member.name) for name in family}
        for caller in callers:
            for method in self._inlinable(caller) if not calls.isdisjoint(caller.uses) else ():
                if not calls.isdisjoint(caller.body(method).uses):
                    self._inlining(caller, method)

    def _inlinable(self, cls: ClassFile) -> list[Member]:
        if cls not in self._candidates:
            methods = [member for member in cls.members.values() if member.code] if _visible(cls) else []
            self._candidates[cls] = [m for m in methods if self._is_worth_inlining(m) and self._is_bound(cls, m)]
        return self._candidates[cls]

    def _is_worth_inlining(self, method: Member) -> bool:
        """Covers scalac's heuristics: forwarders and trivial methods, methods that take functions, and `@inline`."""
        if method.name.startswith("<") or (method.flags & SYNTHETIC and method.name.startswith("lambda$")):
            return False
        if method.name.startswith("$anonfun$") or self._asks_for_inlining:
            return True
        parameters = _PARAMETER.findall(method.descriptor.partition(")")[0])
        limit = 7 + sum(4 if len(parameter) == 1 else 2 for parameter in parameters)
        return method.is_at_most(limit) or any(map(self._is_function, parameters))

    def _is_bound(self, cls: ClassFile, method: Member) -> bool:
        """Whether a call can have just this target. A subclass can be final, or call the method with `super`."""
        return bool(
            method.flags & (STATIC | FINAL | PRIVATE)
            or cls.flags & FINAL
            or (method.name, method.descriptor) in cls.final_for_scalac
            or self.program.subclasses(cls.name)
        )

    def _is_function(self, parameter: str) -> bool:
        if _DATA.fullmatch(parameter):
            return False
        cls = self.program.find(parameter[1:-1], self._artifacts)
        if cls is None:
            return not parameter.startswith("Lscala/collection/")
        abstract = sum(bool(member.flags & ABSTRACT) for member in cls.members.values())
        return bool(cls.flags & ABSTRACT) and abstract <= 1

    @cached_property
    def _asks_for_inlining(self) -> bool:
        return any(b"@inline" in self.program.sources[path] for path in self.program.scala_sources)

    def _sources(self, classes: Iterable[str]) -> set[str]:
        return {self.program.source_of(path, self.program.entries[path]) for path in classes}

    def _add(self, classes: Iterable[str]) -> None:
        self.found |= self._sources(classes)


def _is_inherited(member: Member) -> bool:
    """Whether subclasses must implement, may override or may forward to a member."""
    return member.descriptor.startswith("(") and member.name != "<init>" and not member.flags & (PRIVATE | STATIC)
