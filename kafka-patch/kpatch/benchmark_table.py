"""Results of the JMH benchmarks by round, and the table that compares them with stock. Pure."""

import json
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import comb
from statistics import median

_MEMORY = "gc.alloc.rate.norm"
# The least rounds that have an interval: a median is between the least and the greatest of six in 97 of 100 cases.
ENOUGH = 6
# ns/op over stock: where nothing is requested, at either level, and where two racks are.
BOUNDS = {"off": 1.02, "level2": 1.02, "on": 1.15, "waiting": 1.15, "set": 1.15}
NAMES = {
    "LeaderBenchmark.append": "append to a leader",
    "LeaderBenchmark.fetchMoved": "fetch that moves a follower",
    "LeaderBenchmark.fetchState": "fetch that moves nothing",
    "MetadataBenchmark.respond": "metadata response",
    "PartitioningBenchmark.choose": "choice of a partition",
    "RequestBenchmark.request": "produce request until its answer",
}
CELLS = {"level2": "level 2", "set": "level 2, waiting"}
_KEY = tuple[str, int, str]


@dataclass(frozen=True)
class Cell:
    """One benchmark with its parameters in one round of one variant: ns and bytes an operation."""

    benchmark: str
    replicas: int
    feature: str
    ns: float
    bytes: float

    @property
    def key(self) -> _KEY:
        """The identity of the cell, the same in every round."""
        return self.benchmark, self.replicas, self.feature


@dataclass(frozen=True)
class Round:
    """The cells of one round, of both variants. `control` is stock once more, in JVMs of its own."""

    stock: list[Cell]
    control: list[Cell]
    patched: list[Cell]


def parse(text: str) -> list[Cell]:
    """Cells of a JMH result file (JSON)."""
    found = []
    for row in json.loads(text):
        memory = row["secondaryMetrics"].get(_MEMORY, {"score": 0.0})
        name, parameters = ".".join(row["benchmark"].split(".")[-2:]), row["params"]
        cell = Cell(
            name, int(parameters["replicas"]), parameters["feature"], row["primaryMetric"]["score"], memory["score"]
        )
        found.append(cell)
    return found


def read_rounds(text: str) -> list[Round]:
    """The rounds of a file `rounds.json`."""
    return [Round(**{name: [Cell(**c) for c in cells] for name, cells in one.items()}) for one in json.loads(text)]


def table(rounds: Sequence[Round]) -> str:
    """Markdown: each cell of the patched jars beside the same benchmark on the official ones: medians over rounds, the
    interval of the median ratio to stock of the same round, and whether all of it is within its bound.
    """
    lines = [
        "| benchmark | replicas | cell | ns/op | B/op | ns / stock | 95 % interval | bound | B - stock |",
        "| --- | ---: | --- | ---: | ---: | ---: | --- | --- | ---: |",
    ]
    control, patched = _by_key(r.control for r in rounds), _by_key(r.patched for r in rounds)
    for key, stock in sorted(_by_key(r.stock for r in rounds).items()):
        measured = f"{_middle(c.ns for c in stock)} | {_middle(c.bytes for c in stock)}"
        lines.append(f"| {NAMES[key[0]]} | {key[1]} | stock | {measured} | | | | |")
        lines.append(_row("stock once more", control[key], stock, "noise"))
        again = _ratios(control[key], stock)
        for feature in sorted((k[2] for k in patched if k[:2] == key[:2]), key=list(BOUNDS).index):
            cells, bound = patched[key[0], key[1], feature], BOUNDS[feature]
            result = f"{bound}: {verdict(_ratios(cells, stock), again, bound)}".replace("not shown", "inconclusive")
            lines.append(_row(f"patched, {CELLS.get(feature, feature)}", cells, stock, result))
    return "\n".join(lines) + "\n"


def _by_key(rounds: Iterable[list[Cell]]) -> dict[_KEY, list[Cell]]:
    """The same cell of all rounds, in their order."""
    found: dict[_KEY, list[Cell]] = {}
    for cells in rounds:
        for cell in cells:
            found.setdefault(cell.key, []).append(cell)
    return found


def _ratios(cells: list[Cell], stock: list[Cell]) -> list[float]:
    return [c.ns / s.ns for c, s in zip(cells, stock, strict=True)]


def _row(name: str, cells: list[Cell], stock: list[Cell], result: str) -> str:
    ratios = _ratios(cells, stock)
    between = interval(ratios)
    columns = [NAMES[cells[0].benchmark], cells[0].replicas, name]
    columns += [_middle(c.ns for c in cells), _middle(c.bytes for c in cells)]
    columns += [f"{median(ratios):.3f}", f"{between[0]:.3f} to {between[1]:.3f}" if between else ""]
    apart = median(c.bytes - s.bytes for c, s in zip(cells, stock, strict=True))
    columns += [result, f"{'+' if apart > 0 else ''}{_number(apart)}"]
    return f"| {' | '.join(map(str, columns))} |"


def interval(ratios: Sequence[float]) -> tuple[float, float] | None:
    """The interval of the median that holds with at least 95 %, whatever the distribution: from the k-th least to the
    k-th greatest ratio. None for too few rounds.
    """
    rounds, k = len(ratios), 0
    # Half of all are above the median: how many of these rounds are is binomial
    while 2 * sum(comb(rounds, i) for i in range(k + 1)) <= 0.05 * 2**rounds:
        k += 1
    ordered = sorted(ratios)
    return (ordered[k - 1], ordered[-k]) if k else None


def verdict(ratios: Sequence[float], again: Sequence[float], bound: float) -> str:
    """The verdict on the median ratio. Its interval is made wider by the noise: `again` is stock over itself."""
    between, control = interval(ratios), interval(again)
    if between is None or control is None:
        return "not enough runs"
    noise = max(control[1], 1 / control[0])
    if between[1] * noise <= bound:
        return "met"
    return "missed" if between[0] / noise > bound else "not shown"


def _middle(values: Iterable[float]) -> str:
    return _number(median(values))


def _number(value: float) -> str:
    """One digit behind the point; none from a thousand on."""
    return f"{value:,.0f}" if abs(value) >= 1000 else f"{value:.1f}"
