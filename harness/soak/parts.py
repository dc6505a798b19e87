"""A soak in parts, one after another or on several clusters: all parts have the same options, build and checker."""

import zlib
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any

from harness.common.errors import environment_error, usage_error
from harness.input_files import limits
from harness.soak.results import Cycle, Soak


def carried_on(out: Path, origin: dict[str, Any], first: int) -> Soak:
    """The soak whose next cycle is `first`: a new one, or the one in `out` where it has the cycles before.

    Raises RackspanError: exit code 2 where `out` holds another soak, which would be written over; 4 if it is damaged.
    """
    if first == 1 or _file(out) is None:
        return Soak(origin)
    before = read(out)
    what = f"cycle {first} does not continue the soak in {out}"
    if other := _differences(before.origin, origin):
        raise usage_error(
            what, observed=other, do="use the same options, build and checker, or choose another folder with --out"
        )
    kept = [c for c in before.cycles if c.number < first]
    if kept and kept[-1].number == first - 1:
        return Soak(origin, kept)
    last = before.cycles[-1].number if before.cycles else 0
    raise usage_error(
        what,
        observed=f"its last cycle is {last}",
        do=f"continue with --first {last + 1} and the same options, or choose another folder with --out",
    )


def joined(folders: Sequence[Path]) -> Soak:
    """One soak of the cycles in these folders, in any order.

    Raises RackspanError: exit code 2 unless they are parts of one soak, each cycle once; 4 if one is damaged.
    """
    parts = [read(folder) for folder in folders]
    for folder, part in zip(folders, parts, strict=True):
        if other := _differences(part.origin, parts[0].origin):
            raise usage_error(
                f"{folder} is not part of the soak in {folders[0]}",
                observed=other,
                do="rerun its cycles with the same options, build and checker",
            )
    cycles = sorted((cycle for part in parts for cycle in part.cycles), key=lambda cycle: cycle.number)
    # A gap could hide the cycle that failed, and a cycle that is there twice would count twice.
    for one, following in pairwise(cycle.number for cycle in cycles):
        if following != one + 1:
            raise usage_error(
                "the parts of the soak do not fit together",
                observed=f"cycle {one} appears twice" if following == one else f"cycle {one + 1} is missing",
                do="pass parts that contain each cycle exactly once; --first and --cycles select a part's cycles",
            )
    return Soak(parts[0].origin, cycles)


def keep(soak: Soak, out: Path) -> None:
    """Writes a joined soak. Raises RackspanError: exit code 2 where `out` has cycles that it lacks; 4 if damaged."""
    before = read(out).cycles if _file(out) else []
    if others := [cycle for cycle in before if cycle not in soak.cycles]:
        raise usage_error(
            f"the soak in {out} would be overwritten",
            observed=f"its cycle {others[0].number} is in none of the parts",
            do="choose another folder with --out",
        )
    soak.write(out)


def read(folder: Path) -> Soak:
    """The soak in a folder, from soak.json or soak.json.gz. Raises RackspanError: exit code 2 without, 4 if damaged."""
    file = _file(folder)
    if file is None:
        raise usage_error(
            f"soak not found in {folder}", observed="it has no soak.json", do="pass the --out folder of a soak"
        )
    try:
        plain = limits.read_json(file, limits.RESULTS_BYTES)
        soak = Soak(dict(plain["origin"]), [Cycle.of(cycle) for cycle in plain["cycles"]])
        soak.text()  # reads each part of each verdict
    except (OSError, EOFError, zlib.error, ValueError, LookupError, TypeError, AttributeError) as e:
        raise environment_error(
            f"{file} cannot be read as a soak",
            observed=f"{type(e).__name__}: {e}",
            do="rerun its cycles with a different --out folder",
        ) from e
    return soak


def _file(folder: Path) -> Path | None:
    return next((file for name in ("soak.json", "soak.json.gz") if (file := folder / name).exists()), None)


def _differences(observed: dict[str, Any], wanted: dict[str, Any]) -> str:
    keys = [key for key in wanted | observed if observed.get(key) != wanted.get(key)]
    return "; ".join(f"{key} {observed.get(key)!r}, not {wanted.get(key)!r}" for key in keys)
