"""Numbers and findings as text; every number comes from the document."""

import math
import re
from typing import Any

import numpy as np

from spark_analysis.statistics.verdict_words import NOT_ENOUGH, NOT_HERE

REFUSALS_SHOWN = 2
NO_ANSWER = "no response"
SATURATED_ITSELF = "saturated"
NOT_ENOUGH_SAMPLES = "not enough samples"
# Above this share of CPU time in use, waiting for a CPU outweighs the work itself.
SATURATED = 0.9
# Logarithms of ratios so far apart disagree; so near each other they are the same when they are printed.
_DISAGREES, _ROUNDED = math.log(1.05), 0.002


def count(number: int) -> str:
    """12345 as 12,345."""
    return f"{number:,}"


def records(number: int) -> str:
    """A number of records."""
    return f"{number:,} record" + ("" if number == 1 else "s")


def answers(segment: dict[str, Any]) -> str:
    """When acknowledgements ended (for a fault) or came (for anything else) after a moment."""
    fault = segment["kind"] == "fault-begin"
    value = segment["last_ack_after_s" if fault else "first_ack_after_s"]
    return "none" if value is None else f"{'last' if fault and segment['refused'] else 'first'} after {seconds(value)}"


def predicted(cell: dict[str, str] | None) -> str:
    """Words for what was predicted for acks=all of a topic when racks lose their power."""
    if cell is None:
        return "not known"
    said = {"yes": "", "no": "not ", "unknown": "possibly "}
    kept = {"yes": "nothing", "no": "acknowledged records", "unknown": "acknowledged records possibly"}
    return f"{said[cell['writable']]}writable, {said[cell['readable']]}readable, {kept[cell['safe']]} lost"


def milliseconds(us: float | None) -> str:
    """Microseconds as ms with about three digits, or the text for a percentile that the sample does not carry, or at
    which records have no answer.
    """
    if us is None:
        return NOT_ENOUGH_SAMPLES
    if math.isinf(us):
        return NO_ANSWER
    ms = us / 1000
    digits = 0 if ms >= 100 else 1 if ms >= 10 else 2
    return f"{ms:,.{digits}f} ms"


def latency(row: dict[str, Any]) -> str:
    """The latency of one percentile of a mode; one that is infinite since the mode saturated the machine says so."""
    late = row["value_us"] is not None and math.isinf(row["value_us"]) and row.get("saturated")
    return SATURATED_ITSELF if late else milliseconds(row["value_us"])


def seconds(value: float | None) -> str:
    """Seconds with two digits, or a dash."""
    return "-" if value is None else f"{value:,.2f} s"


def percentile(per_thousand: float) -> str:
    """500 as p50, 999.9 as p99.99."""
    return f"p{per_thousand / 10:g}"


def ratio(value: float | None) -> str:
    """A ratio with two digits."""
    return number(value) if value is None or math.isinf(value) else f"{value:.2f}"


def verdict(stored: str) -> str:
    """A verdict or its note for readers, to whom the stored "not shown" would mean "omitted"."""
    return re.sub(r"(^|: )not shown(?=[:,])", r"\1inconclusive", stored)


def outcome(row: dict[str, Any]) -> str:
    """The outcome with its cause: TIMEOUT (NOT_ENOUGH_RACKS)."""
    return f"{row['outcome']} ({row['cause']})" if row["cause"] else str(row["outcome"])


def durability(data: dict[str, Any]) -> str:
    """One sentence on lost records."""
    totals = data["totals"]
    if data["state"] == "not checked":
        return "Data loss was not checked: the topic was not read back to its end."
    others = [*data["unchecked_topics"], *(f"producer {name}" for name in data["without_acks"])]
    part = f" (not checked: {', '.join(others)})" if others else ""
    part = f" on Rackspan{part}" if "on_stock" in data else part
    if not totals["acknowledged"]:
        return f"Data loss is unknown: no record was acknowledged{part}."
    if totals["lost"]:
        return f"LOST: {count(totals['lost'])} of the {count(totals['acknowledged'])} acknowledged records{part}."
    return f"None of the {count(totals['acknowledged'])} acknowledged records was lost{part}."


