"""Differential flame graphs as SVG: callers above their callees, red where a mode takes longer than the baseline."""

from collections.abc import Iterator
from html import escape
from typing import Any

from spark_analysis.report import causes, words

_WIDTH, _ROW, _CHARACTER = 1000, 17, 6.4  # pixels


def pictures(data: dict[str, Any]) -> dict[str, str]:
    """The graphs of a benchmark by name, such as flame-candidate-cpu."""
    return {
        f"flame-{profile['role']}-{name}": graph(tree, f"Differential flame graph of {profile['mode']}: {name}")
        for profile in data.get("profiles", [])
        for name, tree in profile["flames"].items()
    }


def graph(tree: dict[str, Any], title: str) -> str:
    """One graph. Each frame shows its values when the pointer is on it."""
    boxes = "".join(_boxes(tree, 0, 0, _WIDTH / tree["width"]))
    head = f'role="img" aria-label="{escape(title)}" viewBox="0 0 {_WIDTH} {_depth(tree) * _ROW}"'
    font = 'font-family="monospace" font-size="10.5"'
    return f'<svg xmlns="http://www.w3.org/2000/svg" {head} {font}><defs></defs>{boxes}</svg>'


def _depth(frame: dict[str, Any]) -> int:
    return 1 + max(map(_depth, frame["calls"]), default=0)


def _boxes(frame: dict[str, Any], x: float, depth: int, scale: float) -> Iterator[str]:
    (ours, theirs), width = frame["us"], frame["width"] * scale
    box = f'x="{x:.1f}" y="{depth * _ROW}" width="{width - 1:.1f}" height="{_ROW - 1}"'
    colour, strength = "--s2" if ours > theirs else "--s1", 0.8 * abs(ours - theirs) / frame["width"]
    name, room = causes.method_name(frame["name"]), int((width - 5) / _CHARACTER)
    label = name if len(name) <= room else f"{name[: room - 1]}…" if room > 3 else ""
    yield (
        f"<g><title>{escape(frame['name'])}: {words.short(ours)} µs against {words.short(theirs)} µs per record</title>"
        f'<rect {box} style="fill: var(--grid)"/><rect {box} style="fill: var({colour})" opacity="{strength:.2f}"/>'
        f'<text x="{x + 2:.1f}" y="{depth * _ROW + 12}" style="fill: var(--ink)">{escape(label)}</text></g>'
    )
    for callee in frame["calls"]:
        yield from _boxes(callee, x, depth + 1, scale)
        x += callee["width"] * scale
