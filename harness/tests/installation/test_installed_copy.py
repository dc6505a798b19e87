"""A user who has only the wheel runs the main job, a test of their own, a comparison and a custom broker."""

# mypy: allow-untyped-defs, allow-untyped-calls

import json
import os
import re
import shlex
import subprocess
import zipfile
from pathlib import Path

import pytest

from harness.common.paths import project_root
from harness.ducktape_support.session import CLUSTER
from harness.test_runner.stage_list import SHORT
from harness.tests.judge.kafka_tests.custom_builds import diff
from harness.tests.support import planted_patches
from harness.tests.support.installed_copy import InstalledCopy, build_wheel
from harness.tests.support.own_workload import BRIEF, write_documented_workload

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3600)]

# With the paths of Apache Kafka's repository. It changes what --version prints.
PATCH = """\
--- a/server-common/src/main/java/org/apache/kafka/server/util/CommandLineUtils.java
+++ b/server-common/src/main/java/org/apache/kafka/server/util/CommandLineUtils.java
@@ -173,2 +173,3 @@
     public static void printVersionAndExit() {
+        System.out.println("patched by its user");
         System.out.println(AppInfoParser.getVersion() + " (Commit:" + AppInfoParser.getCommitId() + ")");
"""
TEST_FILE = "server/src/test/java/org/apache/kafka/server/OwnTest.java"
TEST = """\
package org.apache.kafka.server;

public class OwnTest {
    @org.junit.jupiter.api.Test
    public void testSum() {
        org.junit.jupiter.api.Assertions.assertEquals(2, 1 + 1);
    }
}
"""


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    return build_wheel(tmp_path_factory.mktemp("wheel"))


@pytest.fixture(scope="module")
def installed(wheel, tmp_path_factory):
    copy = InstalledCopy(tmp_path_factory.mktemp("user"))
    copy.install(wheel)
    before = copy.installed_files()
    yield copy
    copy.run("rackspan", "down", "--all")
    assert copy.installed_files() == before


def succeed(installed, *arguments):
    done = installed.run("rackspan", *arguments)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def test_the_main_job_writes_into_the_current_folder(installed):
    page = Path(succeed(installed, "run", *SHORT).splitlines()[-1])
    assert page == installed.work / "build" / "report" / "report.html" and "<svg" in page.read_text()
    assert {path.name for path in installed.work.iterdir()} == {"build", "results", "runs"}


def write_documented_test(folder):
    page = (project_root() / "docs" / "own-work.md").read_text()
    (folder / "own_test.py").write_text(page.split("```python")[1].split("```")[0])


def test_a_test_of_the_user_runs_on_real_brokers(installed):
    write_documented_test(installed.work)
    assert succeed(installed, "test", "own_test.py").startswith("1 passed, 0 failed")
    done = installed.run("ducktape", "--cluster", CLUSTER, "--results-root", "plain", "own_test.py")
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads((installed.work / "plain" / "latest" / "report.json").read_text())["num_passed"] == 1


def test_two_producer_settings_are_compared_on_a_cluster_of_the_user(installed):
    write_documented_workload(installed.work)
    address = succeed(
        installed, "up", "--name", "own", "--racks", "a:1", "--controllers", "1", "--distribution", "stock"
    )
    try:
        page = Path(succeed(installed, "bench", "linger.yaml", "--bootstrap-server", address, *BRIEF))
    finally:
        succeed(installed, "down", "own")
    assert page == installed.work / "build" / "bench" / "linger" / "report.html" and "linger.ms=20" in page.read_text()


def documented_commands(section):
    page = (project_root() / "docs" / "own-work.md").read_text()
    text = page.split(f"## {section}\n")[1].split("\n#")[0]
    return [
        shlex.split(line)[1:] for block in re.findall(r"```sh\n(.*?)```", text, re.S) for line in block.splitlines()
    ]


def reported(page):
    return json.loads(Path(page).with_name("report.json").read_text())


