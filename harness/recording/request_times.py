"""The rows of the table `requests`: Kafka's split of the time of each request, from a broker's request log."""

import json
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from harness.cluster.node import KafkaNode

_MARK = b"Completed request:"
_PHASES = {
    "queue_us": "requestQueueTimeMs",
    "local_us": "localTimeMs",
    "remote_us": "remoteTimeMs",
    "throttle_us": "throttleTimeMs",
    "response_queue_us": "responseQueueTimeMs",
    "send_us": "sendTimeMs",
}


def log_ends(node: KafkaNode) -> dict[Path, int]:
    """The sizes of the files that may hold the request log. Apache's Log4j configuration has one of its own for it."""
    files = (Path(node.console_file), Path(node.logs_dir, "kafka-request.log"))
    return {file: file.stat().st_size for file in files if file.is_file()}


def logged(begun: Mapping[Path, int], ended: Mapping[Path, int]) -> Iterator[dict[str, Any]]:
    """The requests that were logged between two readings of `log_ends`."""
    for file, end in ended.items():
        with file.open("rb") as log:
            start = log.seek(begun.get(file, 0))
            yield from parse(log.read(max(0, end - start)).splitlines())


def parse(lines: Iterable[bytes]) -> Iterator[dict[str, Any]]:
    """The API and the phases of each request. The first and the last line may be incomplete."""
    decoder = json.JSONDecoder()
    for line in lines:
        with suppress(ValueError):
            request, _ = decoder.raw_decode(line.partition(_MARK)[2].decode(errors="replace"))
            phases = {column: round(request[key] * 1000) for column, key in _PHASES.items()}
            yield {"api": request["requestHeader"]["requestApiKeyName"], **phases}
