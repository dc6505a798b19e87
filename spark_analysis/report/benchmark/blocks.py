"""The blocks of a benchmark: which count, which are invalid and why, and how many of them each mode has."""

import math
import re
from collections.abc import Mapping, Sequence
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from spark_analysis.report.benchmark.rounds import CONTROLS, Variant
from spark_analysis.report.words import during
from spark_analysis.statistics.selection import Selected, not_selected
from spark_analysis.statistics.stats import MIN_PAIRS

QUIET, FAULT, RAMP = "quiet", "fault", "ramp"
# A send lag that grows by this share of its limit within a block will exceed it: the load client is saturated.
FALLING_BEHIND = 0.3
# A block that lacks more than this share of the records that its rate makes due was not recorded in full; where gaps
# are drawn at random, more than so many standard deviations of their number.
SHORT, DEVIATIONS = 0.05, 5
# Reasons that a busy machine causes. A late load client also leaves a block short of records.
_NOISE = re.compile(r"the CPUs were|stolen by the host|round-trip times|the load client|records were recorded")
_SHOWN = (
    *("block", "pair", "mode", "role", "part", "cpu_busy", "cpu_own", "steal", "isr", "rtt_off", "stalls"),
    *("brokers_cpu_s", "acked", "swaps"),
)


def evaluate_blocks(
    found: list[dict[str, Any]], lags: list[dict[str, Any]], due: Mapping[tuple[int, str], int], spec: dict[str, Any]
) -> list[dict[str, Any]]:
    """Every part of a block with the reasons that make it invalid, none for a valid one, and ``saturated``: how the
    mode saturated the machine by itself, empty where it did not. ``due`` has the records on file of each part of a
    block, whatever became of them.
    """
    lag = {(r["block"], r["part"]): r for r in lags}
    out = []
    for b in found:
        observed = lag.get((b["block"], b["part"]), {"records": 0})
        row = {k: b[k] for k in _SHOWN} | {k: observed.get(k) for k in ("records", "lag_p99_us", "lag_grew_us")}
        row |= {"seconds": (b["end_mono_ns"] - b["begin_mono_ns"]) / 1e9, "saturated": b["saturated"] or ""}
        row["invalid"] = _invalid(row, b["invalid"], spec, due.get((b["block"], b["part"]), 0))
        # What comes from outside makes a block invalid, whatever the mode did to the machine as well.
        out.append({**row, "saturated": "" if row["invalid"] else row["saturated"]})
    return _with_noisy(out) if spec.get("limits", {}).get("keep_noisy") else out