def outage_findings(data: dict[str, Any]) -> list[str]:
    """Findings of one outage run, the most important first."""
    if "setups" in data:
        return list(map(_setup, data["setups"]))
    out = [durability(data["durability"])]
    for segment in data["segments"]:
        what, refused = segment["label"], segment["refused"]
        if segment["kind"] == "fault-begin":
            named = ", ".join(
                f"{count(r['records'])} {r['name']} (the first after {seconds(r['first_after_s'])})"
                for r in segment["refusals"][:REFUSALS_SHOWN]
            )
            others = sum(r["records"] for r in segment["refusals"][REFUSALS_SHOWN:])
            rest = f" and {count(others)} with other errors" if others else ""
            refusals = f"{records(refused)} failed before the next change: {named}{rest}"
            out.append(f"With {what} at {seconds(segment['at_s'])}, {refusals if refused else 'no record failed'}.")
        elif segment["kind"] == "config":
            again = segment["first_ack_after_s"]
            came = "no acknowledgement followed" if again is None else f"writes resumed after {seconds(again)}"
            after = f"{came}, " if _lowered(segment["data"]) or again is None else ""
            out.append(f"{what}: {after}{records(segment['acknowledged'])} acknowledged until the next change.")
    back = next((s["at_s"] for s in data["segments"] if s["kind"] == "fault-end"), None)
    in_sync = next((s["at_s"] for s in data["segments"] if s["kind"] == "isr-restored"), None)
    if back is not None and in_sync is not None and in_sync >= back:
        out.append(f"Every replica was in sync again {seconds(in_sync - back)} after the fault was healed.")
    return out


def _setup(row: dict[str, Any]) -> str:
    settings = ", ".join(f"{name}={value}" for name, value in row["settings"].items() if name not in row["label"])
    lost = "an unknown number" if row["lost"] is None else count(row["lost"])
    return (
        f"{row['label']}{f' with {settings}' if settings else ''} lost {lost} of {count(row['acknowledged'])} "
        f"acknowledged records{', after an unclean election' if row['unclean_election'] else ''}. It acknowledged "
        f"nothing for {row['unavailable_s']:g} s, and rejected writes for {row['rejected_s']:g} s of that time."
    )


def outage_summary(segments: list[dict[str, Any]]) -> str:
    """Plain sentences on whether writes continued after each fault, and when a lowered setting resumed them."""
    sentences, down, stopped = [], [], False
    for segment in segments:
        label = segment["label"]
        if segment["kind"] == "fault-begin":
            down.append(label.removesuffix(" down"))
            # Writes count as continuing if they were still acknowledged in the last quarter of the segment.
            last = segment["last_ack_after_s"]
            stopped = last is None or last < 0.75 * (segment["until_s"] - segment["at_s"])
            state = f"{' and '.join(down)} down" if label.endswith(" down") else label
            sentences.append(f"With {state}, {_writes(segment, stopped)}.")
        elif segment["kind"] == "fault-end" and label.removesuffix(" back") in down:
            down.remove(label.removesuffix(" back"))
        elif segment["kind"] == "config" and stopped and _lowered(segment["data"]) and segment["acknowledged"]:
            sentences.append(f"They resumed {seconds(segment['first_ack_after_s'])} after the change {label}.")
            stopped = False
    return " ".join(sentences)


def _writes(segment: dict[str, Any], stopped: bool) -> str:
    if not stopped:
        failed = f" ({records(segment['refused'])} failed)" if segment["refused"] else ""
        return f"writes continued{failed}"
    if not segment["refusals"]:
        return "writes stopped"
    return f"writes failed{', mostly' if segment['refusals'][1:] else ''} with {segment['refusals'][0]['name']}"


def _lowered(data: dict[str, Any]) -> bool:
    before, now = data.get("from"), data.get("to")
    return isinstance(now, int) and (before is None or (isinstance(before, int) and now < before))


def trials(row: dict[str, Any]) -> str:
    """The heading of a benchmark that was run several times."""
    return f"{row['name']}: {len(row['runs'])} trials, each on a fresh cluster"


def trials_findings(name: str, number_of: int, goals: list[dict[str, Any]], modes: list[dict[str, Any]]) -> list[str]:
    """Findings on the goals over several trials; one sentence where none was measured."""
    findings = [f"{name}, {number_of} trials: {_goal(row, modes)}" for row in goals]
    return findings or [f"{name}, {number_of} trials: none of its goals was measured."]


