"""The session starts on machines that lack what larger ones have, with settings by the size of its input."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from pyarrow import fs
from pyspark.sql import SparkSession

from spark_analysis.locations import location, spark_pattern, spark_url
from spark_analysis.session import INTERPRETED, executor_python, local_settings

# A host name of its own that no file and no server knows.
_APART = ["unshare", "--user", "--map-root-user", "--uts", sys.executable, "-c"]
_NAMED = "import socket; socket.sethostname('unknown-to-everybody');"
_COUNT = "from spark_analysis.session import session; print(session('local[1]').range(3).count())"


@pytest.mark.variant
def test_a_machine_whose_name_cannot_be_resolved_has_a_local_session() -> None:
    if subprocess.run([*_APART, _NAMED], capture_output=True, check=False).returncode:
        pytest.skip("a host name of its own needs user namespaces, which this machine refuses")
    alone = {name: value for name, value in os.environ.items() if not name.startswith("SPARK_LOCAL_")}
    done = subprocess.run(
        [*_APART, _NAMED + _COUNT],
        cwd=Path(__file__).parents[2],
        env=alone,
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )
    assert (done.returncode, done.stdout.strip()) == (0, "3"), done.stderr[-3000:]


@pytest.mark.parametrize("master", ["yarn", "k8s://https://host:6443", "spark://host:7077"])
def test_only_local_executors_default_to_the_python_of_the_driver(master: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PYSPARK_PYTHON", raising=False)
    assert (executor_python(master, None), executor_python("local[2]", None)) == ("python3", sys.executable)
    monkeypatch.setenv("PYSPARK_PYTHON", "/opt/python")
    assert executor_python(master, None) == executor_python("local[2]", None) == "/opt/python"
    assert executor_python(master, "./env/bin/python") == "./env/bin/python"


def test_spark_reads_and_writes_local_paths_with_any_characters(
    spark: SparkSession, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    place = Path("my runs [1] {a,b} 100%20 #é")
    assert spark_url(place) == f"file://{tmp_path}/{place}"
    spark.range(3).write.parquet(spark_url(place))
    assert spark.read.schema("id long").parquet(*map(spark_pattern, place.glob("*.parquet"))).count() == 3


@pytest.mark.parametrize(
    ("size", "interpreted", "quick_jvm"), [(10_000, True, True), (500_000, False, True), (64 << 20, False, False)]
)
def test_only_the_smallest_input_is_interpreted(size: int, interpreted: bool, quick_jvm: bool) -> None:
    settings = local_settings(size)
    assert (INTERPRETED.items() <= settings.items()) == interpreted
    assert ("TieredStopAtLevel=1" in settings.get("spark.driver.extraJavaOptions", "")) == quick_jvm


def test_hdfs_without_a_host_is_left_to_the_configuration_of_hadoop(monkeypatch: pytest.MonkeyPatch) -> None:
    def connect(host: str, port: int) -> fs.FileSystem:
        assert (host, port) == ("hdfs:///", 0)
        return fs.LocalFileSystem()

    monkeypatch.setattr(fs, "HadoopFileSystem", connect)
    place = location(f"hdfs://{__file__}")
    assert place.exists() and spark_url(place) == f"hdfs://{__file__}"
