"""Custom builds: their names and digests, and how a user's patches are ordered, applied and rejected."""

# mypy: allow-untyped-defs, allow-untyped-calls

import zipfile
from dataclasses import replace

import pytest

from kpatch import compile as compiler
from kpatch import custom, dist, jars, upstream, worktree
from kpatch.errors import KpatchError
from kpatch.git import git
from kpatch.upstream import Module, Upstream

MODULES = (Module("kafka-clients", 11, frozenset(), ()), Module("kafka_2.13", 17, frozenset(), ("-opt:local",)))
UP = Upstream("Base", "1", "2", 7, MODULES)


def change(path, old="one", new="two"):
    return f"diff --git a/{path} b/{path}\n--- a/{path}\n+++ b/{path}\n@@ -1,3 +1,3 @@\n {{\n-{old}\n+{new}\n }}\n"


def addition(path):
    return f"diff --git a/{path} b/{path}\nnew file mode 100644\n--- /dev/null\n+++ b/{path}\n@@ -0,0 +1 @@\n+new\n"


@pytest.fixture
def tree(tmp_path):
    sources = {}
    for artifact, name in (("kafka-clients", "p/A.java"), ("kafka_2.13", "p/B.scala")):
        sources[artifact] = tmp_path / f"{artifact}.jar"
        with zipfile.ZipFile(sources[artifact], "w") as jar:
            jar.writestr(name, "{\none\n}\n")
    worktree.import_base(tmp_path / "tree", UP, sources)
    return tmp_path / "tree"


@pytest.fixture
def build(tmp_path):
    def make(files, name="acme", inputs="sources"):
        folder = tmp_path / "my patches"
        folder.mkdir(exist_ok=True)
        for file, text in files.items():
            (folder / file).write_text(text)
        return custom.customized(UP, name, folder, inputs)

    return make


def test_the_name_and_a_digest_of_all_sources_identify_a_build(build):
    first = build({"a.patch": "x"})
    assert dist.name(first, "rackspan") == f"rackspan-kafka_2.13-1-7-acme-{first.custom.digest}"
    assert jars.build_named(b"commitId=abc\n", first.label) == f"commitId=abc-rackspan-{first.label}\n".encode()
    assert build({}).label == first.label
    assert len({first.label, build({}, inputs="newer").label, build({"a.patch": "y"}).label}) == 3


@pytest.mark.parametrize("name", ["", "Acme", "../x", "a b", "stock", "rackspan", "a" * 33])
def test_an_unusable_name_is_rejected(build, name):
    with pytest.raises(KpatchError, match="cannot name a build"):
        build({"a.patch": "x"}, name)


def test_patches_apply_by_name_unless_a_series_orders_them(build, tree):
    path = "kafka-clients/p/A.java"
    files = {"a.patch": change(path, "two", "three"), "b.diff": change(path)}
    with pytest.raises(KpatchError, match=r"a\.patch does not apply"):
        custom.apply(tree, build(files), print)
    custom.apply(tree, build({"series": "# order\r\nb.diff\r\na.patch\r\n"}), print)
    assert (tree / path).read_text() == "{\nthree\n}\n"


@pytest.mark.parametrize(
    ("files", "error"),
    [
        ({"notes.txt": ""}, "no patches in"),
        ({"a.patch": "", "b.patch": "", "series": "a.patch\n"}, "does not match the folder"),
        ({"a.patch": "", "series": "a.patch\ngone.patch\n"}, "does not match the folder"),
    ],
)
def test_no_patch_is_left_out_silently(build, files, error):
    with pytest.raises(KpatchError, match=error):
        build(files)


def test_a_patch_for_the_repository_of_apache_kafka_applies(build, tree):
    text = change("core/src/main/scala/p/B.scala") + addition("clients/src/main/java/p/New.java")
    said: list[str] = []
    custom.apply(tree, build({"a.patch": text + change("core/src/test/scala/p/BTest.scala")}), said.append)
    assert compiler.touched(tree) == {"kafka_2.13/p/B.scala", "kafka-clients/p/New.java"}
    assert said == ["a.patch: 2 source file(s) changed; its tests are not built"]


@pytest.mark.parametrize(
    "path",
    [
        "streams/src/main/java/p/New.java",
        "clients/src/main/resources/common/message/New.json",
        "kafka-clients/p/New.scala",
        "core/src/test/scala/p/NewTest.scala",
    ],
)
def test_a_change_that_would_not_reach_the_jars_is_rejected(build, tree, path):
    with pytest.raises(KpatchError, match="cannot be built into a broker"):
        custom.apply(tree, build({"a.patch": addition(path)}), print)
    assert compiler.touched(tree) == set()


@pytest.mark.parametrize("module", [module.artifact for module in upstream.load().modules])
def test_every_listed_module_is_found_by_its_folder_in_the_repository(build, tree, module):
    folder = {"kafka_2.13": "core", "connect-mirror": "connect/mirror"}.get(module, module.removeprefix("kafka-"))
    up = build({"a.patch": addition(f"{folder}/src/main/java/p/New.java")})
    custom.apply(tree, replace(up, modules=upstream.load().modules), print)
    assert compiler.touched(tree) == {f"{module}/p/New.java"}


@pytest.mark.parametrize(("context", "error"), [(0, "no context"), (1, "several places"), (2, None)])
@pytest.mark.parametrize("shift", ["", "// moved\n" * 3])
def test_a_hunk_lands_in_its_method_or_is_rejected(build, tree, context, error, shift):
    file, before = tree / "kafka-clients/p/A.java", "first()\n{\n}\nsecond()\n{\n}\nend\n"
    after = before.replace("second()\n{\n", "second()\n{\naudit\n")
    for text in (before, after, shift + before):
        file.write_text(text)
        git(tree, "commit", "-am", "Change")
    up = build({"a.patch": git(tree, "format-patch", "-1", "--stdout", f"-U{context}", "HEAD~")})
    if shift and error:
        with pytest.raises(KpatchError, match=error):
            custom.apply(tree, up, print)
    else:
        custom.apply(tree, up, print)
        assert file.read_text() == shift + after
