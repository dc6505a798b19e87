"""The tests of a user's patches, and Kafka's tests of the changed classes, with real compilers and JVMs."""

import json
from pathlib import Path

import pytest

from harness.common.errors import Exit
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.distribution.locate import Distribution
from harness.judge.kafka_tests.patch_tests import run_patch_tests
from harness.judge.kafka_tests.published import PublishedTests
from harness.judge.kafka_tests.related_tests import run_related_tests
from harness.tests.judge.kafka_tests.custom_builds import custom_build, diff, published_source
from harness.tests.support.commands import rackspan

pytestmark = [pytest.mark.variant, pytest.mark.timeout(1800), pytest.mark.usefixtures("brief_jvms")]
COMMON = "org.apache.kafka.common"
MAIN, TESTS = (f"clients/src/{kind}/java/org/apache/kafka/common" for kind in ("main", "test"))
BROKEN_HASH = ("return (int) (xor >> 32) ^ (int) xor;", "return Long.hashCode(xor) + 1;")


def edited(artifact: str, path: str, old: str, new: str) -> str:
    text = published_source(artifact, path)
    return diff(path, text, text.replace(old, new))


def with_change(folder: Path, file: str, old: str, new: str, tests: str = "", kind: str = "rackspan") -> Distribution:
    """A build with one change to a class of the client."""
    source = published_source("kafka-clients", f"{MAIN}/{file}").replace(old, new)
    patch = edited("kafka-clients", f"{MAIN}/{file}", old, new) + tests
    return custom_build(folder, [patch], {f"kafka-clients/org/apache/kafka/common/{file}": source}, kind)


NEW_JAVA = """package acme;
import static org.junit.jupiter.api.Assertions.assertEquals;
import org.junit.jupiter.api.*;
public class AuditTest {
    @Test void readsResource() throws Exception {
        assertEquals("on\\n", new String(getClass().getResourceAsStream("/audit.txt").readAllBytes()));
    }
    @Test void mocks() {
        assertEquals(0, org.mockito.Mockito.mock(org.apache.kafka.common.Node.class).id());
    }
    @org.junit.jupiter.params.ParameterizedTest
    @org.junit.jupiter.params.provider.ValueSource(ints = {2, 8})
    void seesTheBuild(int hash) {
        assertEquals(hash, org.apache.kafka.common.Uuid.ONE_UUID.hashCode());
    }
    @Disabled @Test void later() { }
    @net.jqwik.api.Property(tries = 3) void holds(@net.jqwik.api.ForAll int any) { }
}
"""


def test_new_java_tests_run_on_the_build_and_bad_files_are_named(tmp_path: Path) -> None:
    empty, wrong = f"{TESTS}/EmptyTest.java", f"{TESTS}/WrongTest.java"
    docker = f"{TESTS}/security/oauthbearer/ClientAssertionKeycloakIntegrationTest.java"
    new_docker = f"{TESTS}/BoxTest.java"
    tests = diff("clients/src/test/java/acme/AuditTest.java", None, NEW_JAVA)
    tests += diff("clients/src/test/resources/audit.txt", None, "on\n")
    tests += diff(empty, None, f"package {COMMON};\nclass EmptyTest {{ void forgotten() {{ }} }}\n")
    tests += diff(wrong, None, f"package {COMMON};\nclass WrongTest {{ Missing field; }}\n")
    tests += edited("kafka-clients", docker, "public class", "class")
    tests += diff(
        new_docker, None, f"package {COMMON};\nimport org.testcontainers.Testcontainers;\nclass BoxTest {{ }}\n"
    )

    result = run_patch_tests(with_change(tmp_path, "Uuid.java", *BROKEN_HASH, tests), tmp_path, Progress())

    assert result is not None and (result.passed, result.skipped) == (4, 1)
    assert result.failed == {"acme.AuditTest.seesTheBuild(int)[2]": "expected: <8> but was: <2>"}
    assert result.errors == {wrong: "does not compile: WrongTest.java:2: cannot find symbol class Missing"}
    assert result.left_out.keys() == {empty, docker, new_docker}
    assert "without the patches either" in result.left_out[docker] and "testcontainers" in result.left_out[new_docker]


