"""DataFrames of a few rows that the driver holds."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import pyarrow as pa
from pyspark.sql import DataFrame, SparkSession
from pyspark.sql.pandas.types import to_arrow_schema
from pyspark.sql.types import DataType, StructType


def local_frame(
    spark: SparkSession, rows: Iterable[Sequence[Any] | Mapping[str, Any]], schema: StructType | str
) -> DataFrame:
    """Rows, each by position or by name, as a DataFrame with a schema, which may be a DDL string.

    They reach Spark as an Arrow table. For a list Spark would start a Python worker, which takes seconds. Raises
    ArrowException or OverflowError for a value that its column cannot hold.
    """
    fields = DataType.fromDDL(schema) if isinstance(schema, str) else schema
    assert isinstance(fields, StructType), schema
    named = [row if isinstance(row, Mapping) else dict(zip(fields.names, row, strict=True)) for row in rows]
    return spark.createDataFrame(pa.Table.from_pylist(named, to_arrow_schema(fields)), fields)
