"""Finds the exceptions that kafka-producer-perf-test.sh prints for failed records, behind any prefix of a log."""

import re
from collections import Counter

EFFECT = (
    "Up to Kafka 3.4, the tool counts failed records as sent, in both throughput and latency; later versions leave "
    "them out."
)
_EXCEPTION = re.compile(r"org\.apache\.kafka\.[a-z.]{1,100}\.(\w{1,100}Exception)(?![\w.])")
# The cause of another exception, or the end of a sentence in the client's log, which retries the send.
_NOT_A_SEND = re.compile(r"(?:Caused by|Suppressed): $|\b(?:WARN|INFO|DEBUG|TRACE)\b.* [A-Za-z]+ [A-Za-z]+:? $")
_PREFIX = 400  # characters


def in_text(text: str) -> Counter[str]:
    """The number of each exception in one or more lines."""
    found: Counter[str] = Counter()
    end = 0
    for match in _EXCEPTION.finditer(text):
        before = text[max(end, match.start() - _PREFIX) : match.start()].rpartition("\n")[2]
        if not _NOT_A_SEND.search(before):
            found[match[1]] += 1
        end = match.end()
    return found


def named(errors: Counter[str]) -> str:
    """The most frequent exceptions with their numbers."""
    return ", ".join(f"{count:,} {exception}" for exception, count in errors.most_common(3))
