"""Warnings where the files contradict their grouping, or were not measured under the same load."""

from collections.abc import Iterator, Sequence

from spark_analysis.summaries import e2e_latency
from spark_analysis.summaries.grouping import Grouping
from spark_analysis.summaries.parallel import Repeat, alone
from spark_analysis.summaries.repeats import WORKLOAD, Setup, differing_settings
from spark_analysis.summaries.summary import CONSUMER_PERF_TEST, PERF_TEST, RECORD_SIZE, Period, Summary, listed, number

_LOAD = (*WORKLOAD, e2e_latency.RECORDS, "reporting intervals", "warm-up records left out", "--throughput")
_SAME = 1.1  # the largest ratio of two figures of the same load
_SAME_DURATION = 1.25
_FAR_RATE, _FAR_LATENCY = 1.5, 2.0
_OVERLAP = 0.1  # share of the shorter run


def of_grouping(grouping: Grouping, runs: Sequence[Summary]) -> list[str]:
    """The warnings about the set-ups, and about their comparison."""
    found = [*_simultaneous(grouping.setups), *_copies(runs)]
    for setup in grouping.setups:
        found += [text for repeat in setup.repeats if repeat.runs[1:] for text in _of_parallel(repeat)]
        found += _of_repeats(setup) if setup.repeats[1:] else ()
    return found + [text for setup, baseline in grouping.pairs for text in _of_pair(setup, baseline)]


def _overlap(one: Summary, other: Summary) -> bool | None:
    """Whether two runs ran at the same time; None if their files do not say."""
    a, b = one.period, other.period
    if not a or not b or a.clock != b.clock:
        return None
    return min(a.end, b.end) - max(a.start, b.start) > _OVERLAP * min(a.end - a.start, b.end - b.start)


def _by_start(runs: Sequence[Summary]) -> list[tuple[Period, Summary]]:
    timed = [(run.period, run) for run in runs if run.period]
    return sorted(timed, key=lambda each: (each[1].tool, each[0].clock, each[0].start))


def _simultaneous(setups: Sequence[Setup]) -> Iterator[str]:
    """Runs of one tool whose times overlap, although they are not in one parallel group."""
    repeats = {id(run): id(repeat) for setup in setups for repeat in setup.repeats for run in repeat.runs}
    groups: list[list[Summary]] = []
    for _, run in _by_start([run for setup in setups for run in setup.runs]):
        if groups and groups[-1][0].tool == run.tool and _overlap(groups[-1][0], run):
            groups[-1].append(run)
        else:
            groups.append([run])
    for group in groups:
        if len({repeats[id(run)] for run in group}) > 1:
            yield (
                f"The time stamps of {listed(sorted(run.name for run in group))} overlap, so they probably ran in "
                "parallel. Pass them to --parallel."
            )


def _apart(runs: Sequence[Summary]) -> tuple[Summary, Summary] | None:
    """Two runs whose times do not overlap."""
    first_to_end: dict[str, tuple[float, Summary]] = {}
    for period, run in _by_start(runs):
        end, earlier = first_to_end.setdefault(period.clock, (period.end, run))
        if earlier is not run and not _overlap(earlier, run):
            return earlier, run
        if period.end < end:
            first_to_end[period.clock] = period.end, run
    return None


def _copies(runs: Sequence[Summary]) -> Iterator[str]:
    alike: dict[str, list[str]] = {}
    for run in (run for run in runs if run.has_figures):
        figures = (run.tool, run.records, run.records_per_s, run.mib_per_s, run.latency_ms, run.end_to_end_ms)
        alike.setdefault(repr(figures), []).append(run.name)
    for names in (names for names in alike.values() if names[1:]):
        yield f"{listed(names)} have identical figures, so they may be copies of one result. Each of them is counted."


def _of_parallel(repeat: Repeat) -> Iterator[str]:
    name, runs = repeat.total.name, repeat.runs
    durations = [run.records / run.records_per_s for run in runs if run.records and run.records_per_s]
    if apart := _apart(runs):
        yield (
            f"{name}: The time stamps of {apart[0].name} and {apart[1].name} do not overlap. Unless their clocks "
            "differ, they did not run in parallel, and the sum of their rates was never reached."
        )
    if durations and max(durations) > _SAME_DURATION * min(durations):
        overall = sum(run.records or 0 for run in runs) / max(durations)
        yield (
            f"{name}: The clients ran for {number(min(durations))} to {number(max(durations))} s, so the sum of their "
            f"rates is too high for the whole run. Over the longest time, the rate is {number(overall)} records/s."
        )
    if unlike := _unlike_among(list(map(alone, runs))):
        yield f"{name}: The clients differ in {unlike}."


