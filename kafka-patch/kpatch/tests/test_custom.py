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

MODULES = (
    Module("kafka-clients", 11, frozenset(), (), "clients"),
    Module("kafka_2.13", 17, frozenset(), ("-opt:local",), "core"),
)
A = "clients/src/main/java/p/A.java"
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
    def make(files, name="acme", inputs="sources", on="rackspan"):
        folder = tmp_path / "my patches"
        folder.mkdir(exist_ok=True)
        for file, text in files.items():
            (folder / file).write_bytes(text if isinstance(text, bytes) else text.encode())
        return custom.customized(UP, name, folder, inputs, on)

    return make


def test_the_name_and_a_digest_of_all_sources_identify_a_build(build):
    first = build({"a.patch": "x"})
    assert dist.name(first, "rackspan") == f"rackspan-kafka_2.13-1-7-acme-{first.custom.digest}"
    assert jars.build_named(b"commitId=abc\n", first.label) == f"commitId=abc-rackspan-{first.label}\n".encode()
    assert build({}).label == first.label
    assert len({first.label, build({}, inputs="newer").label, build({"a.patch": "y"}).label}) == 3


def test_a_build_on_stock_says_so_in_its_names(build):
    up = build({"a.patch": "x"}, "my-fix", on="stock")
    digest = up.custom.digest
    assert digest != build({}, "my-fix").custom.digest
    assert dist.name(up, up.kind) == f"stock-kafka_2.13-1-my-fix-{digest}"
    assert up.package_version == f"1-0+stock.my.fix.{digest}"


def test_libraries_alone_make_a_build_and_count_in_its_digest(build):
    text = '[[library]]\ncoordinates = "g:n:1"\nsha256 = "{}"\n'
    assert len({build({"libraries.toml": text.format(digit * 64)}).label for digit in "01"}) == 2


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
    assert said == ["a.patch: 2 file(s) changed", "note: a.patch: test files are not part of the archive: BTest.scala"]


def test_files_that_the_archive_does_not_use_are_named(build, tree):
    unused = ["docs/ops.html", "checkstyle/suppressions.xml", "core/src/main/scala/p/package.html"]
    said: list[str] = []
    up = build({"a.patch": change(A) + "".join(map(change, unused)), "b.txt": ""})
    custom.apply(tree, up, said.append)
    assert said[1].endswith(", ".join(unused)) and compiler.touched(tree) == {"kafka-clients/p/A.java"}
    assert custom.unused_files(up.custom.patches[0].parent, up) == ["b.txt"]


def test_a_change_of_kafkas_gradle_build_needs_a_list_of_libraries(build, tree):
    with pytest.raises(KpatchError, match=r"may change the libraries.*libraries\.toml"):
        custom.apply(tree, build({"a.patch": change(A) + change("build.gradle")}), print)
    custom.apply(tree, build({"libraries.toml": ""}), print)
    assert compiler.touched(tree) == {"kafka-clients/p/A.java"}


MAIL = "From 1 Mon Sep 17 00:00:00 2001\nSubject: x\n\n--- a note\n---\n A.java | 2 +-\n\n{}-- \n2.39.5\n\n"
HUNK = change(A).partition("@@")[2]


@pytest.mark.parametrize(
    "text",
    [
        change(A).replace("\n", "\r\n"),
        change(A).encode("utf-16"),
        change(A).removesuffix("\n"),
        change(A) + "\\ No newline at end of file\n",
        change(A).replace(" a/", " ").replace(" b/", " "),
        MAIL.format(change(A, new="half")) + MAIL.format(change(A, old="half")),
        f"diff -ru old/{A} new/{A}\n--- old/{A}\t2027-01-01 10:00:00\n+++ new/{A}\t2027-01-01 10:00:01\n@@{HUNK}",
        f"--- {A}.orig\n+++ {A}\n@@{HUNK}",
        f"diff --git a/old/{A} b/newer/{A}\n--- a/old/{A}\n+++ b/newer/{A}\n@@{HUNK}",
    ],
    ids=["crlf", "utf-16", "cut", "no newline", "no prefix", "mailbox", "two folders", "orig", "no index"],
)
def test_the_usual_forms_of_a_patch_apply(build, tree, text):
    custom.apply(tree, build({"a.patch": text}), print)
    assert (tree / "kafka-clients/p/A.java").read_bytes() == b"{\ntwo\n}\n"


