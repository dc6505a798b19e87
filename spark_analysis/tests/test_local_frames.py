"""Rows of the driver as DataFrames."""

import pytest
from pyspark.sql import SparkSession

from spark_analysis.input.local_frames import local_frame
from spark_analysis.report.collected import rows

SCHEMA = "name string, members array<int>, at_ns long, share double"


def test_rows_by_position_and_by_name_keep_their_values_and_need_no_python_worker(spark: SparkSession) -> None:
    named = {"share": None, "at_ns": 2**62 + 1, "members": None, "name": "b"}
    frame = local_frame(spark, [("a", [1, 2], 0, 1), named], SCHEMA)
    assert frame.isLocal()
    assert rows(frame) == [{"name": "a", "members": [1, 2], "at_ns": 0, "share": 1.0}, named]


def test_no_rows_keep_their_schema(spark: SparkSession) -> None:
    frame = local_frame(spark, [], SCHEMA)
    assert frame.isLocal() and not rows(frame)
    assert frame.dtypes == [("name", "string"), ("members", "array<int>"), ("at_ns", "bigint"), ("share", "double")]


def test_a_row_of_another_length_is_refused(spark: SparkSession) -> None:
    with pytest.raises(ValueError, match="shorter"):
        local_frame(spark, [("a",)], SCHEMA)
