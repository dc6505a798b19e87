"""Rounds with a profiler, after the measured ones: first the stacks of the brokers, then the phases of requests."""

import json
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any

from harness.benchmark.forecast import PROFILER_SETTLE_S, PROFILER_WARMUP_S, profiled_rounds
from harness.benchmark.mode_run import ModeRun
from harness.benchmark.workload import Workload
from harness.cluster.node import KafkaNode
from harness.common.errors import RackspanError
from harness.common.jvm_flags import QUICK
from harness.common.progress import Progress
from harness.common.wait import pause
from harness.distribution.locate import find
from harness.load.command import java_command, load_jar
from harness.recording import jvm_profile, request_times
from harness.recording.jvm_profile import ThreadTime
from harness.recording.stack_times import stack_times
from harness.run_folder.run_folder import RunFolder, read_events

Row = dict[str, Any]
_TOOL_SECONDS = 600


@dataclass(frozen=True)
class _Window:
    """One profiled block: its place in the table, its times, and the CPU time of each broker's threads."""

    place: Row
    from_ns: int
    until_ns: int
    threads: dict[KafkaNode, dict[int, ThreadTime]]


def profile(run: RunFolder, workload: Workload, mode_runs: Sequence[ModeRun], progress: Progress) -> list[str]:
    """Profiles all modes but the controls, and returns warnings. A failure here leaves the measurements valid.

    The brokers keep logging every request, so nothing can be measured afterwards.
    """
    names = {mode.name for mode in workload.profiled_modes}
    chosen = [each for each in mode_runs if each.mode.name in names]
    if not profiled_rounds(workload) or not may_differ(read_events(run.path), names, workload.profiler.above):
        return []
    if not all(each.is_here for each in chosen):
        return ["the brokers were not profiled, because they are not processes of this machine."]
    if workload.ramp and workload.load.unanswered_kib:
        for each in chosen:
            each.client.set_rate(workload.ramp.rates[-1])
    warnings = []
    for what, record in (("stacks of the brokers", _stacks), ("phases of requests", _requests)):
        try:
            with progress.step(f"{what} profiled"):
                record(run, workload, chosen)
        except RackspanError as e:
            warnings.append(f"the {what} were not profiled: {e.brief}")
    return warnings


def may_differ(events: Sequence[Row], modes: set[str], factor: float) -> bool:
    """False if the modes' median latency, throughput and CPU time are all known, and less than that factor apart."""
    ended = [e["data"] for e in events if (e["kind"], e["name"], e["state"]) == ("phase", "block", "end")]
    # Of a ramp, the last step of each block.
    blocks = [block for block in {data["block"]: data for data in ended}.values() if block["producer"] in modes]
    if not all(block["acked"] and block.get("p50_us") and block.get("brokers_cpu_s") for block in blocks):
        return True
    measures: list[Callable[[Row], float]] = [
        lambda block: block["p50_us"],
        lambda block: block.get("consumed_p50_us") or 1,
        lambda block: block["acked_per_s"],
        lambda block: block["brokers_cpu_s"] / block["acked"],
    ]
    medians = [[median(of(b) for b in blocks if b["producer"] == mode) for mode in modes] for of in measures]
    return any(max(values) >= factor * min(values) for values in medians)


def _stacks(run: RunFolder, workload: Workload, chosen: Sequence[ModeRun]) -> None:
    brokers = list(dict.fromkeys(node for each in chosen for node in _brokers(each)))
    _on_all(jvm_profile.start, brokers)
    for each in chosen:  # the profilers have made the JVMs discard compiled code
        with _sending(each):
            pause(PROFILER_WARMUP_S)
    windows = [
        _window(run, workload, each, number)
        for number in range(profiled_rounds(workload))
        for each in (chosen[::-1] if number % 2 else chosen)
    ]
    files = [file for both in _on_all(jvm_profile.stop, brokers) for file in both]
    summed = _summed(brokers[0], files, windows)
    for node, samples, waits in zip(brokers, summed[::2], summed[1::2], strict=True):
        rows = []
        for index, window in enumerate(windows):
            if node in window.threads:
                events = [event for event in (*samples["rows"], *waits["rows"]) if event["window"] == index]
                times = stack_times(events, samples["threads"] | waits["threads"], window.threads[node])
                rows += [window.place | {"node": node.name} | row for row in times]
        run.add_profiles(rows, node.name)


