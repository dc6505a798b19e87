"""A user who has only the wheel runs the main job, a test of their own, a comparison and a custom broker."""

# mypy: allow-untyped-defs, allow-untyped-calls

import json
import os
import subprocess
from pathlib import Path

import pytest

from harness.common.paths import project_root
from harness.ducktape_support.session import CLUSTER
from harness.test_runner.stage_list import SHORT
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


def test_a_custom_broker_has_its_patch_and_its_name(installed):
    (installed.work / "my patches").mkdir()
    (installed.work / "my patches" / "greeting.patch").write_text(PATCH)
    archive = Path(succeed(installed, "build", "--patches", "my patches", "--name", "acme"))
    home = archive.with_suffix("")
    label = json.loads((home / "rackspan.json").read_text())["custom"]
    assert label.startswith("acme-") and archive.is_file() and archive.name.endswith(f"-{label}.tgz")
    assert label in subprocess.check_output([home / "bin" / "rackspan-kafka.sh", "--version"], text=True)
    succeed(installed, "up", "--racks", "a:1", "--controllers", "1", "--distribution", "acme")
    version = succeed(installed, "exec", "a1", "--", "kafka-topics.sh", "--version")
    assert "patched by its user" in version and label in version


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
