"""Reads the parts of a class file that a compiler copies into other classes or checks them against."""

import struct
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice

PUBLIC, PRIVATE, STATIC, FINAL, BRIDGE = 0x1, 0x2, 0x8, 0x10, 0x40
INTERFACE, ABSTRACT, SYNTHETIC, ANNOTATION, ENUM = 0x200, 0x400, 0x1000, 0x2000, 0x4000

_UTF8, _MEMBERS, _HANDLE, _DYNAMIC = 1, (9, 10, 11), 15, (17, 18)
# Constant pool tag -> size. Those of _VALUES hold a number, and the others hold indexes.
_SIZES = {3: 4, 4: 4, 5: 8, 6: 8, 7: 2, 8: 2, 9: 4, 10: 4, 11: 4, 12: 4, 15: 3, 16: 2, 17: 4, 18: 4, 19: 2, 20: 2}
_VALUES = (3, 4, 5, 6)
_LDC, _LDC_W, _IINC, _TABLESWITCH, _LOOKUPSWITCH, _WIDE = 18, 19, 132, 170, 171, 196
_WITH_INDEX = frozenset((19, 20, *range(178, 188), 189, 192, 193, 197))
# Opcode -> length of an instruction that has operands.
_LENGTHS = {
    **dict.fromkeys((16, 18, *range(21, 26), *range(54, 59), 169, 188), 2),
    **dict.fromkeys((17, 19, 20, 132, *range(153, 169), *range(178, 185), 187, 189, 192, 193, 198, 199), 3),
    **dict.fromkeys((185, 186, 200, 201), 5),
    197: 4,
}


@dataclass(frozen=True)
class Member:
    """A field or a method. `contract` has its generic type, its exceptions, its constant value and its default."""

    name: str
    descriptor: str
    flags: int
    contract: tuple[object, ...]
    code: bytes

    def is_at_most(self, instructions: int) -> bool:
        """Whether it is a method of no more than so many instructions."""
        code = self.code[8 : 8 + int.from_bytes(self.code[4:8])]
        return next(islice(_instructions(code), instructions, None), None) is None


@dataclass(frozen=True)
class Body:
    """The instructions of a method without the indexes of its class file, and the members that they use."""

    instructions: tuple[object, ...]
    handlers: tuple[object, ...]
    uses: frozenset[tuple[str, str]] = field(compare=False)


