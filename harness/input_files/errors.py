"""Errors in input files."""

import difflib
from collections.abc import Sequence

_LISTED = 50  # known names in an error message
_SHOWN = 80  # characters of a value that an error message quotes


class InputError(Exception):
    """An input cannot be used: `what` failed, what was `observed`, and what to `do`."""

    def __init__(self, what: str, *, observed: str, do: str) -> None:
        super().__init__(f"{what}: {observed}")
        self.what, self.observed, self.do = what, observed, do


class InvalidValue(ValueError):
    """Raised by a validator for a value below the one that it validates, so that the error gets that value's line."""

    def __init__(self, path: Sequence[str | int], message: str) -> None:
        super().__init__(message)
        self.path = tuple(path)


def quoted(value: object) -> str:
    """Returns the value as an error message shows it, shortened if necessary."""
    text = repr(value)
    return text if len(text) <= _SHOWN else f"{text[:_SHOWN]}..."


def unknown(name: str, known: Sequence[str], kind: str) -> str:
    """Returns a message for an unknown name, with the closest known name or else all of them."""
    by_lower_case = {other.lower(): other for other in known}
    wanted = name.lower()[:_SHOWN]
    near = difflib.get_close_matches(wanted, by_lower_case, n=1, cutoff=0.5)
    near += [other for other in difflib.get_close_matches(wanted, by_lower_case, n=2, cutoff=0.9) if other not in near]
    names = " or ".join(repr(by_lower_case[other]) for other in near)
    listed = ", ".join(known[:_LISTED]) + (", ..." if len(known) > _LISTED else "")
    return f"no {kind} {quoted(name)}; " + (f"did you mean {names}?" if near else f"known: {listed}")
