"""The questions that open a page with faults on both Rackspan and stock Kafka: loss, stall and latency.

Each has an `answer` of one sentence, a `note` on how it was measured, and the data of one picture.
"""

from collections.abc import Sequence
from typing import Any

from spark_analysis.report import tuning, words
from spark_analysis.statistics.counts import is_answered

Part = dict[str, Any]
_NOISY = " (noisy: the machine was busy)"


def questions(parts: Sequence[Part]) -> list[dict[str, Any]]:
    """The questions that these runs answer, each from the last run that does."""
    scenes = [part for part in parts if part["outage"]]
    compared = [part for part in scenes if part["outage"].get("setups")]
    losses = [_loss(part) for part in compared if part["spec"].get("scene") != "power-cut"]
    cuts = [_power_cut(part) for part in compared if part["spec"].get("scene") == "power-cut"]
    stalls = [found for part in scenes if (found := _stall(part))]
    if not compared and not stalls:
        return []
    return [*losses[-1:], *cuts[-1:], *stalls[-1:], *_latency([part for part in parts if part["bench"]])]


def _loss(part: Part) -> dict[str, Any]:
    setups = part["outage"]["setups"]
    note = (
        "Each site has two of the four replicas, so acks=all with min.insync.replicas=2 can acknowledge within one "
        "site. Rackspan rejects writes until both sites are in sync or an operator accepts one."
    )
    if any(row["unclean_election"] for row in setups):
        note += " Stock Kafka needed an unclean election to continue."
    situation = "one site fell out of sync and the other lost its disks"
    return _of_setups(part, situation) | {"id": "loss", "question": "What was lost?", "note": note}


def _power_cut(part: Part) -> dict[str, Any]:
    file_system = part["spec"]["cluster"]["disks"]["file_system"]
    note = "Rackspan flushes before it acknowledges, and stock Kafka by default does not. "
    if file_system == "folder":
        situation = "a power cut of all racks was simulated"
        note += "The simulation assumes that flushed records survive. As root, real file systems test that."
    else:
        situation = "all racks lost power at once"
        note += f"Each broker's {file_system} file system was shut down without writing back its page cache."
    return _of_setups(part, situation) | {"id": "power-cut", "question": "What does a power cut lose?", "note": note}


def _of_setups(part: Part, situation: str) -> dict[str, Any]:
    setups = part["outage"]["setups"]
    begun, ended = (
        [s for s in part["outage"]["segments"] if s["kind"] == kind] for kind in ("fault-begin", "fault-end")
    )
    outcomes = "; ".join(map(_outcome, setups)).replace("Stock Kafka", "stock Kafka")
    return {
        "run": part["run_id"],
        "answer": f"When {situation}, {outcomes}.",
        "setups": setups,
        "events": [{"label": segment["label"], "at_s": segment["at_s"]} for segment in [*begun, *ended[-1:]]],
    }


def _outcome(row: dict[str, Any]) -> str:
    if row["lost"] is None:
        return f"{row['label']} was not checked"
    if row["lost"]:
        return f"{row['label']} lost {row['lost']:,} of {row['acknowledged']:,} acknowledged records"
    return f"{row['label']} lost none, but accepted no writes for {row['unavailable_s']:,.0f} s"


def _stall(part: Part) -> dict[str, Any] | None:
    """The first fault after which both clusters continued."""
    faults = part["outage"].get("stock", [])
    row = next((row for row in faults if row["stock"]["acknowledged"] and row["rackspan"]["acknowledged"]), None)
    if row is None:
        return None
    variants = [("Stock Kafka", "stock", row["stock"]), ("Rackspan", "baseline", row["rackspan"])]
    is_default = part["spec"].get("cluster", {}).get("profile") == "kafka-defaults"
    note = "The rack's brokers were killed once, on each cluster at the same time. Stock Kafka and Rackspan had the "
    note += "same producers" + (" and Kafka's default timeouts." if is_default else " and timeouts.")
    theirs = f"{words.seconds(row['stock']['longest_s'])} on stock Kafka"
    if tuned := row.get("tuned"):
        variants.insert(1, ("Stock Kafka, short sessions", "tuned", tuned))
        theirs += f", for {words.seconds(tuned['longest_s'])} on stock Kafka with short sessions,"
        note += (
            f" Short sessions are {tuning.named(tuned['settings'])}. Shorter ones reduce the stall further, but Kafka "
            "fences every broker that pauses for longer than its session."
        )
    bars = [
        {"label": label, "role": role, "value": waited["longest_s"], "text": words.seconds(waited["longest_s"])}
        for label, role, waited in variants
    ]
    noisy = _NOISY if part["spec"].get("cpu_busy", 0) > words.SATURATED else ""
    return {
        "id": "stall",
        "run": part["run_id"],
        "question": "How long did a failure stall writes?",
        "answer": f"When a rack crashed and enough racks remained, writes stalled for {theirs} and for "
        f"{bars[-1]['text']} on Rackspan{noisy}.",
        "note": note,
        "groups": [{"title": f"Slowest write with {row['label']}", "bars": bars}],
    }


