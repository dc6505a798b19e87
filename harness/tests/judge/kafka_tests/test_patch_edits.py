"""The test parts of a user's patches are applied to Kafka's published sources, and every file is accounted for."""

import contextlib
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness.common.progress import Progress
from harness.judge.kafka_tests.changed_methods import changed_methods
from harness.judge.kafka_tests.choice import related_tests
from harness.judge.kafka_tests.edits import Edits, apply_edits
from harness.judge.kafka_tests.patch_tests import run_patch_tests
from harness.judge.kafka_tests.published import PublishedTests, Source
from harness.tests.judge.kafka_tests.custom_builds import custom_build, diff, published_source

UUID = "clients/src/test/java/org/apache/kafka/common/UuidTest.java"


@pytest.fixture(scope="module")
def published(tmp_path_factory: pytest.TempPathFactory) -> Iterator[PublishedTests]:
    with contextlib.closing(PublishedTests(tmp_path_factory.mktemp("front"))) as tests:
        yield tests


def applied(published: PublishedTests, folder: Path, *patches: str | bytes) -> Edits:
    files = [folder / f"{number}.patch" for number in range(len(patches))]
    for file, patch in zip(files, patches, strict=True):
        file.write_bytes(patch if isinstance(patch, bytes) else patch.encode())
    return apply_edits(files, published, folder / "tree")


def test_a_series_edits_one_file_twice(published: PublishedTests, tmp_path: Path) -> None:
    old = published_source("kafka-clients", UUID)
    first, second = old.replace("testHashCode", "testHash"), old.replace("testHashCode", "testDigest")

    (edit,) = applied(published, tmp_path, diff(UUID, old, first), diff(UUID, first, second)).files

    assert (edit.source.module, edit.old, edit.new) == ("kafka-clients", old.encode(), second.encode())


@pytest.mark.parametrize(
    "written",
    [
        lambda patch: patch.replace("\n", "\r\n").encode("utf-16"),
        lambda patch: patch.replace("--- a/", "--- ").replace("+++ b/", "+++ "),
        lambda patch: patch.replace("--- a/", "--- a/copy/").replace("+++ b/", "+++ b/copy/"),
        lambda patch: patch.replace("\n \n", "\n\n").removesuffix("\n"),
    ],
    ids=["PowerShell", "no prefix", "two prefixes", "trimmed"],
)
def test_other_forms_of_a_patch(
    published: PublishedTests, tmp_path: Path, written: Callable[[str], str | bytes]
) -> None:
    old = published_source("kafka-clients", UUID)
    new = old.replace("testHashCode", "testHash")

    (edit,) = applied(published, tmp_path, written(diff(UUID, old, new))).files

    assert (edit.path, edit.new) == (UUID, new.encode())


@pytest.mark.parametrize(
    ("folder", "module", "path"),
    [
        ("core/src/test/scala", "kafka_2.13", "unit/kafka/cluster/PartitionTest.scala"),
        ("clients/src/testFixtures/java", "kafka-clients", "org/apache/kafka/test/TestUtils.java"),
        ("connect/mirror/src/test/resources", "connect-mirror", "log4j2.yaml"),
        ("streams/integration-tests/src/test/resources", "kafka-streams-integration-tests", "log4j2.yaml"),
        (
            "test-common/test-common-runtime/src/main/java",
            "kafka-test-common-runtime",
            "org/apache/kafka/common/test/ClusterInstance.java",
        ),
    ],
)
def test_folders_of_the_repository(
    published: PublishedTests, tmp_path: Path, folder: str, module: str, path: str
) -> None:
    old = (published.text(Source(module, path)) or b"").decode()

    (edit,) = applied(published, tmp_path, diff(f"{folder}/{path}", old, f"\n{old}")).files

    assert (edit.source, edit.is_code, edit.old) == (Source(module, path), "resources" not in folder, old.encode())


def test_a_patch_of_git_without_context(published: PublishedTests, tmp_path: Path) -> None:
    old = published_source("kafka-clients", UUID)
    new = old.replace("public class UuidTest {\n", "public class UuidTest {\n    int added;\n")
    for side, text in {"a": old, "b": new}.items():
        (tmp_path / side / UUID).parent.mkdir(parents=True)
        (tmp_path / side / UUID).write_text(text)
    command = ["git", "diff", "--no-index", "--no-prefix", "--no-color", "--no-ext-diff", "-U0", "a", "b"]

    (edit,) = applied(published, tmp_path, subprocess.run(command, cwd=tmp_path, capture_output=True).stdout).files

    assert edit.new == new.encode()


