"""Patch files: names, headers, what a parser must see."""

import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kpatch import paths, series
from kpatch.errors import KpatchError

PATCH = """From 0000000000000000000000000000000000000000 Mon Sep 17 00:00:00 2001
From: Rackspan <rackspan@localhost>
Subject: a subject

Because.

Proposal: min.insync.racks
Origin: Rackspan
Forwarded: no

diff --git a/m/A.java b/m/A.java
index 1111111111111111111111111111111111111111..2222222222222222222222222222222222222222 100644
--- a/m/A.java
+++ b/m/A.java
@@ -3 +3,2 @@ class A {
-    int x;
+    int y;
+    ++ not a header
"""


def test_parse_reads_header_and_counts() -> None:
    patch = series.parse("a-subject.patch", PATCH)
    assert patch.subject == "a subject"
    assert patch.trailers == {"Proposal": "min.insync.racks", "Origin": "Rackspan", "Forwarded": "no"}
    (file,) = patch.files
    assert (file.path, file.added, file.removed, file.context) == ("m/A.java", 2, 1, 0)
    assert file.old_blob == "1" * 40 and file.new_blob == "2" * 40


def test_context_lines_are_counted() -> None:
    text = PATCH.replace("@@ -3 +3,2 @@ class A {\n", "@@ -2,2 +2,3 @@\n class A {\n")
    assert series.parse("a-subject.patch", text).files[0].context == 1


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("nothing", "a.patch is not a patch: no line starts with 'diff --git'"),
        (PATCH.replace("From 0", "Fram 0", 1), "a.patch has no header: first line is 'Fram 0"),
        (PATCH.replace("Subject", "Sujet"), "a.patch has no header: there is no Subject line"),
        (PATCH.replace("1" * 40, "1111111"), "a.patch lacks full blob ids: at m/A.java"),
    ],
)
def test_what_is_not_a_patch_is_refused_by_name(text: str, says: str) -> None:
    with pytest.raises(KpatchError) as e:
        series.parse("a.patch", text)
    assert str(e.value).startswith(says)


@given(st.text(min_size=1, max_size=60))
def test_slug_is_a_plain_file_name(subject: str) -> None:
    name = series.slug(subject)
    assert name.endswith(".patch") and "/" not in name and name == name.lower() and " " not in name


def test_the_summary_in_a_subject_does_not_affect_the_file_name() -> None:
    assert series.slug("elr-index: Update the index: by broker") == series.slug("elr-index") == "elr-index.patch"


@pytest.mark.parametrize("name", series.read_series(paths.PATCHES))
def test_each_patch_has_a_summary_and_states_problem_cause_and_fix(name: str) -> None:
    patch = series.parse(name, (paths.PATCHES / name).read_text())
    assert patch.subject.startswith(name.removesuffix(".patch") + ": ")
    assert re.findall(r"^(Problem|Cause|Fix): ", patch.body, re.MULTILINE) == ["Problem", "Cause", "Fix"]


def test_series_names_exactly_the_files(tmp_path: Path) -> None:
    with pytest.raises(KpatchError, match="no patch series"):
        series.read_series(tmp_path)
    (tmp_path / "series").write_text("# order\none.patch\n")
    with pytest.raises(KpatchError, match=r"series names a missing patch: one\.patch"):
        series.read_series(tmp_path)
    (tmp_path / "one.patch").write_text(PATCH)
    assert series.read_series(tmp_path) == ["one.patch"]
    (tmp_path / "two.patch").write_text(PATCH)
    with pytest.raises(KpatchError, match=r"patch is not in series: two\.patch"):
        series.read_series(tmp_path)


def test_the_readme_lists_exactly_the_patches_of_the_series() -> None:
    folder = paths.PROJECT / "kafka-patch"
    section = (folder / "README.md").read_text(encoding="utf-8").partition("## The patches")[2].partition("\n## ")[0]
    listed = re.findall(r"`([\w-]+)`", section)
    assert sorted(f"{name}.patch" for name in listed) == sorted((folder / "patches" / "series").read_text().split())
