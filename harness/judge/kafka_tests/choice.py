"""Chooses the published test classes that belong to a class or a file."""

from collections.abc import Sequence

from harness.judge.kafka_tests.published import PublishedTests

_USERS = 3


def related_tests(classes: Sequence[str], tests: PublishedTests) -> dict[str, list[str]]:
    """The tests of each class, by internal names, the most specific first.

    These are the tests that are named after the class. Without a unit test among them, a few tests that use the class
    follow.
    """
    found = {}
    for name in classes:
        simple = _simple(name)
        named = [user for user in tests.mentioning(name) if simple in _simple(user)]
        if f"{name}Test" in tests.modules:
            named.insert(0, f"{name}Test")
        named.sort(key=lambda user: (_simple(user) != f"{simple}Test", not _simple(user).startswith(simple)))
        chosen = [test for user in named for test in (user, *tests.subclasses(user)) if tests.is_runnable(test)]
        if all(map(tests.starts_cluster, chosen)):
            users = users_of(name, tests)
            chosen += [user for user in users if not tests.starts_cluster(user)] or ([] if chosen else users[:1])
        found[name] = list(dict.fromkeys(chosen))
    return found


def users_of(word: str, tests: PublishedTests) -> list[str]:
    """A few small test classes that name a class or a file. Unit tests and those of its package come first."""
    package = word.rpartition("/")[0]
    users = [name for name in tests.mentioning(word) if tests.is_runnable(name)]
    return sorted(users, key=lambda name: (tests.starts_cluster(name), name.rpartition("/")[0] != package))[:_USERS]


def _simple(name: str) -> str:
    return name.rpartition("/")[2]
