"""The JMH benchmarks in the patches of a custom build run on the build and on its base."""

from functools import partial

import pytest

from harness.common.progress import Progress
from harness.judge import microbenchmarks
from harness.judge.check import Build
from harness.judge.coverage.recording import recording
from harness.tests.judge.kafka_tests.custom_builds import diff, published_source
from harness.tests.judge.test_coverage import COMMON, UUID, after, marked_build

FOLDER = "jmh-benchmarks/src/main/java/acme"
BENCHMARK = """package acme;
import org.apache.kafka.common.Uuid;
import org.openjdk.jmh.annotations.*;
@State(Scope.Benchmark)
public class NAME {
    @Param({"1", "7"}) int low;
    METHODS
}
"""
METHODS = """
    @Benchmark public long slow() { return new Uuid(1, low).getLeastSignificantBits(); }
    @Benchmark public long broken() { return new Uuid(1, low).getMostSignificantBits(); }
    @Benchmark public long hopeless() { throw new IllegalStateException("never works"); }
"""


def added(name, methods):
    return diff(f"{FOLDER}/{name}.java", None, BENCHMARK.replace("NAME", name).replace("METHODS", methods))


@pytest.mark.variant
@pytest.mark.timeout(600)
def test_each_method_is_timed_on_both_builds_or_named_with_its_reason(tmp_path, monkeypatch):
    monkeypatch.setattr(microbenchmarks, "_ROUNDS", 2)
    text = published_source("kafka-clients", f"clients/src/main/java/{COMMON}/Uuid.java")
    pause = "java.util.concurrent.locks.LockSupport.parkNanos(5_000_000); // 1"
    text = after(text, "public long getLeastSignificantBits() {", pause)
    text = after(text, "public long getMostSignificantBits() {", 'if (true) throw new Error("planted");')
    text = text.rstrip()[:-1] + "public static int fresh() { return 1; }\n}\n"
    build = Build("acme", marked_build(tmp_path, {UUID: text}, ["Pause"]))
    assert not microbenchmarks.has_microbenchmarks(build)
    with build.distribution.custom_patches[0].open("a") as patch:
        patch.write(added("Bits", METHODS) + added("Fresh", "@Benchmark public int it() { return Uuid.fresh(); }"))
        patch.write(diff(f"{FOLDER}/Old.java", "class Old {}\n", "class Old { }\n"))
    assert microbenchmarks.has_microbenchmarks(build)
    with recording(build.distribution, tmp_path / "log") as coverage:
        covered = partial(coverage.of_benchmark, "JMH")
        check, rows = microbenchmarks.run_microbenchmarks(build, Build.named("rackspan"), tmp_path, Progress(), covered)
        assert coverage.rows()[0]["benchmarks"] == ["JMH"]
    assert (check.state, check.summary) == ("failed", "1 timed, 1 failed, 3 left out")
    for expected in (
        "failed: Bits.broken: it fails on acme: java.lang.Error: planted",
        "left out: Bits.hopeless: it fails on Rackspan: java.lang.IllegalStateException: never works",
        "left out: Fresh.java: it does not compile on Rackspan: Fresh.java:7: cannot find symbol",
        "left out: Old.java: Kafka does not publish",
    ):
        assert any(line.startswith(expected) for line in check.details), check.details
    [row] = rows
    assert (row["name"], row["parameters"]) == ("Bits.slow", ["low=7"])
    # Only the build has the pause, which no machine can shorten.
    assert [[time > 2_500_000 for time in row["nanoseconds"][side]] for side in ("build", "base")] == [
        [True, True],
        [False, False],
    ]
