"""Finds published tests that show whether a new test's failure also occurs without the patches.

A new test cannot run on the base. If it fails inside a published helper or set-up method, tests that use the same
method can.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import dropwhile, takewhile

from harness.judge.kafka_tests.published import PublishedTests

Frame = tuple[str, str]  # a class with its dotted name, and a method
_METHODS = 2


@dataclass(frozen=True)
class Control:
    """Some tests of a published class, which has its internal name."""

    name: str
    methods: frozenset[str]


def published_frames(stack: Sequence[Frame], tests: PublishedTests) -> list[Frame]:
    """The innermost frames of test code, as far as their methods are published."""
    known = tests.modules.keys() | tests.compiled()

    def is_published(frame: Frame) -> bool:
        name = frame[0].replace(".", "/")
        return name in tests.modules and any(member == frame[1] for member, _ in tests.published(name).members)

    own = dropwhile(lambda frame: frame[0].replace(".", "/") not in known, stack)
    return list(takewhile(is_published, own))


def control_for(frame: Frame, tests: PublishedTests) -> Control | None:
    """A few tests of the smallest published class that calls a method, or else that has or inherits it."""
    owner, call = frame[0].replace(".", "/"), (frame[0].replace(".", "/"), frame[1])
    callers = [name for name in tests.mentioning(owner) if call in tests.published(name).uses]
    heirs = [owner, *tests.subclasses(owner)]
    runnable = [name for name in [*callers, *heirs] if tests.is_runnable(name)]
    if not runnable:
        return None
    cls = tests.published(min(runnable, key=tests.starts_cluster))
    methods = [member for member in cls.members.values() if member.code]
    calling = [member.name for member in methods if call in cls.body(member).uses]
    others = [member.name for member in methods if member.name.startswith(("test", "should"))]
    return Control(cls.name, frozenset([*calling[:_METHODS], *others[:_METHODS]]))
