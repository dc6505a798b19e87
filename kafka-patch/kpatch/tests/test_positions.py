"""Another base stores only the positions of a patch that has the same lines as in the main base."""

import pytest

from kpatch import paths, positions, series
from kpatch.errors import KpatchError


def patch(line, blob, added="+hook();"):
    head = f"From 0\nSubject: one\n\ndiff --git a/A.java b/A.java\nindex {blob * 40}..{'f' * 40} 100644\n"
    return f"{head}--- a/A.java\n+++ b/A.java\n@@ -{line},0 +{line + 1} @@ class A \\1 {{\n{added}\n"


PORTED = {"moved.patch": patch(70, "b"), "changed.patch": patch(5, "b", "+other();"), "own.patch": patch(1, "b")}


@pytest.fixture
def main(tmp_path, monkeypatch):
    folder = tmp_path / "main"
    folder.mkdir()
    for name in ("moved.patch", "changed.patch"):
        (folder / name).write_text(patch(5, "a"))
    monkeypatch.setattr(paths, "MAIN_PATCHES", folder)
    return folder


@pytest.fixture
def base(tmp_path, main):
    for name, text in positions.condense(PORTED, main).items():
        (tmp_path / name).write_text(text)
    (tmp_path / "series").write_text("\n".join(PORTED))
    return tmp_path


def test_only_patches_that_really_differ_are_stored_and_all_are_read_back(base):
    assert {file.name for file in base.glob("*.patch")} == {"changed.patch", "own.patch"}
    assert "hook" not in (base / positions.FILE).read_text()
    assert list(series.read(base).items()) == list(PORTED.items())


def test_a_patch_may_move_in_the_main_base(base, main):
    (main / "moved.patch").write_text(patch(9, "c"))
    assert series.read(base) == PORTED


def test_a_patch_that_has_changed_or_gone_in_the_main_base_must_be_ported(base, main):
    (main / "moved.patch").write_text(patch(5, "a", "+hook(1);"))
    with pytest.raises(KpatchError, match=r"moved\.patch has not been ported"):
        series.read(base)
    (main / "moved.patch").unlink()
    with pytest.raises(KpatchError, match=r"moved\.patch has not been ported"):
        series.read(base)
