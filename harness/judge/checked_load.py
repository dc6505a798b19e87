"""A short soak with fixed faults, in which the checker accounts for every acknowledged record."""

from collections import Counter
from contextlib import suppress
from pathlib import Path

from confluent_kafka import KafkaException

from harness.common.errors import Exit, RackspanError
from harness.common.progress import Progress
from harness.judge.check import Build, Result
from harness.soak.parts import read
from harness.soak.results import Soak, words
from harness.soak.run import run_soak
from harness.soak.saturation import Saturation
from harness.soak.schedule import ScheduledFault
from harness.spec.cluster_spec import parse

# Stock Kafka survives all of these too. The second cycle also has bulk load, retention and compaction.
CYCLES = (
    (
        ScheduledFault("kill_ahead", "rack", "a", 3),
        ScheduledFault("move_leaders", "all", "", 1),
        ScheduledFault("power_cut", "rack", "b", 3, tail="torn"),
        ScheduledFault("pause", "leader", "", 3),
        ScheduledFault("replace_disk", "rack", "c", 1),
    ),
    (ScheduledFault("stop", "rack", "a", 1),),
)
_RATE = 40
_CLUSTER = {"name": "judged-load", "racks": "q:0,a:1,b:1,c:1", "controllers": 1, "metrics": False}


def check_load(build: Build, base: Build, runs: Path, out: Path, progress: Progress) -> Result:
    """An anomaly fails the build. So does a cluster that stops working, unless that of the base stops too."""
    try:
        return result_of(_soak(build, runs, out, progress), out)
    except (RackspanError, KafkaException) as e:
        if isinstance(e, RackspanError) and e.code == Exit.ENVIRONMENT:
            raise
        stopped = e.brief if isinstance(e, RackspanError) else str(e)
    if (earlier := _completed_cycles(build, out)) and earlier.exit_code == Exit.FAILED:
        return result_of(earlier, out)
    progress.note(f"the load on {build.label} stopped ({stopped}); trying it on {base.label}")
    details = [stopped, f"logs: {out}"]
    try:
        is_base_good = _soak(base, runs, out.with_name(f"{out.name}-on-base"), progress).good
    except RackspanError, KafkaException:
        is_base_good = False
    if is_base_good:
        return Result("failed", f"its cluster stopped working, unlike that of {base.label}", details)
    return Result("unknown", f"the load did not complete on {base.label} either", details)


def _completed_cycles(build: Build, out: Path) -> Soak | None:
    """The cycles of this build that were checked before its cluster stopped."""
    with suppress(RackspanError):
        if (soak := read(out)).origin["build"] == build.distribution.digest:
            return soak
    return None


def _soak(build: Build, runs: Path, out: Path, progress: Progress) -> Soak:
    return run_soak(
        runs,
        out,
        parse(_CLUSTER | {"distribution": build.home}),
        cycles=len(CYCLES),
        seed=0,
        rate=_RATE,
        min_racks=build.min_racks,
        progress=progress,
        saturation=Saturation(1 / len(CYCLES)),
        script=CYCLES,
    )


def result_of(soak: Soak, out: Path) -> Result:
    """The result of a soak whose files are in `out`."""
    acknowledged = soak.plain()["totals"]["acknowledged"]
    faults = [words(fault) for cycle in soak.cycles for fault in cycle.faults]
    details = [f"faults: {'; '.join(faults)}", f"history of each anomaly: {out / 'check.html'}"]
    anomalies = sum((Counter(cycle.verdict["counts"]) for cycle in soak.cycles), Counter[str]())
    if anomalies:
        found = ", ".join(f"{number:,} {kind}" for kind, number in anomalies.most_common())
        is_loss = any(kind.startswith("lost-") or kind == "committed-not-read" for kind in anomalies)
        what = "it lost acknowledged records" if is_loss else "the checker found anomalies"
        return Result("failed", f"{what} ({found})", details)
    if soak.exit_code:
        unread = [what for cycle in soak.cycles for what in cycle.verdict.get("unread", ())]
        return Result("unknown", "not every record could be checked", [*unread, details[0], f"logs: {out}"])
    return Result("passed", f"all {acknowledged:,} acknowledged records survived {len(faults)} faults", details[:1])