def during(part: str) -> str:
    """The end of a phrase on the time of a fault or on a step of a ramp; empty for any other time."""
    if part.startswith("rate-"):
        return f" at {float(part.removeprefix('rate-')):,.10g} records/s"
    return " during the fault" if part == "fault" else ""


def labelled(mode: str, part: str) -> str:
    """A mode in a table, with the part of its blocks."""
    return mode + ("," + during(part) if during(part) else "")


def machine(data: dict[str, Any]) -> str:
    """CPU use during the blocks and its effect on the numbers; empty where it was not recorded."""
    if data["cpu_busy"] is None:
        return ""
    text = f"The machine's CPUs were {data['cpu_busy']:.0%} busy in the median block"
    if data["cpu_busy"] < SATURATED:
        return f"{text}."
    return (
        f"{text}: it was saturated, and these latencies reflect queueing on the machine rather than the effect of a "
        "mode."
    )


def short_name(name: str) -> str:
    """The name of a workload without the digest that the verdict adds for the build."""
    return re.sub(r"-[0-9a-f]{8}$", "", name)


def load_title(workload: dict[str, Any]) -> str:
    """Such as "latency: 311 records/s of 200 bytes, with a consumer"."""
    load, ramp = workload["load"], workload.get("ramp")
    size = "" if load.get("payload_file") else f" of {count(load['size'])} bytes"
    if load.get("unanswered_kib") and ramp:
        records = f"records{size} at full speed"
    else:
        rates = [ramp["rates"][0], ramp["rates"][-1]] if ramp else [load["rate"]]
        records = f"{' to '.join(f'{rate:,.10g}' for rate in rates)} records/s{size}"
    parts = [f"{short_name(workload['name'])}: {records}"]
    if workload.get("consume"):
        groups = workload.get("consumers")
        parts.append(f"with {'share' if groups.get('share') else 'consumer'} groups" if groups else "with a consumer")
    if fault := workload.get("fault"):
        parts.append(f"with brokers {'paused' if fault['how'] == 'pause' else 'killed'}")
    return ", ".join(parts)


def bench_findings(data: dict[str, Any]) -> list[str]:
    """Findings of one benchmark run: candidate against baseline, then the goals, then the noise."""
    out = [_against_baseline(data, part, q) for part in ("quiet", "fault") for q in (500, 990)]
    out += [_capacity(row, data["workload"]) for row in (data["knee"]["capacity"] if data.get("knee") else [])]
    if counted := [f"{r['swaps']:,} in {r['seconds']:,.0f} s of {r['mode']}" for r in data.get("swaps", [])]:
        out.append(f"Electable set swaps: {'; '.join(counted)}.")
    out += [_goal(row, data["modes"]) for row in measured(data["goals"])]
    if lacking := sorted({r["id"] for r in data["goals"] if r["estimate"] is None and r["verdict"] == NOT_ENOUGH}):
        out.append(f"Some goals of {', '.join(lacking)} are left out: {NOT_ENOUGH}.")
    for r in data["ratios"]:
        if r["role"] == "control" and r["per_thousand"] in (500, 990) and r["low"] is not None:
            of = percentile(r["per_thousand"]) + during(r["part"])
            out.append(f"{_label(data, 'baseline')} compared with itself, {of}: {span(r)} (noise).")
    return [sentence for sentence in out if sentence]