class ClassFile:
    """A parsed class. Names have the form of the JVM, such as `java/util/Map$Entry`."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self._offsets = [0]
        self._texts: dict[int, str] = {}
        self._values: dict[int, tuple[object, frozenset[tuple[str, str]]]] = {}
        self._bodies: dict[bytes, Body] = {}
        at = self._read_pool()
        self.flags, this, parent, count = struct.unpack_from(">4H", data, at)
        self.name = self._class(this)
        parents = (parent, *struct.unpack_from(f">{count}H", data, at + 8))
        self.parents = tuple(self._class(index) for index in parents if index)
        self._rest = at + 8 + 2 * count

    @cached_property
    def strings(self) -> frozenset[str]:
        """All names, descriptors and string constants."""
        return frozenset(self._texts.values())

    @cached_property
    def uses(self) -> frozenset[tuple[str, str]]:
        """The class and the name of each field and method that it links to."""
        return frozenset(self._member(at) for at in self._offsets if at and self.data[at] in _MEMBERS)

    @cached_property
    def members(self) -> dict[tuple[str, str], Member]:
        """Its fields and methods by name and descriptor."""
        found = {}
        for flags, name, descriptor, attributes in self._parts[0]:
            named = [self._constants(attributes.get(key, b"")) for key in ("Signature", "ConstantValue")]
            thrown = self._constants(attributes.get("Exceptions", b"")[2:])
            contract = (*named, thrown, "AnnotationDefault" in attributes)
            found[name, descriptor] = Member(name, descriptor, flags, contract, attributes.get("Code", b""))
        return found

    @property
    def source(self) -> str:
        """The name of its source file, without a folder."""
        return "".join(map(str, self._constants(self._attributes.get("SourceFile", b""))))

    @property
    def is_scala(self) -> bool:
        """Whether scalac wrote it."""
        return self.source.endswith(".scala")

    @property
    def is_local(self) -> bool:
        """Whether it is anonymous or declared in a method."""
        return "EnclosingMethod" in self._attributes

    @property
    def header(self) -> tuple[object, ...]:
        """Its declaration without the members: modifiers, parents, type parameters, permitted classes, components."""
        nested = _rows(">4H", self._attributes.get("InnerClasses", b"")[2:])
        modifiers = [row[3] for row in nested if self._class(row[0]) == self.name]
        permitted = self._constants(self._attributes.get("PermittedSubclasses", b"")[2:])
        components = list(self.members) if "Record" in self._attributes else []
        fields = [key for key in components if not key[1].startswith("(") and not self.members[key].flags & STATIC]
        generic = self._constants(self._attributes.get("Signature", b""))
        return self.flags, modifiers, self.parents, generic, permitted, fields

    @cached_property
    def final_for_scalac(self) -> frozenset[tuple[str, str]]:
        """The methods that scalac has marked as never overridden, although the JVM would allow it."""
        info = self._attributes.get("ScalaInlineInfo")
        if not info:
            return frozenset()
        start = 4 + (2 if info[1] & 2 else 0) + (4 if info[1] & 4 else 0)
        rows = _rows(">HHB", info[start:])
        return frozenset((self._texts[name], self._texts[kind]) for name, kind, bits in rows if (bits | info[1]) & 1)

    @property
    def scala_signature(self) -> bytes:
        """The encoded declarations that scalac reads instead of the members. Only top-level classes have them."""
        data = self._attributes.get("RuntimeVisibleAnnotations", b"")
        for index, text in self._texts.items():
            if text in ("Lscala/reflect/ScalaSignature;", "Lscala/reflect/ScalaLongSignature;"):
                if (at := data.find(struct.pack(">HH", index, 1))) < 0:
                    continue
                count, at = (_u2(data, at + 7), at + 9) if "Long" in text else (1, at + 6)
                parts = (self._texts[_u2(data, at + 3 * i + 1)] for i in range(count))
                return "".join(parts).encode(errors="surrogateescape").replace(b"\xc0\x80", b"\0")
        return b""

    def body(self, member: Member) -> Body:
        """Decodes a method. The body of a field or an abstract method is empty."""
        if member.code not in self._bodies:
            self._bodies[member.code] = self._decoded(member) if member.code else Body((), (), frozenset())
        return self._bodies[member.code]

    def _decoded(self, member: Member) -> Body:
        end = 8 + struct.unpack_from(">I", member.code, 4)[0]
        instructions: list[object] = []
        uses: set[tuple[str, str]] = set()
        for code in _instructions(member.code[8:end]):
            if code[0] == _LDC:
                instructions.append((_LDC_W, self._constant(code[1], uses), b""))
            elif code[0] in _WITH_INDEX:
                instructions.append((code[0], self._constant(_u2(code, 1), uses), code[3:]))
            else:
                instructions.append(code)
        table = _rows(">4H", member.code[end + 2 : end + 2 + 8 * _u2(member.code, end)])
        handlers = tuple((*row[:3], row[3] and self._class(row[3])) for row in table)
        return Body(tuple(instructions), handlers, frozenset(uses))

    def _read_pool(self) -> int:
        data, offsets, at = self.data, self._offsets, 10
        count = _u2(data, 8)
        while len(offsets) < count:
            tag = data[at]
            if tag == _UTF8:
                size = 2 + (data[at + 1] << 8 | data[at + 2])
                self._texts[len(offsets)] = data[at + 3 : at + 1 + size].decode(errors="surrogateescape")
            else:
                size = _SIZES[tag]
            offsets += (at, 0) if tag in (5, 6) else (at,)
            at += 1 + size
        return at

    @cached_property
    def _parts(self) -> tuple[list[tuple[int, str, str, dict[str, bytes]]], dict[str, bytes]]:
        members, at = [], self._rest
        for _ in ("fields", "methods"):
            count, at = _u2(self.data, at), at + 2
            for _ in range(count):
                flags, name, descriptor = struct.unpack_from(">3H", self.data, at)
                attributes, at = self._read_attributes(at + 6)
                members.append((flags, self._texts[name], self._texts[descriptor], attributes))
        return members, self._read_attributes(at)[0]

    @property
    def _attributes(self) -> dict[str, bytes]:
        return self._parts[1]

    def _read_attributes(self, at: int) -> tuple[dict[str, bytes], int]:
        found, count, at = {}, _u2(self.data, at), at + 2
        for _ in range(count):
            name, size = struct.unpack_from(">HI", self.data, at)
            found[self._texts[name]] = self.data[at + 6 : at + 6 + size]
            at += 6 + size
        return found, at

    @cached_property
    def _bootstraps(self) -> list[list[int]]:
        data, found, at = self._attributes["BootstrapMethods"], [], 2
        while at < len(data):
            count = _u2(data, at + 2)
            found.append([_u2(data, at), *struct.unpack_from(f">{count}H", data, at + 4)])
            at += 4 + 2 * count
        return found

    def _class(self, index: int) -> str:
        return self._texts[_u2(self.data, self._offsets[index] + 1)]

    def _member(self, at: int) -> tuple[str, str]:
        return self._class(_u2(self.data, at + 1)), self._class(_u2(self.data, at + 3))

    def _constants(self, indexes: bytes) -> tuple[object, ...]:
        return tuple(self._constant(index, set()) for (index,) in _rows(">H", indexes)) if indexes else ()

    def _constant(self, index: int, uses: set[tuple[str, str]]) -> object:
        """The value of an entry of the constant pool. Adds the members that it names to `uses`."""
        if index in self._texts:
            return self._texts[index]
        if index not in self._values:
            named: set[tuple[str, str]] = set()
            self._values[index] = self._resolved(self._offsets[index], named), frozenset(named)
        uses |= self._values[index][1]
        return self._values[index][0]

    def _resolved(self, at: int, uses: set[tuple[str, str]]) -> object:
        tag = self.data[at]
        content = self.data[at + 1 : at + 1 + _SIZES[tag]]
        if tag in _VALUES:
            return tag, content
        if tag == _HANDLE:
            return content[0], self._constant(_u2(content, 1), uses)
        if tag in _MEMBERS:
            uses.add(self._member(at))
            if self._member(at)[1].startswith("lambda$"):
                return "lambda"  # Each version of javac numbers these private methods differently.
        indexes = [index for (index,) in _rows(">H", content)]
        if tag in _DYNAMIC:
            indexes = [*self._bootstraps[indexes[0]], indexes[1]]
        return tag, *(self._constant(index, uses) for index in indexes)


def _instructions(code: bytes) -> Iterator[bytes]:
    at = 0
    while at < len(code):
        opcode, aligned = code[at], (at + 4) & ~3
        if opcode == _TABLESWITCH:
            low, high = struct.unpack_from(">ii", code, aligned + 4)
            end = aligned + 12 + 4 * (high - low + 1)
        elif opcode == _LOOKUPSWITCH:
            end = aligned + 8 + 8 * struct.unpack_from(">i", code, aligned + 4)[0]
        elif opcode == _WIDE:
            end = at + (6 if code[at + 1] == _IINC else 4)
        else:
            end = at + _LENGTHS.get(opcode, 1)
        yield code[at:end]
        at = end


def _rows(layout: str, data: bytes) -> list[tuple[int, ...]]:
    return list(struct.iter_unpack(layout, data))


def _u2(data: bytes, at: int) -> int:
    return data[at] << 8 | data[at + 1]