def _with_noisy(found: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """If noise has left a mode without a valid block, fewer than half of all, or too few for a verdict, lets the
    disturbed blocks count and moves their reasons to `noisy`.
    """

    def only_noise(block: dict[str, Any]) -> bool:
        return bool(block["invalid"]) and all(map(_NOISE.search, block["invalid"]))

    valid, noisy = [b for b in found if not b["invalid"]], list(filter(only_noise, found))
    measured = {(b["role"], b["part"] == FAULT) for b in valid}
    kept = [{**b, "invalid": [], "noisy": b["invalid"]} if only_noise(b) else b for b in found]
    is_little = len(noisy) <= len(valid) and all((b["role"], b["part"] == FAULT) in measured for b in noisy)
    return found if is_little and (_allow_verdict(found) or not _allow_verdict(kept)) else kept


def _allow_verdict(found: Sequence[Mapping[str, Any]]) -> bool:
    """True if the main comparisons and their controls have enough valid rounds, and invalid ones favour no mode."""
    for role, other in {"candidate": "baseline", "stock": "baseline", **CONTROLS}.items():
        ran = {name: {b["pair"] for b in found if b["role"] == name} for name in (role, other)}
        valid = {name: valid_rounds(found, name) for name in ran}
        lost = (Selected(name, len(ran[name]), len(ran[name] - valid[name])) for name in ran)
        if ran[role] and (
            len(valid[role] & valid[other]) < MIN_PAIRS or (role not in CONTROLS and not_selected(*lost))
        ):
            return False
    return True


def valid_rounds(found: Sequence[Mapping[str, Any]], role: str) -> set[int]:
    """The rounds in which a mode has a block without an invalid part."""
    mine = [b for b in found if b["role"] == role]
    return {b["pair"] for b in mine} - {b["pair"] for b in mine if b["invalid"]}


def _invalid(row: dict[str, Any], recorded: list[str] | None, spec: dict[str, Any], due: int) -> list[str]:
    """Reasons recorded by the run about its machine, and reasons from the records of the load client."""
    reasons = [] if recorded is not None else ["the run did not record the machine's validity checks"]
    if not row["records"]:
        reasons.append("no record was sent")
    elif not spec.get("ramp") and not row["saturated"]:  # a ramp looks for the rate that its load client cannot send
        reasons += _late(row, spec["limits"]["send_lag_p99_ms"]) + _short(due, row["seconds"], spec["load"])
    return reasons + (recorded or [])


def _late(row: dict[str, Any], limit_ms: float) -> list[str]:
    """The reason why the latencies may be those of the load client; none if it was on time."""
    if row["lag_p99_us"] / 1000 > limit_ms:
        return [f"the load client was late: send lag p99 {row['lag_p99_us'] / 1000:.1f} ms"]
    if row["lag_grew_us"] is not None and row["lag_grew_us"] / 1000 > limit_ms * FALLING_BEHIND:
        return [f"the load client fell behind: its send lag grew by {row['lag_grew_us'] / 1000:.1f} ms"]
    return []


def _short(due: int, seconds: float, load: Mapping[str, Any]) -> list[str]:
    """The reason why the latencies may be those of a part of the records: others that were due are not on file."""
    if load.get("unanswered_kib"):  # a closed loop goes as fast as it gets
        return []
    about = load["rate"] * seconds
    margin = DEVIATIONS * math.sqrt(about) if load.get("arrivals") == "poisson" else 1 + SHORT * about
    return [f"{due:,} of about {about:,.0f} records were recorded"] if due < about - margin else []


def selected(found: Sequence[Mapping[str, Any]], modes: Sequence[Mapping[str, Any]]) -> dict[Variant, Selected]:
    """Of each mode and part the blocks that ran, and those that do not count as measured. A round of the run in which
    the mode has no block counts as one that ran and is invalid.
    """
    rounds = {b["pair"] for b in found}
    of_every_mode = [b["part"] for b in found if b["part"] in (QUIET, FAULT)]  # steps of rates differ from mode to mode
    out = {}
    for mode in modes:
        mine = [b for b in found if b["role"] == mode["role"]]
        for part in dict.fromkeys([*of_every_mode, *(b["part"] for b in mine)]):
            blocks = [b for b in mine if b["part"] == part]
            missing = len(rounds - {b["pair"] for b in (blocks if part == FAULT else mine)})
            label = mode["label"] + during(part)
            itself = frozenset(b["pair"] for b in blocks if b["saturated"])
            invalid = sum(bool(b["invalid"]) for b in blocks) + missing
            out[mode["role"], part] = Selected(label, len(blocks) + missing, invalid, itself, missing)
    return out


def spoilt(found: Sequence[Mapping[str, Any]]) -> set[int]:
    """The blocks with an invalid part besides their fault. A lower step of a ramp cannot stand for an invalid one."""
    return {b["block"] for b in found if b["invalid"] and b["part"] != FAULT}


def selected_ramps(found: Sequence[Mapping[str, Any]], modes: Sequence[Mapping[str, Any]]) -> dict[Variant, Selected]:
    """As `selected`, with all steps of a block as one part, RAMP."""
    invalid, saturated = spoilt(found), {b["block"] for b in found if b["saturated"]}
    ramps = [
        {**step, "part": RAMP, "invalid": block in invalid, "saturated": block in saturated}
        for block, step in {b["block"]: b for b in found}.items()
    ]
    return selected(ramps, modes)


def counted(selection: Mapping[Variant, Selected]) -> list[dict[str, Any]]:
    """The same as rows for the document."""
    return [
        {"role": role, "part": part, "mode": of.label, "ran": of.ran, "invalid": of.invalid}
        | {"saturated": len(of.saturated), "missing": of.missing}
        for (role, part), of in selection.items()
    ]


def swaps(found: Sequence[Mapping[str, Any]], modes: Sequence[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Of each mode whose blocks counted them: the swaps of electable sets in its valid blocks, and their seconds."""
    known = [b for b in found if b["swaps"] is not None and not b["invalid"]]
    return [
        {"mode": mode["label"], "swaps": sum(b["swaps"] for b in mine), "seconds": sum(b["seconds"] for b in mine)}
        for mode in modes
        if (mine := [b for b in known if b["role"] == mode["role"]])
    ]


def slowest(table: pa.Table, found: Sequence[Mapping[str, Any]], columns: Sequence[str]) -> pa.Table:
    """Counts in which each value of a block that saturated the machine is infinite: no result is slower."""
    places = [f"{b['block']} {b['part']}" for b in found if b["saturated"]]
    if not places:
        return table
    place = pc.binary_join_element_wise(table["block"].cast(pa.string()), table["part"], " ")
    is_slowest = pc.is_in(place, pa.array(places, pa.string()))
    for name in columns:
        values = pc.if_else(is_slowest, pa.scalar(math.inf, pa.float64()), table[name].cast(pa.float64()))
        table = table.set_column(table.column_names.index(name), name, values)
    return table