def _of_repeats(setup: Setup) -> Iterator[str]:
    name, totals = setup.typical.name, [repeat.total for repeat in setup.repeats]
    if unlike := _unlike_among(setup.repeats):
        yield f"{name}: The repeats differ in {unlike}."
    far = []
    rates = [run.records_per_s for run in totals if run.records_per_s]
    if rates and max(rates) > _FAR_RATE * min(rates):
        far.append(f"{number(min(rates))} to {number(max(rates))} records/s")
    for measure in ("average", "p99"):
        values = [found[1] for run in totals if (found := run.bounds(measure) or run.bounds(measure, True))]
        if values and max(values) > max(_FAR_LATENCY * min(values), min(values) + 1):
            far.append(f"{measure} latency {number(min(values))} to {number(max(values))} ms")
    if far:
        yield f"{name}: The results are far apart for repeats of one set-up ({'; '.join(far)})."


def _of_pair(setup: Setup, baseline: Setup) -> Iterator[str]:
    run, base = setup.typical, baseline.typical
    differences = {}
    rates = [
        each.records_per_s for each in (run, base) if each.records_per_s and (each.latency_ms or each.end_to_end_ms)
    ]
    if rates and max(rates) > _SAME * min(rates):
        differences["throughput"] = f"{' and '.join(map(number, rates))} records/s"
    differences |= _unlike(setup.repeats[0], baseline.repeats[0])
    if run.is_consumer:
        differences.pop("record size", None)  # one warning covers all consumers
    if differences:
        verb = "do not have the same" if run.is_consumer else "differ in"
        yield f"{run.name} and {base.name} {verb} {_described(differences)}, which also affects the results."


def _described(differences: dict[str, str]) -> str:
    return listed([f"{name} ({values})" for name, values in differences.items()])


def _unlike_among(repeats: Sequence[Repeat]) -> str:
    """The first difference from the first repeat in each part of the load, and all differences of the settings."""
    differences: dict[str, str] = {}
    for repeat in repeats[1:]:
        differences |= {name: values for name, values in _unlike(repeats[0], repeat).items() if name not in differences}
    settings = differing_settings([repeat.runs[0] for repeat in repeats])
    return _described(differences | {name: listed(each) for name, each in settings.items() if name != RECORD_SIZE})


def _unlike(one: Repeat, other: Repeat) -> dict[str, str]:
    """The parts of the load that differ, with both values."""
    found = {}
    if len(one.runs) != len(other.runs):
        found["parallel clients"] = f"{len(one.runs)} and {len(other.runs)}"
    a, b = one.total.records, other.total.records
    if a and b and max(a, b) > _SAME * min(a, b):
        found["record count"] = f"{a:,} and {b:,}"
    x, y = _record_size(one.runs[0]), _record_size(other.runs[0])
    if x and y and abs(x[0] - y[0]) > x[1] + y[1]:
        found["record size"] = f"{'about ' if x[1] + y[1] else ''}{number(x[0])} and {number(y[0])} bytes"
    first, second = (repeat.runs[0].details | repeat.runs[0].settings for repeat in (one, other))
    for name in _LOAD:
        unknown = "0" if name.startswith("warm-up") else None
        values = (first.get(name, unknown), second.get(name, unknown))
        if None not in values and values[0] != values[1] and name != "driver":
            found[name] = f"{values[0]} and {values[1]}"
    return found


def _record_size(run: Summary) -> tuple[float, float] | None:
    """The size in bytes, and its uncertainty if it must be computed from a rounded byte rate."""
    if (size := run.details.get(RECORD_SIZE, run.settings.get("--record-size", ""))).isdecimal():
        return float(size), 0
    if run.mib_per_s is None or not run.records_per_s:
        return None
    rounding = {PERF_TEST: 0.005, CONSUMER_PERF_TEST: 0.00005}.get(run.tool, 0)
    average, error = (mib * 2**20 / run.records_per_s for mib in (run.mib_per_s, rounding))
    return average, error + average * (_SAME - 1) / 2


def of_record_sizes(runs: Sequence[Summary]) -> list[str]:
    """A warning if consumers read records of different sizes."""
    sizes = {run.name: size[0] for run in runs if run.is_consumer and (size := _record_size(run)) and size[0]}
    if not sizes or max(sizes.values()) <= _SAME * min(sizes.values()):
        return []
    ends = (
        f"{number(sizes[name])} bytes in {name}"
        for name in (min(sizes, key=sizes.__getitem__), max(sizes, key=sizes.__getitem__))
    )
    return [f"The average record has {' and '.join(ends)}, which also affects the rate."]
