"""Which of Kafka's tests run at the same time."""

import os
from pathlib import Path
from typing import Any

import psutil

from harness.ducktape_support.kafkatest import settings
from harness.ducktape_support.kafkatest.needs import NODE_BYTES
from harness.ducktape_support.nodes.driver import uses_rackspan

_NODES_PER_CORE = 4  # Most nodes wait most of the time, but a JVM must start within about 15 s.


def capacity() -> int:
    """The number of nodes that the cores and the free memory allow."""
    return min(len(os.sched_getaffinity(0)) * _NODES_PER_CORE, int(psutil.virtual_memory().available) // NODE_BYTES)


def may_share(test: Any) -> bool:
    """True if a test may run beside others. Those on Rackspan's clusters take turns on them."""
    return settings.is_kafkatest(Path(test.file)) and not uses_rackspan(test.cls)
