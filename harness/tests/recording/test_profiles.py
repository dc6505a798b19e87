"""Profiles of a JVM with known costs, and the rules that turn samples, waits and request logs into rows."""

import json
import subprocess
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import psutil
import pytest

from harness.common.errors import RackspanError
from harness.common.jvm_flags import QUICK
from harness.distribution.locate import find
from harness.load.command import java_command, load_jar
from harness.recording import jvm_profile, request_times
from harness.recording.jvm_profile import ThreadTime
from harness.recording.stack_times import stack_times

OWN_PIDS = ["unshare", "--user", "--map-current-user", "--pid", "--fork", "--kill-child"]
HANDLER = {"7": "data-plane-kafka-request-handler-3"}


def node_of(root: Path, pid: int) -> Any:
    return SimpleNamespace(name=root.name, host=SimpleNamespace(root=root), look=lambda: (SimpleNamespace(pid=pid), 0))


@contextmanager
def planted(classes: Path, root: Path, prefix: list[str]) -> Iterator[Any]:
    root.mkdir()
    command = [*prefix, "java", *QUICK, "-XX:-UsePerfData", "-cp", str(classes), "UnifiedLog", str(root)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=root) as process:
        assert process.stdout and process.stdout.readline() == b"started\n"
        yield node_of(root, psutil.Process(process.pid).children()[0].pid if prefix else process.pid)
        process.communicate(b"\n")


@pytest.mark.variant
@pytest.mark.timeout(300)
def test_a_busy_loop_a_flush_and_a_sleep_under_a_lock_are_seen_in_jvms_with_equal_process_ids(tmp_path: Path) -> None:
    source = Path(__file__).with_name("data") / "UnifiedLog.java"
    subprocess.run(["javac", *(f"-J{flag}" for flag in QUICK), "-d", tmp_path, source], check=True)
    prefix = [] if subprocess.run([*OWN_PIDS, "true"], capture_output=True).returncode else OWN_PIDS
    with ExitStack() as stack:
        nodes = [stack.enter_context(planted(tmp_path, tmp_path / name, prefix)) for name in ("a 1", "b1")]
        for node in nodes:
            jvm_profile.start(node)
        before, from_ns = jvm_profile.thread_times(nodes[0]), time.time_ns()
        time.sleep(2)
        window = f"{from_ns}-{time.time_ns()}"
        threads = {tid: now.since(before.get(tid)) for tid, now in jvm_profile.thread_times(nodes[0]).items()}
        files = [str(file) for node in nodes for file in jvm_profile.stop(node)]
    args = ["stacks", "--recordings", *files[:2], "--windows", window]
    printed = subprocess.check_output(java_command(load_jar(), find("stock").home / "libs", args, jvm=QUICK))
    samples, waits = map(json.loads, printed.splitlines())
    rows = stack_times([*samples["rows"], *waits["rows"]], samples["threads"] | waits["threads"], threads)

    def first(kind: str) -> str:
        times: Counter[str] = Counter()
        for row in (row for row in rows if row["kind"] == kind and row["stack"].startswith("handler;")):
            times[[frame for frame in row["stack"].split(";") if not frame.startswith(("java", "sun"))][-1]] += row[
                "us"
            ]
        return times.most_common(1)[0][0].removeprefix("UnifiedLog.")

    assert [first(kind) for kind in ("cpu", "flush", "sleep", "lock")] == ["spin", "flush", "nap", "nap"]


def test_a_missing_jcmd_is_one_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(RackspanError, match="cannot profile"):
        jvm_profile.stop(node_of(tmp_path, psutil.Process().pid))


def event(kind: str, stack: str, parked_on: str = "", events: int = 1) -> dict[str, Any]:
    return {"type": f"jdk.{kind}", "thread": 7, "stack": stack, "parked_on": parked_on, "events": events, "ns": 5000}


@pytest.mark.parametrize(
    ("wait", "kind"),
    [
        (event("ThreadPark", "RequestChannel.receiveRequest", "a.AbstractQueuedSynchronizer$ConditionObject"), None),
        (event("ThreadSleep", "Cleaner.run"), None),
        (event("ThreadPark", "k.KafkaApis.handle", "a.AbstractQueuedSynchronizer$ConditionObject"), "wait"),
        (event("ThreadPark", "k.Fetcher.processPartitionData;LockSupport.parkNanos"), "sleep"),
        (event("ThreadPark", "Cleaner.run", "java.util.concurrent.locks.ReentrantReadWriteLock$FairSync"), "lock"),
        (event("FileForce", "Flusher.run"), "flush"),
    ],
)
def test_a_wait_counts_unless_its_thread_is_idle(wait: dict[str, Any], kind: str | None) -> None:
    assert [(row["kind"], row["us"]) for row in stack_times([wait], HANDLER, {})] == ([(kind, 5)] if kind else [])


def test_the_cpu_time_of_a_pool_is_shared_among_its_samples() -> None:
    threads = {7: ThreadTime("data-plane-kafk", 800), 8: ThreadTime("GC Thread#0", 50)}
    threads[9] = ThreadTime("C1 CompilerThre", 900)
    samples = [event("ExecutionSample", "A.a", events=3), event("ExecutionSample", "B.b")]
    assert {row["stack"]: row["us"] for row in stack_times(samples, HANDLER, threads)} == {
        "data-plane-kafka-request-handler;A.a": 600,
        "data-plane-kafka-request-handler;B.b": 200,
        "GC Thread;[native]": 50,
    }


def test_only_complete_lines_of_the_request_log_count() -> None:
    times = {"requestQueueTimeMs": 0.012, "localTimeMs": 1.5, "remoteTimeMs": 2, "throttleTimeMs": 0}
    times |= {"responseQueueTimeMs": 0.003, "sendTimeMs": 0.04}
    logged = json.dumps({"requestHeader": {"requestApiKeyName": "PRODUCE"}, **times})
    line = f"[2027-01-01] DEBUG Completed request:{logged} (kafka.request.logger)".encode()
    (row,) = request_times.parse([line[60:], b"INFO another line", line, line[:100]])
    assert list(row.values()) == ["PRODUCE", 12, 1500, 2000, 0, 3, 40]
