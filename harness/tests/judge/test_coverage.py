"""Which changed lines of a custom build run, and which benchmarks the verdict chooses for them."""

import json
import subprocess

import pytest

from harness.common.jvm_flags import QUICK, coverage_agent
from harness.common.progress import Progress
from harness.distribution.locate import find
from harness.judge.check import Build
from harness.judge.coverage.patches import subject
from harness.judge.coverage.recording import FAULTS, TESTS, recording
from harness.judge.speed import benchmarks, further_benchmarks
from harness.tests.judge.kafka_tests.custom_builds import custom_build, published_source

COMMON = "org/apache/kafka/common"
UUID = f"kafka-clients/{COMMON}/Uuid.java"
MEMBERS = """
    public static int ran(boolean more) {
        int sum = // 1
            Integer.MAX_VALUE; // 1
        if (more) sum--; // 1
        return sum;
    }
    public static Runnable idle() {
        return () -> {
            System.gc(); // 2
        };
    }
    public static final int LIMIT = 3; // 3
    public static void main(String[] args) throws InterruptedException {
        ran(false);
        System.out.println("ran");
        Thread.sleep(Long.parseLong(args[0]));
    }
}
"""


def marked_build(folder, sources, subjects):
    """A custom build in which patch N has changed the lines that end in `// N`."""
    patches = [f"From 1 Mon Sep 17 00:00:00 2001\nSubject: [PATCH 1/9] {text}\n\n" for text in subjects]
    build = custom_build(folder, patches, sources)
    facts = json.loads((build.home / "rackspan.json").read_text())
    facts["changed_lines"] = {
        f"{patch}.patch": {
            path: [n for n, line in enumerate(text.split("\n"), 1) if line.endswith(f"// {patch}")]
            for path, text in sources.items()
        }
        for patch in range(1, len(patches) + 1)
    }
    (build.home / "rackspan.json").write_text(json.dumps(facts))
    return build


@pytest.fixture(scope="module")
def acme(tmp_path_factory):
    text = published_source("kafka-clients", f"clients/src/main/java/{COMMON}/Uuid.java").rstrip()[:-1] + MEMBERS
    return marked_build(tmp_path_factory.mktemp("acme"), {UUID: text}, ["Ran", "Idle", "Constant"])


def java(build, *arguments):
    command = ["java", *QUICK, *coverage_agent(), "-cp", f"{build.home}/libs/*", *arguments]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def test_each_patch_has_its_lines_that_ran_and_its_methods_that_did_not(tmp_path, acme):
    with recording(acme, tmp_path / "log") as coverage:
        with coverage.of(FAULTS), java(find("stock"), "kafka.tools.StorageTool", "random-uuid") as of_base:
            assert of_base.wait() == 0
        with coverage.of(TESTS), java(acme, "org.apache.kafka.common.Uuid", "0") as jvm:
            assert jvm.wait() == 0
        assert coverage_agent() == []
        rows = {row["subject"]: (row["lines"], row["ran"], row["methods_not_run"]) for row in coverage.rows()}
    nothing = {"tests": 0, "faults": 0, "benchmarks": 0}
    assert rows == {
        "Ran": (2, nothing | {"tests": 2}, []),
        "Idle": (1, nothing, ["Uuid.idle"]),
        "Constant": (0, nothing, []),
    }


def test_a_jvm_reports_while_it_runs(tmp_path, acme):
    with recording(acme, tmp_path / "log") as coverage:
        with coverage.of(FAULTS):
            jvm = java(acme, "org.apache.kafka.common.Uuid", "600000")
            printed = jvm.stdout.readline()
        with jvm:
            jvm.kill()
        assert (printed, coverage.rows()[0]["ran"]["faults"]) == ("ran\n", 2)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (b"From 1 Mon\nSubject: [PATCH v2 1/2] KAFKA-1: A\n long one\n\nbody", "KAFKA-1: A long one"),
        (b"Subject: =?UTF-8?q?Gr=C3=B6=C3=9Fe?=\r\n\r\n", "Größe"),
        ("Subject: [PATCH] Größe\n\n".encode(), "Größe"),
        (b"diff --git a/A b/A\nSubject: none\n", "a.patch"),
    ],
)
def test_a_patch_is_named_by_its_subject_or_its_file(tmp_path, text, expected):
    (tmp_path / "a.patch").write_bytes(text)
    assert subject(tmp_path / "a.patch") == expected


def after(source, anchor, line):
    assert source.count(anchor) == 1
    return source.replace(anchor, f"{anchor}\n{line}\n")


@pytest.mark.cluster
@pytest.mark.variant
@pytest.mark.timeout(900)
def test_only_the_loads_that_reach_further_changed_code_are_timed(tmp_path, home):
    batch, share, start = (
        f"{COMMON}/record/internal/DefaultRecordBatch.java",
        f"{COMMON}/requests/ShareFetchResponse.java",
        f"{COMMON}/requests/BrokerRegistrationRequest.java",
    )
    lines = {
        # Every load runs a part of this line.
        batch: ("public void ensureValid() {", "if (isTransactional()) Thread.yield(); // 1"),
        share: ("super(ApiKeys.SHARE_FETCH);", "Thread.yield(); // 2"),
        start: ("super(ApiKeys.BROKER_REGISTRATION, version);", "Thread.yield(); // 3"),
    }
    sources = {
        f"kafka-clients/{path}": after(published_source("kafka-clients", f"clients/src/main/java/{path}"), *edit)
        for path, edit in lines.items()
    }
    build = Build("acme", marked_build(tmp_path, sources, ["Transactions", "Share fetches", "Start"]))
    usual = benchmarks(build, Build.named("rackspan"), "quick")
    failures = []
    with recording(build.distribution, tmp_path / "log") as coverage:
        further = further_benchmarks(usual[0], "0a1b2c3d")
        chosen = coverage.choose_benchmarks(usual, further, Progress(), lambda *failure: failures.append(failure[1]))
        rows = coverage.rows()
    assert failures == []
    assert [each.name for each in chosen[2:]] == ["transactions-0a1b2c3d", "share-groups-0a1b2c3d"]
    assert [row["benchmarks"] for row in rows[1:]] == [["share-groups-0a1b2c3d"], []]
