"""A conflict shows its hunk and its cause, without the whole tree of sources."""

import difflib
import hashlib
from dataclasses import replace

import pytest

from kpatch import custom, custom_build, origins, paths, series, upstream
from kpatch.errors import KpatchError

pytestmark = pytest.mark.skipif(not paths.ARTIFACTS.is_file(), reason="artifacts are not resolved")

UP = upstream.load()
PATH = "kafka-clients/p/A.java"
OFFICIAL = [f"line {number}\n" for number in range(1, 41)]


def patch(old, new, context=3):
    return "".join(difflib.unified_diff(old, new, f"a/{PATH}", f"b/{PATH}", n=context))


def edited(lines, old, new):
    return [new if line == old else line for line in lines]


@pytest.fixture
def rejected(tmp_path, monkeypatch):
    """The error of a user's patches on a base whose three patches change lines 2, 20 and 22."""
    own, lines = tmp_path / "own", OFFICIAL
    own.mkdir()
    for name, old, new in (("top", 2, ["line 2\n", "hook\n"]), ("hook", 20, ["ours\n"]), ("gone", 22, [])):
        at = lines.index(f"line {old}\n")
        (own / f"{name}.patch").write_text(patch(lines, lines := [*lines[:at], *new, *lines[at + 1 :]], 0))
    (own / "series").write_text("top.patch\nhook.patch\ngone.patch\n")
    monkeypatch.setattr(origins, "_official", lambda _: {PATH: "".join(OFFICIAL).encode()})
    monkeypatch.setattr(custom_build, "Origins", lambda up, names: origins.Origins(up, names, own))
    monkeypatch.setattr(upstream, "is_resolved", lambda: True)

    def run(*patches):
        for number, text in enumerate(patches):
            (tmp_path / f"{number}.patch").write_text(text)
        with pytest.raises(KpatchError) as e:
            custom_build.check(custom.customized(UP, "acme", tmp_path, ""))
        return e.value.observed

    return run


def test_a_conflict_shows_the_hunk_and_names_the_patches_that_changed_its_lines(rejected):
    new = edited(edited(OFFICIAL, "line 10\n", "fits\n"), "line 21\n", "theirs\n")
    observed = rejected(patch(OFFICIAL, new))
    assert "    -line 21\n    +theirs\n" in observed and "fits" not in observed
    assert observed.endswith("Rackspan changes these lines in hook.patch, gone.patch")


def test_rackspan_is_not_blamed_for_lines_that_it_has_not_changed(rejected):
    newer = edited(OFFICIAL, "line 32\n", "newer\n")
    observed = rejected(patch(newer, edited(newer, "line 33\n", "theirs\n")))
    assert "Rackspan" not in observed and "made against other sources" in observed


def test_a_conflict_within_the_folder(rejected):
    assert "An earlier change" in rejected(*(patch(OFFICIAL, edited(OFFICIAL, "line 33\n", f"{x}\n")) for x in "ab"))


def test_a_change_that_rackspan_already_has(rejected):
    observed = rejected(patch(OFFICIAL, edited(OFFICIAL, "line 20\n", "ours\n"), 1))
    assert observed.endswith("The file already has this change, from Rackspan's hook.patch")


def test_the_files_are_those_of_the_patched_tree():
    blobs = {file.path: file.new_blob for own in series.parsed(paths.PATCHES) for file in own.files}
    found = origins.Origins(UP, blobs).files
    assert {p: hashlib.sha1(b"blob %d\0%s" % (len(data), data)).hexdigest() for p, data in found.items()} == blobs
    assert origins.Origins(replace(UP, build=0), blobs).files != found
