"""Results of a soak so far: cycles and their verdicts, as tables and as JSON."""

import json
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from harness.common import markdown
from harness.common.atomic_files import write_aside
from harness.common.errors import Exit
from harness.common.own_files import require_own
from harness.soak.schedule import MINIMUMS, ScheduledFault
from harness.soak.variants import WORDS

SIGNATURES = {"soak.json": r'(?s)"cycles": .*"anomalies": ', "soak.md": r"\| longest silence"}
_TOTALS = ("sent", "acknowledged", "refused", "unknown")


@dataclass
class Cycle:
    """One cycle: what was done to the cluster, and the verdict."""

    number: int
    run: str
    faults: list[ScheduledFault]
    verdict: dict[str, Any]

    @classmethod
    def of(cls, plain: dict[str, Any]) -> Cycle:
        """Reads a cycle that was written as JSON."""
        verdict = {key: value for key, value in plain.items() if key not in ("cycle", "faults")}
        return cls(plain["cycle"], plain["run"], [ScheduledFault(**f) for f in plain["faults"]], verdict)

    @classmethod
    def stuck(cls, number: int, run: str, faults: list[ScheduledFault], partitions: list[str]) -> Cycle:
        """A cycle that ended because these partitions needed an operator; its records were not read back."""
        verdict = {
            "verdict": "anomalies",
            "counts": {"needs-operator": len(partitions)},
            "totals": dict.fromkeys((*_TOTALS, "longest_silence_ms"), 0),
            "unread": [f"all records, because there was no leader of {', '.join(partitions)}"],
        }
        return cls(number, run, faults, verdict)

    def add_internal_logs(self, equal: dict[str, bool]) -> None:
        """Adds whether the replicas of each internal partition were equal after this cycle."""
        self.verdict["internal_logs"] = equal
        if different := sum(not same for same in equal.values()):
            self.verdict["verdict"] = "anomalies"
            self.verdict["counts"] = self.verdict["counts"] | {"divergent-internal-logs": different}

    def add_compared_bytes(self, compared: dict[str, Any]) -> None:
        """Adds the result of comparing the replicas of this cycle's topics byte for byte."""
        self.verdict["compared_bytes"] = compared
        if compared["different"]:
            self.verdict["verdict"] = "anomalies"
            self.verdict["counts"] = self.verdict["counts"] | {"divergent-bytes": len(compared["different"])}

    def add_disk_checks(self, checks: list[dict[str, Any]]) -> None:
        """Adds what the racks had on their own disks after each power cut of all racks."""
        if checks:
            self.verdict["disk_checks"] = checks
        if few := sum(check["few"] for check in checks):
            self.verdict["verdict"] = "anomalies"
            self.verdict["counts"] = self.verdict["counts"] | {"unflushed-ack": few}

    def plain(self) -> dict[str, Any]:
        """Plain data for JSON."""
        return {"cycle": self.number, "run": self.run, "faults": [f.plain() for f in self.faults], **self.verdict}

    @property
    def good(self) -> bool:
        """True if everything was read and nothing was wrong; what one cycle did not try others may."""
        state = self.verdict["verdict"]
        return state == "ok" or (state == "unknown" and not self.verdict.get("unread"))

    @property
    def anomalies(self) -> int:
        """Number of anomalies found."""
        return sum(self.verdict["counts"].values())

    def lines(self) -> list[str]:
        """The outcome, what was not checked, and what elections lost. Few cycles try each promise; that is no outcome
        of a cycle but of the soak.
        """
        found = ", ".join(f"{number} {kind}" for kind, number in self.verdict["counts"].items())
        outcome = f"anomalies ({found})" if self.anomalies else "no anomaly" if self.good else "unknown"
        lines = [f"{outcome}, {self.verdict['totals']['acknowledged']} acknowledged"]
        lines += [_relayed([self.verdict["relay"]])] if "relay" in self.verdict else []
        lines += [f"not checked: {what}" for what in self.verdict.get("unread", ())]
        return [*lines, *filter(None, [lost_to_elections([self.verdict])])]


