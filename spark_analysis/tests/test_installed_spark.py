"""The analysis runs on its own Spark in an environment that is set up for another one."""

import os
import sys
from pathlib import Path

import pytest

from spark_analysis import installed_spark


@pytest.fixture
def other(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """The Python folder of the Spark that the environment names."""
    (tmp_path / "python" / "pyspark").mkdir(parents=True)
    (tmp_path / "python" / "pyspark" / "__init__.py").touch()
    python = str(tmp_path / "python")
    variables = {"SPARK_HOME": str(tmp_path), "SPARK_CONF_DIR": "conf", "SPARK_API_MODE": "connect"}
    monkeypatch.setattr(os, "environ", variables | {"PYTHONPATH": f"{python}:/mine"})
    monkeypatch.setattr(sys, "path", [python, *sys.path])
    return python


def test_another_spark_is_not_used(other: str) -> None:
    installed_spark.select()
    assert other not in sys.path and os.environ["PYTHONPATH"] == "/mine"
    assert not [name for name in os.environ if name.startswith("SPARK")]


def test_the_settings_of_a_named_cluster_are_kept(other: str) -> None:
    installed_spark.select("yarn")
    assert [name for name in os.environ if name.startswith("SPARK")] == ["SPARK_CONF_DIR"]


@pytest.mark.parametrize("master", ["yarn", "local[2]", None])
def test_the_conf_folder_of_another_spark_is_kept_only_for_a_cluster(other: str, master: str | None) -> None:
    del os.environ["SPARK_CONF_DIR"]
    installed_spark.select(master)
    assert os.environ.get("SPARK_CONF_DIR") == (str(Path(other).with_name("conf")) if master == "yarn" else None)


def test_spark_submit_chooses_its_own_spark(other: str) -> None:
    os.environ["PYSPARK_GATEWAY_PORT"] = "1"
    installed_spark.select()
    assert other in sys.path and "SPARK_HOME" in os.environ