def _latency(benchmarks: Sequence[Part]) -> list[dict[str, Any]]:
    """At most one question, from up to two benchmarks. A comparison with stock Kafka comes first."""
    measured = [(part, group) for part in reversed(benchmarks) if len((group := _group(part["bench"]))["bars"]) > 1]
    measured = sorted(measured, key=lambda each: each[1]["bars"][0]["role"] != "stock")[:2]
    if not measured:
        return []
    part, group = measured[0]
    *first, last = (f"{words.milliseconds(bar['value'])} with {bar['label']}" for bar in group["bars"])
    medians = f"{', '.join(first)} and {last}"
    notes = ["Bars show the median, each group on its own scale.", *_tuning(part["bench"]), _cpu_time(part["bench"])]
    if "no-flush" in (bar["role"] for bar in group["bars"]):
        notes.append("Only Rackspan's default waits for a flush, whose price depends on the disk.")
    noisy = _NOISY if part["bench"]["noisy"] else ""
    return [
        {
            "id": "latency",
            "run": part["run_id"],
            "question": "How long does a write take?",
            "answer": f"With {_situation(part['bench'])}, the median write took {medians}{noisy}.",
            "note": " ".join(filter(None, notes)),
            "groups": [group for _, group in measured],
        }
    ]


def _tuning(data: dict[str, Any]) -> list[str]:
    """Names the settings that each search chose."""
    labels = {mode["role"]: mode["label"] for mode in data["modes"]}
    return [
        f"For {labels[search['role']]}, the best of {len(search['tries'])} tries was "
        f"{tuning.named(search['best']) or 'the one without a change'}."
        for search in tuning.searches(data)
    ]


def _situation(data: dict[str, Any]) -> str:
    if fault := data["workload"]["fault"]:
        return "a follower paused" if fault["how"] == "pause" else f"{fault['target']} killed"
    distances = " and ".join(f"{ms:g}" for ms in sorted(set(data["rtt_ms"].values())))
    if not distances:
        return "no delay between racks"
    return f"two racks {distances} ms apart" if len(data["rtt_ms"]) == 1 else f"followers {distances} ms away"


def _group(data: dict[str, Any]) -> dict[str, Any]:
    part, modes = "fault" if data["fault"] else "quiet", {mode["role"]: mode for mode in data["modes"]}
    values = {(row["role"], row["per_thousand"]): row["value_us"] for row in data["pooled"] if row["part"] == part}
    bars = []
    tuned = [mode["role"] for mode in tuning.tuned_stock(data)]
    for role in (
        role for role in ("stock", *tuned, "no-flush", "baseline", "candidate") if is_answered(values.get((role, 500)))
    ):
        median, tail = values[role, 500], values.get((role, 990))
        text = words.milliseconds(median) + (f" (p99 {words.milliseconds(tail)})" if is_answered(tail) else "")
        bars.append(
            {"label": modes[role]["label"], "role": "tuned" if role in tuned else role, "value": median, "text": text}
        )
    title = _situation(data) + (", noisy" if data["noisy"] else "")
    if all(mode.get("distribution") == "rackspan" for mode in modes.values()):
        title = f"Rackspan, {title}"
    return {"title": title[0].upper() + title[1:], "bars": bars}


def _cpu_time(data: dict[str, Any]) -> str:
    ratio = (data["processor_time"] or {}).get("over_stock")
    if not ratio or not is_answered(ratio["estimate"]):
        return ""
    stock = "stock Kafka's" + (" without tuning" if tuning.tuned_stock(data) else "")
    return f"Rackspan's brokers used {ratio['estimate']:.1f} times the CPU time of {stock}."
