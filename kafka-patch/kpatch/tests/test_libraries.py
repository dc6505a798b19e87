"""The libraries of a patch folder: how they are read, verified and combined with those of the archive."""

# mypy: allow-untyped-defs, allow-untyped-calls

import hashlib
import json
import zipfile
from pathlib import Path

import pytest

from kpatch import libraries, licences
from kpatch.errors import KpatchError
from kpatch.upstream import Artifact, Library

SHA = "a" * 64
BASE = [
    Artifact(group, name, "1", "", ("runtime",), SHA, Path(f"{name}-1.jar"))
    for group, name in (("org.lz4", "lz4"), ("org.apache.kafka", "kafka-raft"))
]


def row(coordinates, **more):
    values = {"coordinates": coordinates, "sha256": SHA} | more
    return "[[library]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in values.items())


@pytest.fixture
def jars(tmp_path, monkeypatch):
    monkeypatch.setattr(licences, "is_listed", {"MIT"}.__contains__)
    (tmp_path / "terms.txt").write_text("All rights reserved.")

    def combine(text):
        (tmp_path / libraries.FILE).write_text(text)
        own = [(library, libraries.artifact(library, tmp_path)) for library in libraries.read(tmp_path)]
        return [artifact.file.name for artifact in libraries.combined(BASE, own) if artifact.name != "kafka-raft"]

    return combine


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("# none\n", ["lz4-1.jar"]),
        (row("org.lz4:lz4:2"), ["lz4-2.jar"]),
        (row("at.yawk:lz4:2", replaces="org.lz4:lz4"), ["lz4-2.jar"]),
        (row("org.lz4:lz4:1:linux", license="MIT"), ["lz4-1.jar", "lz4-1-linux.jar"]),
        (row("com.acme:plugin:3", license="Acme", license_file="terms.txt"), ["lz4-1.jar", "plugin-3.jar"]),
    ],
)
def test_a_library_replaces_its_namesake_or_is_added(jars, text, expected):
    assert jars(text) == expected


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("org.lz4:lz4:2", "cannot read"),
        (row("org.lz4:lz4:2").replace("library", "libraries"), "not a list of libraries"),
        (row("org.lz4:lz4:2", version="2"), "it has version"),
        (row("org.lz4:lz4:2.+"), "fixed version"),
        (row("org.lz4:lz4:latest.release"), "fixed version"),
        (row("org.lz4:lz4:2", sha256="abc"), "64 hexadecimal digits"),
        (row("org.lz4:lz4:2") + row("org.lz4:lz4:3"), "List each library once"),
        (row("at.yawk:lz4:2"), 'Add replaces = "org.lz4:lz4"'),
        (row("at.yawk:lz4:2", replaces="org.lz4:other"), "has no library org.lz4:other"),
        (row("org.apache.kafka:kafka-raft:2"), "a module of Kafka"),
        (row("com.acme:plugin:3"), "needs a license"),
        (row("com.acme:plugin:3", license="Acme"), "not an SPDX identifier"),
        (row("com.acme:plugin:3", license="Acme", license_file="gone.txt"), "license_file cannot be read"),
    ],
)
def test_a_mistake_is_named(jars, text, error):
    with pytest.raises(KpatchError, match=error):
        jars(text)


def test_only_the_pinned_bytes_are_used(tmp_path, monkeypatch):
    jar = tmp_path / "lz4-2.jar"
    zipfile.ZipFile(jar, "w").close()
    resolved = {"g:lz4:2": {"file": str(jar)}, "g:lz4:3": {"error": "Could not find g:lz4:3.\nSearched in"}}
    monkeypatch.setenv("KPATCH_LIBRARIES", json.dumps(resolved))
    digest = hashlib.sha256(jar.read_bytes()).hexdigest()
    assert libraries.downloaded(Library("g:lz4:2", digest)).file == jar
    with pytest.raises(KpatchError, match=f"its SHA-256 is {digest}, expected {SHA}"):
        libraries.downloaded(Library("g:lz4:2", SHA))
    with pytest.raises(KpatchError, match=r"not available: Could not find g:lz4:3\. Check"):
        libraries.downloaded(Library("g:lz4:3", SHA))
