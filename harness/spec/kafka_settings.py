"""Kafka settings in specs and workloads: converts values to the text that Kafka reads, and rejects misspelt names."""

import re
from collections.abc import Mapping
from fractions import Fraction
from functools import cache, partial
from pathlib import Path
from typing import Annotated, Literal

from pydantic import BeforeValidator, ValidationInfo

from harness.input_files.errors import InvalidValue, quoted
from harness.input_files.located import Unquoted
from harness.input_files.values import BOOLEANS, as_text, duration, exact_number, size

Scope = Literal["broker", "topic", "producer"]
# Validation context of a spec that an earlier command accepted. Its settings are used exactly as they were stored.
STORED = "stored"

RACKSPAN_ONLY = frozenset(
    {
        "min.insync.racks",
        "min.insync.racks.strict.placement",
        "min.insync.racks.shadow",
        "min.insync.racks.degrade",
        "min.insync.replicas.inconsistent.action",
        "acks.all.scope",
        "flush.before.ack",
        "max.decompressed.message.bytes",  # stock Kafka has it from 4.3.2
    }
)
_MINIMUMS = ("min.insync.replicas", "min.insync.racks")
_INTEGERS = ("short", "int", "long")
_SECONDS_OF_SUFFIX: dict[str, Fraction | int] = {
    ".ms": Fraction(1, 1000),
    ".seconds": 1,
    ".minutes": 60,
    ".hours": 3600,
}
_IN_BYTES = re.compile(r"\bbytes\b|\b(buffer|batch|request|receive)\.size$|^buffer\.memory$")
_OLD_FLOAT = re.compile(r"[-+]?[0-9_]*\.[0-9_]*[eE][-+][0-9]+")  # the only exponent that YAML 1.1 reads as a number
_TYPO_EDITS = 2
_SHORT_NAME = 12  # a shorter name is a misspelling only with a single edit


@cache
def types(scope: Scope) -> dict[str, str]:
    """Returns the type of each known setting by its name."""
    lines = Path(__file__).with_suffix(".txt").read_text(encoding="utf-8").splitlines()
    return {name: kind for _, name, kind in (line.split() for line in lines if line.startswith(f"{scope} "))}


def is_known(name: str) -> bool:
    """Returns True for a setting of Kafka's brokers, False for one that only a plugin or another build can read."""
    return name in types("broker") or name.startswith(("listener.name.", "config.providers."))


def is_stored(info: ValidationInfo) -> bool:
    """Returns True while a stored spec is validated."""
    return bool(info.context == STORED)


def checked(scope: Scope, settings: object, info: ValidationInfo) -> object:
    """Returns the settings as text. Raises InvalidValue for a misspelt name or a value that cannot be converted."""
    if not isinstance(settings, dict) or is_stored(info):
        return settings
    result: dict[str, str] = {}
    for key, value in settings.items():
        name = str(key).replace("_", ".") if scope == "topic" else str(key)  # as Topics.create reads names
        try:
            check_name(scope, name)
            if name in result:
                raise ValueError(f"{name} is given twice")
            result[name] = _text(name, types(scope).get(name), value)
        except ValueError as e:
            raise InvalidValue([key], str(e)) from None
    return result


BrokerSettings = Annotated[dict[str, str], BeforeValidator(partial(checked, "broker"))]
TopicSettings = Annotated[dict[str, str], BeforeValidator(partial(checked, "topic"))]
ProducerSettings = Annotated[dict[str, str], BeforeValidator(partial(checked, "producer"))]


def reject_on_stock(settings: Mapping[str, str], path: tuple[str | int, ...], advice: str) -> None:
    """Raises InvalidValue for the first setting that stock Kafka does not have."""
    for name in settings:
        if name in RACKSPAN_ONLY:
            raise InvalidValue((*path, name), f"stock Kafka does not have this setting; {advice}")


