"""Names the options for results that may belong together. A name proves nothing, so it never combines them."""

import re
import shlex
from collections.abc import Iterator, Sequence

from spark_analysis.summaries import selection
from spark_analysis.summaries.summary import Summary, listed

_TIME = r"\d{4}-\d\d-\d\d(?:[-_T ]\d\d(?:[-:]?\d\d){1,2}Z?)?|\d{8}[-_T]\d{4,6}Z?"
_REPEAT = re.compile(rf"{_TIME}|(?<![a-z])((?:run|repeat|rep|trial)[-_ ]?)\d+", re.IGNORECASE)
_CLIENT = re.compile(
    r"(?<![a-z])(producer|consumer|client|worker|instance|process|thread|pod|host|node|vm|[pc](?=\d))"
    r"(?:([-_.]?)\d+|([-_])[a-z])(?![a-z\d])",
    re.IGNORECASE,
)
_FINAL_NUMBER = re.compile(r"(?<![^-_. /])\d{1,4}(?=(?:\.[A-Za-z]+)?$)")


def warnings(runs: Sequence[Summary]) -> Iterator[str]:
    """One warning for each group of a tool's results that share a file, or whose paths differ only in counters."""
    common = selection.common_folder(runs)
    paths = [run.file.removeprefix(common) for run in runs]
    alike: dict[tuple[str, str], list[Summary]] = {}
    for run, pattern in zip(runs, _patterns(paths), strict=True):
        alike.setdefault((pattern, run.tool), []).append(run)
    for (pattern, _), group in alike.items():
        if group[1:] and pattern and pattern.isprintable():
            repeats = pattern.replace(selection.EACH, "*")
            is_nested = len({_REPEAT.sub("", run.file) for run in group}) > 1 and _repeats_in(group) > 1
            yield (
                f"{listed([run.name for run in group])} may belong together, and are not combined. Pass --repeats "
                f"{shlex.quote(repeats)} for the median of repeats, --parallel "
                f"{shlex.quote(pattern if is_nested else repeats)} to add the throughput of parallel clients, or "
                "--separate if they are different set-ups."
            )


def _repeats_in(group: Sequence[Summary]) -> int:
    return len({tuple(found[0] for found in _REPEAT.finditer(run.file)) for run in group})


def _patterns(paths: Sequence[str]) -> list[str]:
    """Each path with `{}` for the number of a repeat, and `*` for that of a client or a final one that counts up.

    Other numbers are taken for settings, as in linger-5.txt and linger-20.txt.
    """
    marked = [_CLIENT.sub(r"\1\2\3*", _REPEAT.sub(rf"\1{selection.EACH}", path)) for path in paths]
    numbers: dict[str, set[int]] = {}
    for text in marked:
        if found := _FINAL_NUMBER.search(text):
            numbers.setdefault(_FINAL_NUMBER.sub("*", text), set()).add(int(found[0]))
    counting = {text for text, seen in numbers.items() if 1 < len(seen) == max(seen) - min(seen) + 1}
    return [general if (general := _FINAL_NUMBER.sub("*", text)) in counting else text for text in marked]
