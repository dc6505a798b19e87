"""Maps the files that a patch names to the work tree, and says what becomes of those that have no place there."""

import re
from enum import Enum

from kpatch.program import SOURCE_SUFFIXES
from kpatch.upstream import Module, Upstream


class Outside(Enum):
    """Kinds of files that are in no jar of the archive."""

    TEST = "test"
    UNUSED = "unused"
    BUILD = "build"
    UNKNOWN = "unknown"


_TESTS = re.compile(
    r"(.*/)?src/(test|testFixtures)/|(jmh-benchmarks|tests|test-common|connect/test-plugins)/"
    r"|streams/(upgrade-system-tests-\d+|integration-tests)/|clients/clients-integration-tests/"
)
_UNUSED = re.compile(
    r"(docs|checkstyle|examples|docker|vagrant|release|committer-tools|licenses|bin/windows|streams/quickstart)/.*"
    r"|\.[\w.-]+(/.*)?|gradle/(spotbugs-exclude\.xml|(wrapper|resources)/.*)|gradlew\w*|wrapper\.gradle"
    r"|Vagrantfile|Jenkinsfile|HEADER|(LICENSE|NOTICE)(-binary)?|doap_Kafka\.rdf|(.*/)?\.gitignore|.*\.(md|html)"
)
_BUILD = re.compile(r"build\.gradle|settings\.gradle|gradle\.properties|gradle/dependencies\.gradle")


def place(name: str, up: Upstream) -> str | Outside:
    """The path in the work tree of a file of Apache Kafka's repository, of the work tree or of Rackspan's classes."""
    # The first folder may be the name of a copy of the repository, as in the output of diff -ruN.
    found = (_place(candidate, up) for candidate in (name, name.partition("/")[2]))
    return next((result for result in found if result != Outside.UNKNOWN), Outside.UNKNOWN)


def _place(name: str, up: Upstream) -> str | Outside:
    if {"", ".", "..", ".git"} & set(name.split("/")):
        return Outside.UNKNOWN
    for module in up.modules:
        for folder in (f"{module.folder}/src/main", f"kafka-patch/src/main/{module.artifact}"):
            if found := re.fullmatch(rf"{re.escape(folder)}/(java|scala|resources)/(.+)", name):
                return _in_module(module, found[2], found[1])
        if name.startswith(f"{module.artifact}/") and "/src/" not in name and not name.endswith("/README.md"):
            path = name.partition("/")[2]
            return _in_module(module, path, "java" if path.endswith((*SOURCE_SUFFIXES, ".html")) else "resources")
    if _TESTS.match(name):
        return Outside.TEST
    if _UNUSED.fullmatch(name):
        return Outside.UNUSED
    return Outside.BUILD if _BUILD.fullmatch(name) else Outside.UNKNOWN


def _in_module(module: Module, path: str, source_set: str) -> str | Outside:
    compiled = SOURCE_SUFFIXES if module.scalac else (".java",)
    if source_set == "resources":
        return Outside.UNKNOWN if path.endswith((*SOURCE_SUFFIXES, ".class")) else f"{module.artifact}/{path}"
    if path.endswith(compiled):
        return f"{module.artifact}/{path}"
    return Outside.UNUSED if path.endswith((".html", ".md")) else Outside.UNKNOWN
