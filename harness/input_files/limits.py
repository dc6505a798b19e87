"""Reads files other than YAML within limits of size and nesting."""

import gzip
import json
from pathlib import Path
from typing import Any

KIB, MIB = 1 << 10, 1 << 20
SETTINGS_BYTES = MIB  # a file that people write, which can hold certificates
RESULTS_BYTES = 64 * MIB  # a file that an earlier run wrote
MAX_DEPTH = 20  # mappings and lists inside each other


class LimitError(ValueError):
    """An input exceeds the limit that the message names."""


def read_bytes(path: Path, most: int) -> bytes:
    """Returns the content of a file, unpacked if its name ends in .gz. Raises LimitError and OSError."""
    with gzip.open(path) if path.suffix == ".gz" else path.open("rb") as file:
        content = file.read(most + 1)
    if len(content) > most:
        limit = f"{most // MIB} MiB" if most >= MIB else f"{most // KIB} KiB"
        raise LimitError(f"{path} exceeds the limit of {limit}")
    return content


def read_json(path: Path, most: int) -> Any:
    """Returns the data of a JSON file in UTF-8, UTF-16 or UTF-32. Raises ValueError and OSError."""
    return parse_json(read_bytes(path, most))


def parse_json(content: str | bytes) -> Any:
    """Returns the data of a JSON document. Raises ValueError, such as LimitError."""
    too_deep = LimitError(f"it exceeds the limit of {MAX_DEPTH} levels of nesting")
    try:
        data = json.loads(content)
    except RecursionError:
        raise too_deep from None
    level = [data]
    for _ in range(MAX_DEPTH):
        level = [item for one in level if isinstance(one, dict | list) for item in _items(one)]
    if any(isinstance(one, dict | list) for one in level):
        raise too_deep
    return data


def _items(container: dict[str, Any] | list[Any]) -> Any:
    return container.values() if isinstance(container, dict) else container