def check_name(scope: Scope, name: str) -> None:
    """Raises ValueError for a name that Kafka would ignore. Names of plugins, which resemble no known one, pass."""
    known = types(scope)
    if name in known:
        return
    if not re.fullmatch(r"[!-<>-~]+", name):
        raise ValueError("a setting's name must be ASCII without spaces or '='; write `name: value`")
    dotted = re.sub("[-_]", ".", name.lower())
    plain = dotted.removeprefix("kafka.")
    if scope == "broker" and plain not in known and plain in types("topic"):
        instead = f"; did you mean 'log.{plain}'?" if f"log.{plain}" in known else ", which brokers ignore"
        raise ValueError(f"{name!r} is a topic setting{instead}")
    if scope == "topic" and plain.removeprefix("log.") in known:
        plain = plain.removeprefix("log.")
    # A few settings begin with "kafka." themselves.
    meant = plain if plain in known else _closest(scope, plain) or _closest(scope, dotted)
    if meant:
        raise ValueError(f"no setting {name!r}; did you mean {meant!r}?")
    if scope != "broker" and plain in types("broker"):
        raise ValueError(f"{name!r} is not a {scope} setting; put it under `broker`")
    if scope != "producer" and plain in ("acks", "linger.ms", "batch.size", "enable.idempotence"):
        raise ValueError(f"{name!r} is a producer setting")


@cache
def _letter_pairs(scope: Scope) -> list[tuple[str, set[str]]]:
    return [(name, _pairs(name)) for name in types(scope)]


def _pairs(name: str) -> set[str]:
    return {name[at : at + 2] for at in range(len(name) - 1)}


def _closest(scope: Scope, name: str) -> str | None:
    """Returns a known name that is at most two edits away."""
    limit, pairs = _TYPO_EDITS if len(name) >= _SHORT_NAME else 1, _pairs(name[:200])
    # An edit changes three pairs of letters at most, which rules out nearly all names cheaply.
    near = [
        other
        for other, its_pairs in _letter_pairs(scope)
        if abs(len(other) - len(name)) <= limit and len(pairs - its_pairs) <= 3 * limit
    ]
    return next((other for edits in range(1, limit + 1) for other in near if _within(name, other, edits)), None)


def _within(one: str, other: str, edits: int) -> bool:
    """Returns True if so many insertions, deletions, replacements or swaps of neighbours make the texts equal."""
    if one == other or not edits:
        return one == other
    same = next((at for at, (a, b) in enumerate(zip(one, other, strict=False)) if a != b), min(len(one), len(other)))
    one, other = one[same:], other[same:]
    rests = [(one[1:], other), (one, other[1:]), (one[1:], other[1:])]
    if one[:2] == other[1::-1]:
        rests.append((one[2:], other[2:]))
    return any(_within(a, b, edits - 1) for a, b in rests)


def _text(name: str, kind: str | None, value: object) -> str:
    if value is None:
        raise ValueError('this setting has no value; give it one ("" is the empty text), or remove it')
    if isinstance(value, list | tuple):
        if kind not in (None, "list", "string") or any(v is None or isinstance(v, dict | list | tuple) for v in value):
            raise ValueError("expected a single value" + (" or a flat list" if kind in (None, "list") else ""))
        return ",".join(str(as_text(item)) for item in value)
    if isinstance(value, dict):
        raise ValueError("expected a value, not more keys; write each setting's full name on one line")
    text = str(as_text(value))
    if kind == "boolean" or (kind is None and isinstance(value, Unquoted)):
        flag = BOOLEANS.get(text.lower())
        if flag is not None:
            return str(flag).lower()
    if kind in _INTEGERS:
        return _integer(name, text)
    if kind is None and isinstance(value, Unquoted) and (_OLD_FLOAT.fullmatch(text) or re.match("[0-9]+_", text)):
        number = exact_number(text)
        return str(number) if number is not None and number.denominator == 1 else text
    return text


def _integer(name: str, text: str) -> str:
    """Returns a whole number in decimal digits, converted to the unit in the setting's name."""
    if not re.match(r"\s*[-+.0-9]", text) and (name not in _MINIMUMS or text.startswith("${")):
        return text  # Kafka resolves ${provider:key}, and rejects other words when it starts
    number, example = exact_number(text), ""
    for suffix, unit in _SECONDS_OF_SUFFIX.items():
        if number is None and name.endswith(suffix):
            seconds, example = duration(text), f" of {suffix[1:]}, or a duration such as 90s or 7d"
            number = None if seconds is None else seconds / unit
    if number is None and _IN_BYTES.search(name):
        number, example = size(text), " of bytes, or a size such as 512k or 1G"
    if number is None or number.denominator != 1:
        raise ValueError(f"expected a whole number{example}, not {quoted(text)}")
    if name in _MINIMUMS and number < 1:
        raise ValueError(f"expected at least 1, not {text}")
    return str(number)