def measured(goals: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """The goals that the run measured, including those whose value is withheld for a reason such as lost records."""
    return [
        row
        for row in goals
        if not row["verdict"].startswith(NOT_HERE) and (row["estimate"] is not None or row["verdict"] != NOT_ENOUGH)
    ]


def _label(data: dict[str, Any], role: str) -> str:
    return str(next(m["label"] for m in data["modes"] if m["role"] == role))


def _against_baseline(data: dict[str, Any], part: str, per_thousand: int) -> str:
    """One percentile of candidate and baseline; empty where the samples do not carry it."""
    key = ("candidate", part, per_thousand)
    found = next((r for r in data["ratios"] if (r["role"], r["part"], r["per_thousand"]) == key), None)
    if found is None:
        return ""
    values = {r["role"]: r for r in data["pooled"] if (r["part"], r["per_thousand"]) == (part, per_thousand)}
    name = "Median" if per_thousand == 500 else "99th percentile"
    latencies = [f"{latency(values[role])} with {_label(data, role)}" for role in ("candidate", "baseline")]
    span = "" if found["low"] is None else f", 95 % interval {number(found['low'])} to {number(found['high'])}"
    middle = number(found["estimate"])
    of = made_of(found, *(values[role]["value_us"] for role in ("candidate", "baseline")))
    result = verdict(found["verdict"])
    return f"{name} latency{during(part)}: {latencies[0]}, {latencies[1]}; ratio {middle}{of}{span}: {result}."


def made_of(row: dict[str, Any], above: float | None, below: float | None) -> str:
    """The ratios of the rounds, whose middle a ratio is, where the values of all rounds together give another one: they
    are more than a twentieth apart, or one is above 1 and the other below. Else empty.
    """
    estimate = row["estimate"]
    if not row["by_round"] or not estimate or not above or not below or math.isinf(above + below + estimate):
        return ""
    together, middle = math.log(above / below), math.log(estimate)
    if abs(together - middle) <= _DISAGREES and (together * middle >= 0 or abs(together - middle) <= _ROUNDED):
        return ""
    return f" (the median of the per-round ratios {', '.join(ratio(value) for value in sorted(row['by_round']))})"


def _capacity(row: dict[str, Any], workload: dict[str, Any]) -> str:
    """The highest throughput of a mode; a lower bound where its knee was not reached."""
    if workload["load"].get("unanswered_kib") and row["ended"] == row["rounds"]:
        # A closed loop reaches its maximum at any higher rate, so its sustained steps say nothing.
        return f"{row['mode']}: {count(round(row['per_s']))} records/s at full speed."
    more = "" if row["ended"] == row["rounds"] else " or more: its knee was not reached in every round"
    knee = (
        f"sustained up to {count(round(row['knee_rate']))} records/s" if row["knee_rate"] else "no rate was sustained"
    )
    return f"{row['mode']}: {count(round(row['per_s']))} responses/s at most{more}; {knee}."


def goal_name(row: dict[str, Any], modes: list[dict[str, Any]]) -> str:
    """The ratio that a goal is about, with the label of the candidate where there is one."""
    label = next((m["label"] for m in modes if m["role"] == "candidate"), "candidate")
    return str(row["what"].replace("candidate", label))


def _goal(row: dict[str, Any], modes: list[dict[str, Any]]) -> str:
    middle = "not measured" if row["estimate"] is None else number(row["estimate"])
    span = "" if row["low"] is None else f", 95 % interval {number(row['low'])} to {number(row['high'])}"
    note = f" ({verdict(row['note'])})" if row["note"] else ""
    return f"{row['id']} {goal_name(row, modes)}: {middle}{span}: {verdict(row['verdict'])}{note}."


def number(value: float | None) -> str:
    """A ratio with two or three significant digits: 0.842, 0.00071; the sign of infinity for no answer."""
    if value is None:
        return "-"
    if math.isinf(value):
        return "∞" if value > 0 else "-∞"
    return f"{value:.3f}" if abs(value) >= 0.1 else np.format_float_positional(value, 2, fractional=False, trim="-")


def short(value: float) -> str:
    """A value with three significant digits and a comma between thousands; the sign of infinity for no answer."""
    return "∞" if math.isinf(value) else f"{float(f'{value:.3g}'):,.10g}"


def share(part: int, of: int) -> str:
    """A number of records as a share of all, with two decimals; 100.00 % is all of them."""
    if not of:
        return "0.00 %"
    shown = f"{100 * part / of:.2f} %"
    return "less than 100 %" if part < of and shown == "100.00 %" else shown


def chance(value: float | None) -> str:
    """A p with two digits."""
    return "-" if value is None else "< 0.001" if value < 0.001 else f"{value:.2g}"


def noise(row: dict[str, Any]) -> str:
    """The noise of a row, as text: a factor, or a share or ms where the row is about one."""
    if row["noise"] is None:
        return "not known"
    additive = row.get("unit", "ratio") != "ratio"
    return f"±{number(row['noise'])}" if additive else f"×{number(row['noise'])}"  # noqa: RUF001


def span(row: dict[str, Any]) -> str:
    """The ends of a ratio's interval, or a dash."""
    return "-" if row["low"] is None else f"{number(row['low'])} to {number(row['high'])}"


def method(row: dict[str, Any]) -> str:
    """The method behind a ratio, as text."""
    return "rounds" if row["method"] == "per round" else "pooled"
