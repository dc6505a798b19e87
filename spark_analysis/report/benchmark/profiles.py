"""Each profiled mode compared with the baseline: methods, phases of requests, and the trees of the flame graphs."""

import math
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import groupby
from typing import Any

from spark_analysis.report.benchmark.raw import Raw
from spark_analysis.report.causes import CPU, PHASES

Row = dict[str, Any]
_BASELINE = "baseline"
# A difference counts from so many standard errors of its samples on, and from this share of the time of its kind.
_DEVIATIONS, _LEAST_SHARE = 3, 0.02
_METHODS_SHOWN, _LEAST_REQUESTS = 12, 10
# Frames that are narrower than this share of a flame graph are left out.
_LEAST_WIDTH = 0.01


def profiles(raw: Raw, modes: Sequence[Mapping[str, Any]]) -> list[Row]:
    """One entry for each mode that was profiled beside the baseline. Pairs of values have the mode's first."""
    ended = [e["data"] for e in raw.events if (e["kind"], e["name"], e["state"]) == ("phase", "profile", "end")]
    records = {(d["role"], d["pair"]): d["acked"] for d in ended if d["part"] == "stacks" and d["acked"]}
    stacks = [] if raw.stacks is None else [r for r in raw.stacks.to_pylist() if (r["role"], r["pair"]) in records]
    requests = [] if raw.requests is None else raw.requests.to_pylist()
    found = []
    for mode in (mode for mode in modes if mode["role"] != _BASELINE):
        roles = (mode["role"], _BASELINE)
        rounds = set.intersection(*({row["pair"] for row in stacks if row["role"] == role} for role in roles))
        totals = {role: sum(records[role, pair] for pair in rounds) for role in roles}
        rows = [row for row in stacks if row["role"] in roles and row["pair"] in rounds]
        cpu, waits = ([row for row in rows if (row["kind"] == CPU) == is_cpu] for is_cpu in (True, False))
        phases = _phases(requests, roles)
        if rows or phases:
            methods = [*_methods(cpu, totals, records), *_methods(waits, totals, records)]
            flames = {name: _tree(of, totals) for name, of in ((CPU, cpu), ("waits", waits)) if of}
            place = {"role": mode["role"], "mode": mode["label"], "rounds": len(rounds), "records": [*totals.values()]}
            found.append(place | {"methods": methods, "phases": phases, "flames": flames})
    return found


def _methods(rows: Sequence[Row], totals: Mapping[str, int], records: Mapping[tuple[str, int], int]) -> list[Row]:
    """The methods that differ most, clear ones first. A clear difference also has the same sign in every round."""
    grouped: defaultdict[tuple[str, str], list[Row]] = defaultdict(list)
    for row in rows:
        grouped[row["kind"], row["method"]].append(row)
    least = _LEAST_SHARE * max(_per_record(rows, totals), default=0) if rows else 0
    found: list[Row] = []
    for (kind, method), mine in grouped.items():
        ours, theirs = _per_record(mine, totals)
        error = math.sqrt(sum((row["us"] / totals[row["role"]]) ** 2 / max(1, row["events"]) for row in mine))
        by_round = [
            _per_record([row for row in mine if row["pair"] == pair], {role: records[role, pair] for role in totals})
            for pair in {row["pair"] for row in rows}
        ]
        is_steady = all((one - other) * (ours - theirs) > 0 for one, other in by_round)
        is_clear = is_steady and abs(ours - theirs) > max(_DEVIATIONS * error, least)
        found.append({"kind": kind, "method": method, "us": [ours, theirs], "more": ours - theirs, "clear": is_clear})
    return sorted(found, key=lambda row: (not row["clear"], -abs(row["more"]), row["method"]))[:_METHODS_SHOWN]


def _per_record(rows: Iterable[Row], records: Mapping[str, int]) -> list[float]:
    sums: defaultdict[str, float] = defaultdict(float)
    for row in rows:
        sums[row["role"]] += row["us"]
    return [sums[role] / number for role, number in records.items()]


def _phases(requests: Sequence[Row], roles: tuple[str, str]) -> list[Row]:
    """The APIs of which both modes had enough requests, the most frequent first."""
    of = {(row["role"], row["api"]): row for row in requests if row["requests"] >= _LEAST_REQUESTS}
    apis = Counter({api: row["requests"] for (role, api), row in of.items() if role == roles[0]})
    return [
        {"api": api, **{name: [of[role, api][name] for role in roles] for name in ("requests", *PHASES)}}
        for api, _ in apis.most_common()
        if (roles[1], api) in of
    ]


def _tree(rows: Sequence[Row], totals: Mapping[str, int]) -> Row:
    """Frames with their µs per record in both modes, their width and their callees.

    A stack is as wide as its larger value, so that code which only one mode runs is visible.
    """
    grouped: defaultdict[tuple[str, ...], list[Row]] = defaultdict(list)
    for row in rows:
        frames = [frame for frame, _ in groupby(row["stack"].split(";"))]
        grouped[(*frames, *([] if row["kind"] == CPU else [f"[{row['kind']}]"]))].append(row)
    stacks = sorted((frames, _per_record(mine, totals)) for frames, mine in grouped.items())
    return _frame("all", stacks, 0, _LEAST_WIDTH * sum(max(us) for _, us in stacks))


def _frame(name: str, stacks: Sequence[tuple[tuple[str, ...], list[float]]], depth: int, least: float) -> Row:
    deeper = groupby((stack for stack in stacks if len(stack[0]) > depth), key=lambda stack: stack[0][depth])
    callees = {callee: list(group) for callee, group in deeper}
    wide = [(callee, its) for callee, its in callees.items() if sum(max(us) for _, us in its) >= least]
    return {
        "name": name,
        "us": [sum(us[side] for _, us in stacks) for side in (0, 1)],
        "width": sum(max(us) for _, us in stacks),
        "calls": [_frame(callee, its, depth + 1, least) for callee, its in wide],
    }