def _window(run: RunFolder, workload: Workload, mode_run: ModeRun, number: int) -> _Window:
    with _sending(mode_run):
        pause(PROFILER_SETTLE_S)
        before = {node: jvm_profile.thread_times(node) for node in _brokers(mode_run)}
        with _block(run, mode_run, "stacks", number) as place:
            from_ns = time.time_ns()
            pause(workload.profiler.seconds)
            until_ns = time.time_ns()
        threads = {
            node: {tid: now.since(then.get(tid)) for tid, now in jvm_profile.thread_times(node).items()}
            for node, then in before.items()
        }
    return _Window(place, from_ns, until_ns, threads)


def _summed(beside: KafkaNode, files: Sequence[Path], windows: Sequence[_Window]) -> list[Row]:
    times = [f"{window.from_ns}-{window.until_ns}" for window in windows]
    printed = _tool(beside, "stacks", "--recordings", *map(str, files), "--windows", *times)
    return [json.loads(line) for line in printed.splitlines() if line.startswith("{")]


def _requests(run: RunFolder, workload: Workload, chosen: Sequence[ModeRun]) -> None:
    clusters = {each.mode.cluster_key: each for each in chosen}.values()
    for each in clusters:
        _tool(_brokers(each)[0], "request-log", "--bootstrap", each.cluster.bootstrap)
    for each in chosen:
        with _sending(each):
            pause(PROFILER_WARMUP_S)
            begun = {node: request_times.log_ends(node) for node in _brokers(each)}
            with _block(run, each, "requests", 0) as place:
                pause(workload.profiler.seconds)
            ended = {node: request_times.log_ends(node) for node in begun}
        rows = [place | {"node": n.name} | row for n in begun for row in request_times.logged(begun[n], ended[n])]
        if not rows:
            raise RackspanError(
                f"the brokers of mode {each.mode.name} logged no request",
                observed="neither on the console nor in kafka-request.log",
                do="use a distribution whose Log4j configuration lets kafka.request.logger write at level DEBUG",
            )
        run.add_requests(rows, each.mode.name)


@contextmanager
def _sending(mode_run: ModeRun) -> Iterator[None]:
    mode_run.cluster.backend.enter()
    mode_run.resume()
    try:
        yield
    finally:
        mode_run.pause()
    mode_run.wait_answered()


@contextmanager
def _block(run: RunFolder, mode_run: ModeRun, part: str, number: int) -> Iterator[Row]:
    """Notes a profiled block with its records, and yields the columns that name it."""
    place = {"role": mode_run.mode.recorded_role, "pair": number}
    data = place | {"mode": mode_run.mode.shown, "producer": mode_run.mode.name, "part": part}
    run.event("phase", "profile", "begin", data)
    before = mode_run.client.totals()["acked"]
    yield place
    run.event("phase", "profile", "end", data | {"acked": mode_run.client.totals()["acked"] - before})


def _brokers(mode_run: ModeRun) -> list[KafkaNode]:
    return mode_run.cluster.select("brokers")


def _on_all[T](act: Callable[[KafkaNode], T], nodes: Sequence[KafkaNode]) -> list[T]:
    with ThreadPoolExecutor(4) as pool:
        return list(pool.map(act, nodes))


def _tool(beside: KafkaNode, *args: str) -> str:
    command = java_command(load_jar(), find("stock").home / "libs", args, jvm=(*QUICK, "-Xmx1g"))
    return beside.host.run(command, seconds=_TOOL_SECONDS)
