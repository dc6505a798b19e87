"""Converts the ordinary ways to write text, numbers, booleans, durations and sizes."""

import math
import re
from collections.abc import Mapping
from fractions import Fraction
from typing import Annotated

from pydantic import BeforeValidator

from harness.input_files.errors import quoted

BOOLEANS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
_DECIMAL = r"[-+]?(?:[0-9][0-9_]{0,29}(?:\.[0-9]{0,30})?|\.[0-9]{1,30})(?:e[-+]?[0-9]{1,2})?"
_SECONDS = {
    name: Fraction(seconds)
    for names, seconds in (
        ("us \u00b5s \u03bcs microsecond microseconds", "1/1000000"),
        ("ms msec millis millisecond milliseconds", "1/1000"),
        ("s sec secs second seconds", "1"),
        ("m min mins minute minutes", "60"),
        ("h hr hrs hour hours", "3600"),
        ("d day days", "86400"),
    )
    for name in names.split()
}
# Powers of 1,024 in every spelling, as for the heap of a JVM.
_BYTES = {"b": Fraction(1)} | {
    prefix + suffix: Fraction(1024**power) for power, prefix in enumerate("kmgt", 1) for suffix in ("", "b", "i", "ib")
}


def as_text(value: object) -> object:
    """Returns a number or a boolean as the text that it was written as, and any other value unchanged."""
    if isinstance(value, bool):
        return str(value).lower()
    return str(value) if isinstance(value, int | float) else value


def exact_number(text: str) -> Fraction | None:
    """Returns the value of `10`, `010`, `1_000` or `1e3`, or None if the text is not a number."""
    text = text.strip().lower()
    return Fraction(text.replace("_", "")) if re.fullmatch(_DECIMAL, text) else None


def as_number(value: object) -> object:
    """Returns text as the number that it spells, and numbers unchanged. Raises ValueError."""
    if isinstance(value, str):
        number = exact_number(value)
        if number is not None:
            return int(number) if number.denominator == 1 else float(number)
        if re.fullmatch(r"[-+]?\.?inf", value.lower()):
            return float(value.replace(".", ""))
    if isinstance(value, str | bool) or (isinstance(value, float) and math.isnan(value)):
        raise ValueError(f"expected a number, not {quoted(as_text(value))}")
    return value


def duration(text: str) -> Fraction | None:
    """Returns the seconds of `90s`, `2 ms` or `1m30s`, or None if the text is not a duration with units."""
    parts = re.findall(r"[0-9.]+[^0-9.]*", text) if len(text) < 60 else []
    if "".join(parts) != text.lstrip() or not parts:
        return None
    seconds = [_with_unit(part, _SECONDS) for part in parts]
    return None if None in seconds else sum((part for part in seconds if part), Fraction(0))


def size(text: str) -> Fraction | None:
    """Returns the bytes of `1G`, `512 MB` or `1.5GiB`, or None if the text is not a size with a unit."""
    return _with_unit(text, _BYTES)


def _with_unit(text: str, units: Mapping[str, Fraction]) -> Fraction | None:
    match = re.fullmatch(r"([0-9.][0-9._]*)\s*([^\W\d_]+)", text.strip().lower())
    number = exact_number(match[1]) if match else None
    return number * units[match[2]] if match and number is not None and match[2] in units else None


def _as_seconds(value: object) -> object:
    if not isinstance(value, str) or exact_number(value) is not None:
        return as_number(value)
    seconds = duration(value)
    if seconds is None:
        raise ValueError(f"expected seconds or a duration such as 90s, 2m or 500ms, not {quoted(value)}")
    return float(seconds)


def _in_unit(value: object, found: Fraction | None, unit: Fraction | int) -> object:
    return as_number(value) if found is None else float(found / unit)


def _as_milliseconds(value: object) -> object:
    return _in_unit(value, duration(value) if isinstance(value, str) else None, _SECONDS["ms"])


def _as_bytes(value: object) -> object:
    return _in_unit(value, size(value) if isinstance(value, str) else None, 1)


def _as_kibibytes(value: object) -> object:
    return _in_unit(value, size(value) if isinstance(value, str) else None, 1024)


def _as_share(value: object) -> object:
    percent = exact_number(value[:-1]) if isinstance(value, str) and value.endswith("%") else None
    return _in_unit(value, percent, 100)


# Types of model fields. A bare number has the unit of the type.
Seconds = Annotated[float, BeforeValidator(_as_seconds)]
Milliseconds = Annotated[float, BeforeValidator(_as_milliseconds)]
Bytes = Annotated[int, BeforeValidator(_as_bytes)]
Kibibytes = Annotated[int, BeforeValidator(_as_kibibytes)]
Share = Annotated[float, BeforeValidator(_as_share)]
