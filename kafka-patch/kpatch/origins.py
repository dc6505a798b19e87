"""Single files of the base of a custom build, and the patches of Rackspan that have changed their lines.

They are made without the whole tree of sources, so that a patch that does not apply is rejected at once.
"""

import zipfile
from collections import defaultdict
from collections.abc import Iterable
from difflib import SequenceMatcher
from pathlib import Path

from kpatch import diffs, jars, paths, series, upstream
from kpatch.program import SOURCE_SUFFIXES, artifact_of

_LEAST_COMMON = 3  # lines that place a hunk which does not fit as a whole


def is_resource(path: str) -> bool:
    """Whether a patch may change this entry of a jar."""
    return not path.endswith((".class", f"/{jars.VERSION}", f"/{jars.MANIFEST}"))


class Origins:
    """Some files, by their paths in the work tree, as they are in Apache Kafka and in the base."""

    def __init__(self, up: upstream.Upstream, names: Iterable[str], patches: Path = paths.PATCHES) -> None:
        self._up, wanted = up, set(names)
        self._official = _official(wanted)
        self._steps: dict[str, list[tuple[str, diffs.FileChange]]] = defaultdict(list)
        self.files = dict(self._official)
        if up.kind == "stock":
            return
        for name, text in series.read(patches).items():
            for change in diffs.parse(text) if any(path in text for path in wanted) else ():
                if change.name in wanted:
                    self._steps[change.name].append((name, change))
        for path, steps in self._steps.items():
            lines = self._official_lines(path)
            for hunk in (hunk for _, change in steps for hunk in reversed(change.hunks)):
                lines[_place(hunk)] = hunk.side(b"+")
            self.files[path] = b"".join(line + b"\n" for line in lines)
        for module in up.modules:
            own = ((p, module.own / p.partition("/")[2]) for p in wanted if artifact_of(p) == module.artifact)
            self.files |= {path: file.read_bytes() for path, file in own if path.endswith(".java") and file.is_file()}

    def cause(self, path: str, hunk: diffs.Hunk) -> str:
        """Why a hunk does not fit a file of the base, as far as the base can tell."""
        if path not in self.files:
            return ""
        if _has(self.files[path], hunk.side(b"-")):
            return "An earlier change in the folder has changed these lines, or the hunk lacks context lines"
        if _has(self.files[path], hunk.side(b"+")):
            names = self._patches_at(path, hunk.side(b"-"))
            return "The file already has this change" + (f", from Rackspan's {names}" if names else "")
        if path not in self._official:
            return "The class is Rackspan's own, and the patch was made against another version of it"
        names, kafka = self._patches_at(path, hunk.side(b"-")), f"{self._up.name} {self._up.version}"
        found = [f"Rackspan changes these lines in {names}"] if names else []
        if not _has(self._official[path], hunk.side(b"-")):
            found.append(f"{kafka} does not have these lines, so the patch was made against other sources")
        return ". ".join(found)

    def _patches_at(self, path: str, wanted: list[bytes]) -> str:
        """The patches of Rackspan that change the official lines which are most like `wanted`."""
        lines = self._official_lines(path)
        match = SequenceMatcher(None, lines, wanted, autojunk=False).find_longest_match()
        if match.size < min(_LEAST_COMMON, len(wanted)):
            return ""
        marks = [0 <= number - (match.a - match.b) < len(wanted) for number in range(len(lines))]
        names = []
        for name, change in self._steps[path]:
            for hunk in reversed(change.hunks):
                place = _place(hunk)
                is_inside = any(marks[place]) or marks[max(place.start - 1, 0) : place.start + 1] == [True, True]
                marks[place] = [is_inside] * len(hunk.side(b"+"))
                names += [name] * is_inside
        return ", ".join(dict.fromkeys(names))

    def _official_lines(self, path: str) -> list[bytes]:
        return self._official.get(path, b"").split(b"\n")[:-1]


def _official(wanted: set[str]) -> dict[str, bytes]:
    """As in the work tree, each source ends with a line feed."""
    entries: dict[Path, list[str]] = defaultdict(list)
    jar_of = {(a.name, role): a.file for role in ("sources", "runtime") for a in upstream.artifacts(role)}
    for path in filter(is_resource, wanted):
        role = "sources" if path.endswith(SOURCE_SUFFIXES) else "runtime"
        entries[jar_of[artifact_of(path), role]].append(path)
    found: dict[str, bytes] = {}
    for file, names in entries.items():
        with zipfile.ZipFile(file) as jar:
            present = set(jar.namelist())
            found |= {path: jar.read(entry) for path in names if (entry := path.partition("/")[2]) in present}
    return {p: data.removesuffix(b"\n") + b"\n" if p.endswith(SOURCE_SUFFIXES) else data for p, data in found.items()}


def _place(hunk: diffs.Hunk) -> slice:
    """The lines that a hunk replaces. One that only adds lines has the number of the line before them."""
    count = len(hunk.side(b"-"))
    start = hunk.start - bool(count)
    return slice(start, start + count)


def _has(text: bytes, lines: list[bytes]) -> bool:
    return b"".join(b"\n" + line for line in lines) + b"\n" in b"\n" + text