@dataclass
class Soak:
    """All cycles so far, and what they follow from: options, the build of the distribution, the checker."""

    origin: dict[str, Any]
    cycles: list[Cycle] = field(default_factory=list)

    @property
    def good(self) -> bool:
        """True if every cycle was evaluated and nothing was wrong."""
        return all(c.good for c in self.cycles)

    @property
    def exit_code(self) -> Exit:
        """FAILED after an anomaly; UNKNOWN where a cycle could not be evaluated, or nothing was acknowledged in all,
        or the relay was on and never used.
        """
        if any(c.anomalies for c in self.cycles):
            return Exit.FAILED
        acknowledged = _sums(self.cycles)["totals"]["acknowledged"]
        return Exit.OK if self.good and acknowledged and not self.has_unused_relay else Exit.UNKNOWN

    @property
    def has_unused_relay(self) -> bool:
        """True if the relay was on, and no follower copied from a rack-mate."""
        return "relay" in self.origin and not any(c.verdict.get("relay", {}).get("bytes") for c in self.cycles)

    @property
    def exposure(self) -> dict[str, int]:
        """Number of times that each promise was tried in all cycles."""
        sums: Counter[str] = Counter()
        for cycle in self.cycles:
            sums.update(cycle.verdict.get("exposure", {}))
        return dict(sums)

    @property
    def untried(self) -> list[str]:
        """Promises of some cycle that were tried in none."""
        missing = {rule for c in self.cycles for rule in c.verdict.get("untried", ())}
        return [rule for rule, number in self.exposure.items() if rule in missing and not number]

    def plain(self) -> dict[str, Any]:
        """Plain data for JSON."""
        return {
            "origin": self.origin,
            "cycles": [c.plain() for c in self.cycles],
            "exposure": self.exposure,
            "untried": self.untried,
            "faults": dict(sorted(Counter(f.kind for c in self.cycles for f in c.faults).items())),
            **_sums(self.cycles),
        }

    def write(self, out: Path) -> None:
        """Writes soak.json and soak.md."""
        require_own(out, SIGNATURES)
        write_aside(out / "soak.json", json.dumps(self.plain(), indent=1) + "\n")
        write_aside(out / "soak.md", f"{self.text()}\n")

    def text(self) -> str:
        """Options, tables, the promises that nothing tried, and what elections lost of acks=min.insync.replicas."""
        never = f"never exercised, so this soak did not test: {', '.join(self.untried)}" if self.untried else ""
        lost = lost_to_elections([c.verdict for c in self.cycles])
        tables = (self.by_kind(), self.table(), self.tried())
        sentences = (self.variants(), self.cleanup(), self.compared_bytes(), self.internal_logs(), self.relay())
        return "\n\n".join(filter(None, (self.options(), *tables, *sentences, self.disk_checks(), never, lost)))

    def variants(self) -> str:
        """The sentence on the cycles with a variant of the load; empty where there were none."""
        found = {name: [str(c.number) for c in self.cycles if c.verdict.get("variant") == name] for name in WORDS}
        return "; ".join(f"cycles with {WORDS[name]}: {', '.join(cycles)}" for name, cycles in found.items() if cycles)

    def compared_bytes(self) -> str:
        """The sentence on the replicas of the cycles' topics; empty for a soak that did not compare their bytes."""
        compared = [c.verdict["compared_bytes"] for c in self.cycles if "compared_bytes" in c.verdict]
        partitions, size = (sum(one[name] for one in compared) for name in ("partitions", "bytes"))
        different = ", ".join(f"{log} at offset {at}" for one in compared for log, at in one["different"].items())
        counts = f"partitions compared byte for byte: {partitions}, with {size} bytes in all replicas"
        return f"{counts}; with different replicas: {different or 'none'}" if compared else ""

    def disk_checks(self) -> str:
        """The sentence on power cuts of all racks; empty where there were none."""
        checks = [check for c in self.cycles for check in c.verdict.get("disk_checks", ())]
        checked, few = (sum(check[name] for check in checks) for name in ("checked", "few"))
        counts = f"acknowledged records looked up in each rack: {checked}; on the disks of too few racks: {few}"
        return f"power cuts of all racks: {len(checks)}; {counts}" if checks else ""

    def relay(self) -> str:
        """The sentence on the use of the relay; empty where it was off."""
        if "relay" not in self.origin:
            return ""
        used = _relayed([c.verdict["relay"] for c in self.cycles if "relay" in c.verdict])
        return f"the relay was on but never used, so the result is unknown; {used}" if self.has_unused_relay else used

    def cleanup(self) -> str:
        """The sentence on saturated cycles; empty where there were none."""
        totals = [c.verdict["totals"] for c in self.cycles if "removed_by_retention" in c.verdict["totals"]]
        deleted, compacted = (sum(t.get(f"removed_by_{how}", 0) for t in totals) for how in ("retention", "compaction"))
        removed = f"retention removed {deleted} acknowledged records, and compaction {compacted}"
        return f"saturated cycles: {len(totals)}; {removed}" if totals else ""

    def internal_logs(self) -> str:
        """The sentence on the last comparison of each cluster; empty where there was none."""
        compared = [one for c in self.cycles for one in c.verdict.get("internal_logs", {}).items()]
        different = ", ".join(log for log, same in compared if not same) or "none"
        return (
            f"internal partitions compared: {len(compared)}; with different replicas: {different}" if compared else ""
        )

    def options(self) -> str:
        """The origin in one line, without the kinds of fault: the table has those."""
        return "; ".join(f"{key.replace('_', ' ')} {value}" for key, value in self.origin.items() if key != "kinds")

    def tried(self) -> str:
        """Number of times that each promise was tried, as a table in Markdown; empty where no cycle says it."""
        rows = []
        for rule, number in self.exposure.items():
            cycles = sum(1 for c in self.cycles if c.verdict.get("exposure", {}).get(rule))
            rows.append([rule, str(number), str(cycles)])
        return markdown.table(["promise broken by", "tried", "in cycles"], rows) if rows else ""

    def table(self) -> str:
        """Cycles as a table in Markdown."""
        head = ["cycle", "faults", "sent", *_TOTALS[1:], "anomalies", "longest silence"]
        rows = [_row([str(c.number), ", then ".join(map(words, c.faults))], [c]) for c in self.cycles]
        return markdown.table(head, [*rows, _row(["all", ""], self.cycles)])

    def by_kind(self) -> str:
        """Kinds of fault as a table in Markdown, each with all cycles that had it."""
        head = ["fault", "times", "cycles", *_TOTALS, "anomalies", "longest silence"]
        rows = []
        times = Counter(f.kind for c in self.cycles for f in c.faults)
        for kind, number in sorted(times.items()):
            with_it = [c for c in self.cycles if kind in {f.kind for f in c.faults}]
            rows.append(_row([kind.replace("_", " "), str(number), str(len(with_it))], with_it))
        return markdown.table(head, [*rows, _row(["all", str(times.total()), str(len(self.cycles))], self.cycles)])


