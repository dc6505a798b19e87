"""Mappings and lists that remember the file and line of each entry."""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import yaml


class Place(NamedTuple):
    """A line of a file, counted from 1."""

    file: str
    line: int


class Unquoted(str):
    """A scalar without quotes whose type depends on its key: `no` is a rack name or false, `010` text or ten."""


class LocatedDict(dict[str, Any]):
    """A mapping with the place of each key."""

    def __init__(self) -> None:
        super().__init__()
        self.places: dict[str, Place] = {}


class LocatedList(list[Any]):
    """A list with the place of each item."""

    def __init__(self) -> None:
        super().__init__()
        self.places: list[Place] = []


# What was read can be written again with yaml.safe_dump.
yaml.SafeDumper.add_representer(Unquoted, lambda dumper, text: dumper.represent_str(str(text)))
yaml.SafeDumper.add_representer(LocatedDict, yaml.SafeDumper.represent_dict)
yaml.SafeDumper.add_representer(LocatedList, yaml.SafeDumper.represent_list)


def place_of(data: object, path: Sequence[str | int]) -> Place | None:
    """Returns the place of the value at a path, or of the closest enclosing value if that one is missing."""
    found: Place | None = None
    for step in path:
        if isinstance(data, dict) and step in data:
            found = data.places.get(str(step)) if isinstance(data, LocatedDict) else None
            data = data[step]
        elif isinstance(data, list) and isinstance(step, int) and step < len(data):
            found = data.places[step] if isinstance(data, LocatedList) else None
            data = data[step]
        else:
            break
    return found


def overlaid(base: Mapping[str, Any], change: Mapping[str, Any]) -> LocatedDict:
    """Returns `base` with the entries of `change`. Each entry keeps its place, if it has one."""
    result = LocatedDict()
    for source in (base, change):
        for key, value in source.items():
            result[key] = value
            result.places.pop(key, None)
            if isinstance(source, LocatedDict) and key in source.places:
                result.places[key] = source.places[key]
    return result
