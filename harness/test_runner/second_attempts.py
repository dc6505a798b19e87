"""Tests of pytest that passed at their second attempt only, as the log of their stage has them."""

import re
from pathlib import Path

# A test is retried once after a set-up failure, because the machine may be shared. Each such test is
# named. Reaching the limit of pytest-timeout is final: that limit covers both attempts together.
OPTIONS = ("-p", "harness.test_runner.pytest_retries", "--reruns", "1", "--rerun-show-tracebacks", "-rR")
_SUMMARY = "rerun test summary info"
_LINE = re.compile(r"^(RERUN|PASSED) (\S.*)$", re.MULTILINE)


def flaky(log: Path) -> list[str]:
    """The tests of a log that passed after they had failed, as pytest names them."""
    _, _, summary = log.read_text(encoding="utf-8", errors="replace").partition(_SUMMARY)
    found = _LINE.findall(summary)
    again = {name for word, name in found if word == "RERUN"}
    return [name for word, name in found if word == "PASSED" and name in again]