def _relayed(counts: Sequence[dict[str, Any]]) -> str:
    fallbacks = sum((Counter(one["fallbacks"]) for one in counts), Counter[str]())
    reasons = ", ".join(f"{number} {reason}" for reason, number in sorted(fallbacks.items())) or "none"
    return f"bytes copied from relays: {sum(one['bytes'] for one in counts)}; fallbacks to the leader: {reasons}"


def lost_to_elections(verdicts: Sequence[dict[str, Any]]) -> str:
    """The sentence on records acknowledged with acks=min.insync.replicas; empty where there were none."""
    acknowledged = sum(v["totals"].get("acknowledged_by_quorum", 0) for v in verdicts)
    lost = sum(v.get("allowed", {}).get("lost-to-election", 0) for v in verdicts)
    by_set = sum(v["totals"].get("acknowledged_by_set", 0) for v in verdicts)
    if by_set:
        return f"{by_set} records acknowledged with acks=min.insync.replicas by an electable set: none may be lost"
    if not acknowledged:
        return ""
    records = f"{lost} of {acknowledged} records acknowledged with acks=min.insync.replicas"
    return f"{records} were lost to elections, which level 1 allows"


def words(fault: ScheduledFault) -> str:
    """A fault in words."""
    tail = "" if fault.tail == "none" else f" ({fault.tail} tail)"
    if fault.what == "blackout":
        disks = ", and all but one of the required racks lose their disks" if fault.loses else ""
        return f"power cut of all racks, checked in the order {fault.order}{disks}"
    if fault.order:
        return _outage_words(fault) + tail
    if fault.what == "cut_behind_pause":
        return f"rack {fault.other} paused, power cut of rack {fault.target}{tail}"
    if fault.what == "kill_ahead":
        return f"rack {fault.target} killed while its followers are paused"
    if fault.what == "lose_rack":
        return f"rack {fault.target} loses every disk" + (", all nodes crash" if fault.whom == "all" else "")
    if fault.what == "switch_relay":
        return "the relay is switched off and on"
    if fault.whom == "relay":
        return f"{fault.what.replace('_', ' ')} relay in rack {fault.target}{tail}"
    if fault.what == "lose_controller":
        return "the active controller loses its disk"
    if fault.what == "delete_records":
        return f"rack {fault.target} misses a deletion, and returns first after a crash of the others"
    if fault.what == "outlast_tombstones":
        return f"rack {fault.target} is away for longer than tombstones are kept"
    if fault.what == "roll_back_tombstones":
        return f"rack {fault.target} goes back to a snapshot that is older than tombstones are kept"
    if fault.what == "roll_back":
        return f"rack {fault.target} leads last, goes back to a snapshot and returns first"
    if fault.what in ("delete_segment", "cut_segment"):
        return f"the {fault.much} segment of {fault.target} is {'cut' if fault.what == 'cut_segment' else 'deleted'}"
    if fault.what == "pause_with_acks_1":
        return f"rack {fault.target} pauses briefly after writes with acks=1"
    if fault.what == "degrade":
        return f"power cut of rack {fault.other}{tail}, degrade to rack {fault.target}"
    whom = "" if fault.whom == "all" else f" {fault.whom}"
    target = "-".join(filter(None, (fault.target, fault.other)))
    parts = (f"{fault.what.replace('_', ' ')}{whom}", target, fault.much)
    return " ".join(filter(None, parts)) + tail