def new_test(folder: str, name: str, body: str) -> str:
    package = folder.partition("/java/")[2].replace("/", ".")
    method = f"@org.junit.jupiter.api.Test void runs() throws Exception {{ {body} }}"
    return diff(f"{folder}/{name}.java", None, f"package {package};\nclass {name} {{ {method} }}\n")


CONNECT = "connect/runtime/src/test/java/org/apache/kafka/connect/runtime/isolation"


def test_the_tests_of_each_module_get_what_they_need(tmp_path: Path) -> None:
    plugins = "TestPlugins.pluginPath(); org.apache.http.impl.client.HttpClients.createMinimal().close();"
    patch = new_test(CONNECT, "PluginsOnDiskTest", plugins)
    patch += new_test(TESTS, "SettingsTest", 'new java.io.FileReader("../config/producer.properties").close();')
    patch += new_test(TESTS, "ThreadTest", 'assert Thread.currentThread().getName().equals("Test worker");')
    patch += edited("kafka-clients", f"{TESTS}/requests/PushTelemetryRequestTest.java", "public class", "class")

    result = run_patch_tests(custom_build(tmp_path, [patch]), tmp_path, Progress())

    assert result is not None and result.passed > 3 and result.lines() == []


def test_a_new_test_is_not_blamed_for_a_helper_that_fails_on_the_base(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(PublishedTests, "resources", lambda _: {})
    patch = new_test(CONNECT, "PluginsOnDiskTest", "TestPlugins.pluginPath();")
    patch += new_test(TESTS, "WrongTest", 'org.apache.kafka.test.TestUtils.waitForCondition(() -> false, 1, "never");')

    result = run_patch_tests(custom_build(tmp_path, [patch]), tmp_path, Progress())

    assert result is not None and list(result.failed) == [f"{COMMON}.WrongTest.runs()"]
    assert ["fails in the same way without the patches" in why for why in result.excused.values()] == [True]


def test_new_failures_in_a_class_with_a_known_difference(tmp_path: Path) -> None:
    name, path = "org.apache.kafka.server.BrokerFeaturesTest", "server/src/test/java/org/apache/kafka/server"
    start = "public class BrokerFeaturesTest {\n"
    added = '    @Test void testAdded() { throw new Error("new"); }\n'
    patch = edited("kafka-server", f"{path}/BrokerFeaturesTest.java", start, start + added)

    result = run_patch_tests(custom_build(tmp_path, [patch]), tmp_path, Progress())

    assert result is not None and result.passed and result.failed == {f"{name}.testAdded()": "new"}
    assert list(result.excused) == [f"{name}.testDefaultFinalizedFeatures()"]


def test_a_scala_helper_gets_a_default_argument(tmp_path: Path) -> None:
    """The published test that calls the helper was compiled for the old signature."""
    helper = "core/src/test/scala/unit/kafka/utils/TestUtils.scala"
    patch = edited("kafka_2.13", helper, "def createDummyBrokerConfig()", "def createDummyBrokerConfig(id: Int = 0)")
    new = "package kafka\nclass NewTest extends kafka.server.ControllerConfigurationValidatorTest\n"
    patch += diff("core/src/test/scala/unit/kafka/NewTest.scala", None, new)

    result = run_patch_tests(custom_build(tmp_path, [patch]), tmp_path, Progress())

    assert result is not None and result.passed > 10 and result.lines() == []


def test_only_the_changed_test_of_a_cluster_class_runs(tmp_path: Path) -> None:
    path = "tools/src/test/java/org/apache/kafka/tools/TopicCommandTest.java"
    old = published_source("kafka-tools", path)
    test = "    @ClusterTest(types = org.apache.kafka.common.test.api.Type.CO_KRAFT)\n"
    test += "    public void testOneBroker(ClusterInstance cluster) {\n"
    test += "        assertEquals(1, cluster.brokerIds().size());\n    }\n}\n"
    patch = diff(path, old, old.rstrip().removesuffix("}") + test)

    result = run_patch_tests(custom_build(tmp_path, [patch]), tmp_path, Progress())

    assert result is not None and result.ok and result.passed == 1
    assert list(result.left_out) == ["the unchanged tests of org.apache.kafka.tools.TopicCommandTest"]


def test_a_test_of_rackspan_itself(tmp_path: Path) -> None:
    file = min((project_root() / "kafka-patch/src/test").rglob("*Test.java"), key=lambda f: f.stat().st_size)
    old = file.read_text()
    new = old.rstrip().removesuffix("}") + '@org.junit.jupiter.api.Test void added() { throw new Error("ran"); } }\n'
    patch = diff(str(file.relative_to(project_root())), old, new)

    result = run_patch_tests(custom_build(tmp_path, [patch]), tmp_path, Progress())

    assert result is not None and result.passed and list(result.failed.values()) == ["ran"]


def test_kafkas_test_catches_a_broken_class(home: Path, tmp_path: Path) -> None:
    custom = with_change(tmp_path, "Uuid.java", *BROKEN_HASH, kind="stock")

    result = run_related_tests(custom, tmp_path, Progress(), 1500)
    ran = rackspan("verify-stock", "--distribution", str(custom.home), "--store", str(tmp_path), home=home, seconds=900)

    assert result.passed and f"{COMMON}.UuidTest.testHashCode()" in result.failed
    assert ran.returncode == Exit.FAILED and "UuidTest.testHashCode(): passes on stock, fails on" in ran.stderr


def test_a_test_that_has_the_old_value_of_a_constant_is_compiled_again(tmp_path: Path) -> None:
    file = "requests/OffsetsForLeaderEpochRequest.java"
    custom = with_change(tmp_path, file, "CONSUMER_REPLICA_ID = -1", "CONSUMER_REPLICA_ID = -7", kind="stock")

    result = run_related_tests(custom, tmp_path, Progress(), 1500)

    assert result.ok and result.passed and not result.excused


def test_the_version_of_the_patch_replaces_the_published_test(home: Path, tmp_path: Path) -> None:
    tests = edited(
        "kafka-clients", f"{TESTS}/UuidTest.java", "    @Test\n    public void testHashCode", "    void hash"
    )
    custom = with_change(tmp_path, "Uuid.java", *BROKEN_HASH, tests)
    verify = ("verify-stock", "--distribution", str(custom.home), "--store", str(tmp_path), "-o", "json")

    result = run_related_tests(custom, tmp_path, Progress(), 1500)
    ran = rackspan(*verify, home=home, seconds=900)
    listed = rackspan(*verify, "BrokerFeaturesTest", home=home, seconds=900)

    assert result.ok and result.left_out[f"{COMMON}.UuidTest"] == "the patches have their own version of it"
    assert ran.returncode == 0, ran.stderr
    row = next(row for row in json.loads(ran.stdout)["classes"] if row["class"] == f"{COMMON}.UuidTest")
    assert row["patched"]["passed"] == row["stock"]["passed"] - 1
    assert listed.returncode == 0 and json.loads(listed.stdout)["classes"][0]["both"], listed.stderr


def test_assertions_and_nested_classes_run_as_in_kafkas_build(tmp_path):
    fails = "@Test void fails() { Assertions.fail(); }"
    bodies = {
        "AssertTest": "@Test void fails() { assert false; }",
        "InnerTest": f"@Nested class In {{ {fails} }}",
        "StaticTest": f"@Test void passes() {{ }} static class In {{ {fails} }}",
        "Holder": f"static class In {{ static class Deep {{ {fails} }} }}",
    }
    head = f"package {COMMON};\nimport org.junit.jupiter.api.*;\n"
    patch = "".join(
        diff(f"{TESTS}/{name}.java", None, f"{head}class {name} {{ {body} }}\n") for name, body in bodies.items()
    )

    result = run_patch_tests(custom_build(tmp_path, [patch]), tmp_path, Progress())

    names = ("AssertTest", "InnerTest.In", "StaticTest.In", "Holder.In$Deep")
    assert result is not None
    assert result.failed.keys() == {f"{COMMON}.{name}.fails()" for name in names}
    assert (result.passed, result.left_out) == (1, {})