def test_a_moved_file_is_deleted_and_added(published: PublishedTests, tmp_path: Path) -> None:
    moved = UUID.replace("clients/", "server/")
    patch = f"diff --git a/{UUID} b/{moved}\nsimilarity index 100%\nrename from {UUID}\nrename to {moved}\n"

    old, new = applied(published, tmp_path, patch).files

    assert (old.path, old.new, new.path, new.new) == (UUID, None, moved, old.old)


def test_each_file_that_cannot_be_used_is_named(tmp_path: Path) -> None:
    generator, script = "generator/src/test/java/MessageGeneratorTest.java", "tests/kafkatest/tests/core/new_test.py"
    missing, outside = UUID.replace("Uuid", "Missing"), "clients/src/test/java/../../../../../EscapeTest.java"
    deleted = UUID.replace("Uuid", "Cluster")
    parts = [diff(path, "a\nb\n", "a\nc\n") for path in (UUID, generator, script, missing, outside)]
    parts.append(diff(deleted, published_source("kafka-clients", deleted), None))
    damaged = diff(UUID, "a\nb\n", "a\nc\n").replace("+1,2", "+1,9")

    result = run_patch_tests(custom_build(tmp_path, ["".join(parts), damaged]), tmp_path, Progress())

    assert result is not None and not result.ok and result.passed == 0
    assert result.errors.keys() == {UUID, missing, outside, "2.patch"}
    assert result.errors[UUID] == "1.patch does not apply: the published file differs from the hunk at line 1"
    assert "    -b\n    +c" in result.log.read_text()
    assert result.left_out.keys() == {generator, script, deleted}
    assert all(line in result.log.read_text() for line in result.lines())


def test_an_unpacked_archive_does_not_pass_for_a_build_without_tests(tmp_path: Path) -> None:
    custom = custom_build(tmp_path, [diff(UUID, "a\n", "b\n")])
    shutil.rmtree(tmp_path / "acme.patches")

    result = run_patch_tests(custom, tmp_path, Progress())

    assert result is not None and result.lines() == [
        f"left out: the tests in the patches: the folder {tmp_path}/acme.patches is missing"
    ]


def test_patches_without_tests_have_no_result(tmp_path: Path) -> None:
    patch = "The message names src/test/java.\n" + diff("core/src/main/scala/copy/Kafka.scala", "a\n", "b\n")

    assert run_patch_tests(custom_build(tmp_path, [patch]), tmp_path / "results", Progress()) is None
    assert not (tmp_path / "results").exists()


@pytest.mark.variant
def test_the_tests_of_a_class(published: PublishedTests) -> None:
    partition, server, new = "kafka/cluster/Partition", "kafka/server/BrokerServer", "com/acme/Audit"

    found = related_tests([partition, server, new], published)

    assert (
        found[partition][0] == "kafka/cluster/PartitionTest" and "kafka/cluster/PartitionLockTest" in found[partition]
    )
    assert "org/apache/kafka/controller/PartitionChangeBuilderTest" not in found[partition]
    assert len(found[server]) == 1 and found[new] == []


JAVA = """package a;

import b.C;

public class ATest {
    private final int size = 1;

    @BeforeEach
    public void setUp() {
        start(1);
    }

    private void start(int brokers) {
        run(brokers);
    }

    @ClusterTest(
        brokers = 2
    )
    public void testOne(ClusterInstance cluster) {
        check("one");
    }

    @ClusterTest
    public void testTwo() {
        send("two");
    }

    private static <T> void check(T value) {
        verify(value);
    }
}
"""


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ('"two"', '"2"', {"testTwo"}),
        ("brokers = 2", "brokers = 3", {"testOne"}),
        ("verify(value)", "verify(value, 1)", {"check", "testOne"}),
        (
            "    private static",
            "    // New.\n    @Test\n    void testNew() {\n    }\n\n    private static",
            {"testNew"},
        ),
        ("run(brokers)", "run(0)", None),
        ('    @ClusterTest\n    public void testTwo() {\n        send("two");\n    }\n', "", set()),
        ("size = 1", "size = 2", None),
        ("public class", "@Timeout(9)\npublic class", None),
    ],
)
def test_changed_methods_in_java(old: str, new: str, expected: set[str] | None) -> None:
    assert changed_methods(JAVA, JAVA.replace(old, new), ".java") == expected


def test_changed_methods_in_scala() -> None:
    old = published_source(
        "kafka_2.13", "core/src/test/scala/integration/kafka/api/PlaintextAdminIntegrationTest.scala"
    )
    start = "  def testClose(): Unit = {\n"

    assert changed_methods(old, old.replace(start, f"{start}    println(1)\n"), ".scala") == {"testClose"}
