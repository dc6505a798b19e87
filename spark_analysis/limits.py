"""Reads files and JSON within limits of size and depth. Beyond them it raises ValueError, which names the limit."""

import gzip
import json
from typing import Any

from spark_analysis.locations import Location

INDEX_MIB, DATA_MIB = 8, 64
MOST_EVENTS, MOST_ROWS = 500_000, 20_000_000
DEEPEST = 64


class BeyondLimit(ValueError):
    """Input that may be valid, but is too large or too deep."""


def text(file: Location, mib: int) -> str:
    """The text of a file, which is unpacked if its name ends with .gz."""
    with file.open("rb") as raw:
        data = (gzip.GzipFile(fileobj=raw) if file.name.endswith(".gz") else raw).read((mib << 20) + 1)
    if len(data) > mib << 20:
        raise BeyondLimit(f"it is larger than {mib} MiB, which is the limit")
    return data.decode("utf-8-sig")


def parsed(source: str, **options: Any) -> Any:
    """The value of a JSON text. `options` are those of json.loads."""
    too_deep = BeyondLimit(f"it is nested too deeply; the limit is {DEEPEST} levels")
    try:
        value = json.loads(source, **options)
    except RecursionError:
        raise too_deep from None
    level = [value] if isinstance(value, dict | list) and source.count("[") + source.count("{") > DEEPEST else []
    for _ in range(DEEPEST):
        if not level:
            break
        items = (item for each in level for item in (each.values() if isinstance(each, dict) else each))
        level = [item for item in items if isinstance(item, dict | list)]
    if level:
        raise too_deep
    return value
