"""The page of a run of Kafka's tests."""

import os
from collections.abc import Sequence
from pathlib import Path
from urllib.parse import quote

import jinja2

from harness.common.atomic_files import write_aside
from harness.ducktape_support.caller import command_line
from harness.ducktape_support.kafkatest.verdicts import ORDER, Judged, counts

_END_BYTES, _MOST_LOGS = 4000, 40
# Of the logs that brokers write at several levels, these say most in their last lines.
_FIRST = ("test_log.info", "stderr", "stdout", "server.log")


def write(page: Path, tests: Sequence[Judged], build: str, base: str | None, notes: Sequence[str]) -> None:
    """Writes a page that needs no other file. It has the ends of the logs of failures, and links to the whole."""
    environment = jinja2.Environment(autoescape=True, undefined=jinja2.StrictUndefined, trim_blocks=True)
    template = environment.from_string(Path(__file__).with_name("page.html.j2").read_text(encoding="utf-8"))
    text = template.render(
        tests=sorted(tests, key=lambda test: (ORDER.index(test.verdict), test.outcome.test)),
        counts=counts(tests),
        build=build,
        base=base,
        notes=notes,
        logs=_logs,
        link=lambda path: quote(os.path.relpath(path, page.parent)),
        command=command_line,
    )
    write_aside(page, text)


def _logs(folder: Path) -> list[tuple[Path, str]]:
    """The text files of a test with their ends."""
    files = [file for file in sorted(folder.rglob("*")) if file.is_file() and not file.name.startswith("report.")]
    files.sort(key=lambda file: next((i for i, word in enumerate(_FIRST) if word in file.name), len(_FIRST)))
    found: list[tuple[Path, str]] = []
    for file in files:
        with file.open("rb") as log:
            log.seek(max(0, file.stat().st_size - _END_BYTES))
            end = log.read()
        if end and b"\0" not in end and len(found) < _MOST_LOGS:
            found.append((file, end.decode(errors="replace")))
    return found
