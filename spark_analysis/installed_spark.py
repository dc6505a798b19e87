"""Selects the Spark that is installed with the analysis, although the environment may be set up for another one."""

import os
import sys
from importlib.machinery import PathFinder
from pathlib import Path

# Spark Connect has no SparkContext, and a shell that has read Spark's settings would pass for spark-submit.
_NEVER_USED = ("SPARK_REMOTE", "SPARK_CONNECT_MODE", "SPARK_CONNECT_MODE_ENABLED", "SPARK_API_MODE", "SPARK_ENV_LOADED")
_OF_ITS_HOME = ("SPARK_HOME", "SPARK_DIST_CLASSPATH", "SPARK_SCALA_VERSION")
_OF_ITS_CLUSTER = ("SPARK_CONF_DIR", "SPARK_SUBMIT_OPTS", "PYSPARK_SUBMIT_ARGS", "PYSPARK_PYTHON")


def select(master: str | None = None) -> None:
    """Removes another Spark from this process's environment and import path. Does nothing under spark-submit.

    The settings of that Spark are kept for a master that is not local, because they describe its cluster.
    """
    if "PYSPARK_GATEWAY_PORT" in os.environ:
        return
    unused = list(_NEVER_USED)
    if home := os.environ.get("SPARK_HOME"):
        path = _without(home, sys.path)
        installed = PathFinder.find_spec("pyspark", path)
        if installed and Path(str(installed.origin)).parent.resolve() != Path(home).resolve():
            sys.path[:] = path
            if "PYTHONPATH" in os.environ:
                os.environ["PYTHONPATH"] = os.pathsep.join(_without(home, os.environ["PYTHONPATH"].split(os.pathsep)))
            if not os.environ.get("SPARK_CONF_DIR"):  # Spark would otherwise look below the installed one.
                os.environ["SPARK_CONF_DIR"] = str(Path(home, "conf").absolute())
            unused += [*_OF_ITS_HOME, *(_OF_ITS_CLUSTER if (master or "local").startswith("local") else ())]
    else:
        unused.append("SPARK_HOME")  # PySpark would use an empty value.
    for name in unused:
        os.environ.pop(name, None)


def _without(home: str, path: list[str]) -> list[str]:
    return [entry for entry in path if not Path(entry).resolve().is_relative_to(Path(home, "python").resolve())]