def test_the_manual_leads_from_a_harmless_patch_to_its_verdict_and_its_package(installed):
    folder = planted_patches.LOGS_AT_START.write(installed.work / "my-patches")
    (folder / "version.patch").write_text(PATCH)
    (folder / "test.patch").write_text(diff(TEST_FILE, None, TEST))
    build, run, up, down, package = documented_commands("Build a custom broker")

    built = installed.run("rackspan", *build)
    assert built.returncode == 0 and "tests in the patches: 1 passed" in built.stderr, built.stderr
    archive = Path(built.stdout.strip())
    label = json.loads((archive.with_suffix("") / "rackspan.json").read_text())["custom"]
    assert label.startswith("acme-") and archive.is_file() and archive.name.endswith(f"-{label}.tgz")
    assert label in subprocess.check_output([archive.with_suffix("") / "bin/rackspan-kafka.sh", "--version"], text=True)

    document = reported(succeed(installed, *run))
    assert document["verdict"]["text"].startswith("acme passed all checks")
    (at_start,) = (patch for patch in document["build"]["patches"] if patch["ran"]["faults"] and patch["lines"])
    assert at_start["speed"] == "not measured" and "was not measured" in document["verdict"]["text"]
    assert [check["state"] for check in document["build"]["checks"]] == ["passed"] * 4

    succeed(installed, *up)
    version = succeed(installed, "exec", "a1", "--", "kafka-topics.sh", "--version")
    assert "patched by its user" in version and label in version
    succeed(installed, *down)

    (deb,) = (line for line in succeed(installed, *package).splitlines() if line.endswith(".deb"))
    assert label.replace("-", ".") in subprocess.check_output(["dpkg-deb", "--field", deb, "Version"], text=True)
    subprocess.run(["dpkg-deb", "--extract", deb, installed.folder / "unpacked"], check=True)
    (jar,) = (installed.folder / "unpacked").rglob("kafka-server-[0-9]*.jar")
    with zipfile.ZipFile(jar) as classes:
        assert planted_patches.GREETING.encode() in classes.read("org/apache/kafka/server/BrokerLifecycleManager.class")

    write_documented_test(installed.work)
    (test,) = documented_commands("Run your own ducktape tests")
    tested = installed.run("rackspan", *test)
    assert tested.stdout.startswith("1 passed, 0 failed") and label in tested.stderr, tested.stderr


@pytest.mark.parametrize(
    ("planted", "base", "verdict"),
    [
        (planted_patches.LOSES_RECORDS, "rackspan", "planted failed. Load with faults: it lost acknowledged records"),
        (planted_patches.ADDS_2_MS, "stock", "planted is slower than stock Kafka: median latency is "),
    ],
    ids=["loses records", "adds 2 ms"],
)
def test_a_harmful_patch_is_caught_and_named(installed, planted, base, verdict, tmp_path):
    succeed(installed, "build", "--patches", planted.write(tmp_path / "my patches"), "--name", "planted", "--on", base)
    done = installed.run("rackspan", "run", "--distribution", "planted")
    assert done.returncode == 1 and reported(done.stdout.strip())["verdict"]["text"].startswith(verdict), done.stderr


def test_a_failed_test_in_a_patch_fails_its_build(installed, tmp_path):
    (tmp_path / "version.patch").write_text(PATCH)
    (tmp_path / "test.patch").write_text(diff(TEST_FILE, None, TEST.replace("1 + 1", "1 + 2")))
    build = ("build", "--patches", tmp_path, "--name", "tested")
    done = installed.run("rackspan", *build)
    assert done.returncode == 1 and "OwnTest.testSum" in done.stderr, done.stderr
    succeed(installed, *build, "--skip-tests")


@pytest.mark.parametrize("installer", [("pipx", "install"), ("uv", "tool", "install")], ids=["pipx", "uv"])
def test_a_tool_installer_gives_a_command_that_runs_tests_and_spark(installed, wheel, installer, tmp_path):
    """These installers put only `rackspan` on the path. The home folder is shared, so Kafka is not built again."""
    tools = InstalledCopy(tmp_path)
    tools.install(installer[0])
    tools.home = installed.home
    done = tools.run(*installer, wheel, PIPX_BIN_DIR=str(tmp_path), UV_TOOL_BIN_DIR=str(tmp_path))
    assert done.returncode == 0, done.stderr
    write_documented_test(tools.work)
    history = project_root() / "spark_analysis" / "tests" / "data" / "soak-cycle"
    for arguments in (("test", "own_test.py"), ("check", history, "--out", "checked")):
        done = tools.run(tmp_path / "rackspan", *arguments)
        assert done.returncode == 0, done.stderr


def test_a_git_url_installs_the_same_files(installed, tmp_path):
    clone = tmp_path / "clone"
    subprocess.run(["git", "-c", "safe.directory=*", "clone", "--quiet", project_root(), clone], check=True)
    other = InstalledCopy(tmp_path)
    other.install("--no-deps", f"git+file://{clone}")
    assert os.access(other.venv / "bin" / "rackspan", os.X_OK)
    series = "harness/_project/kafka-patch/patches/series"
    assert (other.site / series).read_text() == (installed.site / series).read_text()