def test_git_can_rename_delete_and_add_files(build, tree):
    resource = tree / "kafka-clients/META-INF/ä b.bin"
    resource.parent.mkdir()
    resource.write_bytes(bytes(range(256)))
    git(tree, "rm", "kafka_2.13/p/B.scala")
    (tree / "kafka_2.13/p").mkdir(parents=True)
    git(tree, "mv", "kafka-clients/p/A.java", "kafka_2.13/p/A.java")
    (tree / "kafka_2.13/p/A.java").write_text("{\none\n}\n;\n")
    git(tree, "add", "-A")
    wanted, text = git(tree, "write-tree"), git(tree, "diff", "--cached", "--binary", "-M")
    assert "rename from" in text
    git(tree, "reset", "--hard")
    custom.apply(tree, build({"a.patch": text}), print)
    git(tree, "add", "-A")
    assert git(tree, "write-tree") == wanted


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("<html>404</html>", "it is not a patch"),
        (change(A) + "+lost\n", "more lines than its header"),
        (change(A).removesuffix(" }\n"), "shorter than expected"),
        (change(A) + "@@ -9 +9 @\n-a\n+b\n", "a part of it cannot be applied"),
        (change(A) + f"diff --git a/{A} b/{A}\nindex 1234567..89abcde 100644\n", "has no hunk"),
        (change(A) + "Binary files old/x.bin and new/x.bin differ\n", "a part of it cannot be applied"),
        ("Content-Transfer-Encoding: quoted-printable\n\n" + change(A, new="a =3D 1"), "quoted-printable"),
        (change(A) + "Only in new/clients: New.java\n", "Only in new/clients"),
        (change(A.replace("A.java", "Gone.java")), "Gone.java does not exist"),
        (addition(A), "A.java already exists"),
    ],
)
def test_no_part_of_a_patch_is_lost_silently(build, tree, text, error):
    with pytest.raises(KpatchError, match=rf"a\.patch does not apply.*{error}"):
        custom.apply(tree, build({"a.patch": text}), print)


@pytest.mark.parametrize(
    "path",
    [
        "generator/src/main/java/p/New.java",
        "bin/kafka-new.sh",
        "clients/src/main/java/../../../../../New.java",
        "kafka-clients/p/New.scala",
        "docs/only.html",
    ],
)
def test_a_change_that_would_not_reach_the_jars_is_rejected(build, tree, path):
    with pytest.raises(KpatchError, match="cannot be built into a broker"):
        custom.apply(tree, build({"a.patch": addition(path)}), print)
    assert compiler.touched(tree) == set()


FOLDERS = {
    "kafka_2.13": "core",
    "kafka-storage-api": "storage/api",
    "kafka-tools-api": "tools/tools-api",
    "kafka-group-coordinator-api": "group-coordinator/group-coordinator-api",
    "kafka-streams-examples": "streams/examples",
    "kafka-streams-test-utils": "streams/test-utils",
    "kafka-streams-scala_2.13": "streams/streams-scala",
}


@pytest.mark.parametrize("module", [module.artifact for module in upstream.load().modules])
def test_every_listed_module_is_found_by_its_folder_in_the_repository(build, tree, module):
    folder = FOLDERS.get(module, module.removeprefix("kafka-").replace("connect-", "connect/"))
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


@pytest.mark.parametrize("header", ["", "diff --git a/{0} b/{0}\nnew file mode 100644\n"])
@pytest.mark.parametrize("remark", ["\t(date 1700000000000)", "\t2027-01-01 10:00:00.000000000 +0100"])
def test_text_may_follow_the_name_of_no_file(build, tree, header, remark):
    path = A.replace("A.java", "New.java")
    text = f"{header.format(path)}--- /dev/null{remark}\n+++ b/{path}{remark}\n@@ -0,0 +1 @@\n+new\n"
    custom.apply(tree, build({"a.patch": text}), print)
    assert (tree / "kafka-clients/p/New.java").read_text() == "new\n"


def test_the_interdiff_of_a_cover_letter_is_not_applied(build, tree):
    git(tree, "tag", "v1")
    (tree / "kafka-clients/p/A.java").write_text("{\ntwo\n}\n")
    git(tree, "commit", "-am", "Change")
    options = ["format-patch", "-1", "--cover-letter", "--interdiff=v1"]
    letter, own = git(tree, *options, "--stdout").split("\nFrom ")
    git(tree, "reset", "--hard", "v1")
    with pytest.raises(KpatchError, match="interdiff"):
        custom.apply(tree, build({"1.patch": f"{letter}\nFrom {own}"}), print)
    assert len(custom.apply(tree, build({"0.patch": letter, "1.patch": f"From {own}"}), print)) == 1


def test_a_symbolic_link_is_not_taken_for_its_text(build, tree):
    with pytest.raises(KpatchError, match="symbolic link"):
        custom.apply(tree, build({"a.patch": addition(A.replace("A.", "L.")).replace("100644", "120000")}), print)


@pytest.mark.parametrize(
    ("name", "text", "limit"),
    [
        ("a.patch", "x" * (16 << 20) + "\n", "16 MiB"),
        ("a.patch", "+\n" * 500_001, "500,000 lines"),
        ("series", "#" * (1 << 20) + "\n", "1 MiB"),
        ("libraries.toml", "#\n" * 40_000, "64 KiB"),
        ("libraries.toml", "a." * 20_000 + "a = 1", "100 dots or brackets"),
        ("libraries.toml", "x = " + "[\n" * 2000, "100 dots or brackets"),
    ],
    ids=["size", "lines", "series", "libraries", "dotted key", "nesting"],
)
def test_oversized_input_is_refused_with_its_limit(build, name, text, limit):
    with pytest.raises(KpatchError, match=f"{name}.*the limit is {limit}"):
        build({name: text})


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_every_file_of_the_folder_may_have_a_byte_order_mark(build, encoding):
    library = f'[[library]]\r\ncoordinates = "g:n:1"\r\nsha256 = "{"0" * 64}"\r\n'
    texts = {"a#1.patch": change(A), "series": "a#1.patch # first\r\n", "libraries.toml": library}
    found = build({name: text.encode(encoding) for name, text in texts.items()}).custom
    assert (len(found.patches), len(found.libraries)) == (1, 1)