def _outage_words(fault: ScheduledFault) -> str:
    controllers = " and the controllers" if fault.what == "kill_cluster" else ""
    parts = [f"racks {fault.order}{controllers} killed {fault.much} apart", f"{fault.other} back first"]
    if fault.what in MINIMUMS:
        replicas = " with min.insync.replicas" if fault.replicas_too else ""
        parts.append(f"{fault.what.replace('_', ' ')}{replicas} in the {fault.whom}")
    if fault.loses:
        parts.append(f"{fault.target} loses its {'disk' if fault.loses == 'disk' else 'unflushed data'}")
    return "; ".join(parts)


def _sums(cycles: list[Cycle]) -> dict[str, Any]:
    totals = {name: sum(c.verdict["totals"][name] for c in cycles) for name in _TOTALS}
    return {
        "totals": totals | {"anomalies": sum(c.anomalies for c in cycles)},
        "longest_silence_ms": max((c.verdict["totals"]["longest_silence_ms"] for c in cycles), default=0),
    }


def _row(start: list[str], cycles: list[Cycle]) -> list[str]:
    sums = _sums(cycles)
    numbers = [str(sums["totals"][name]) for name in (*_TOTALS, "anomalies")]
    return [*start, *numbers, f"{sums['longest_silence_ms'] / 1000:.1f} s"]
