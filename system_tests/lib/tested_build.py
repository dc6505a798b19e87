"""The build under test: the distribution in ducktape's globals, for which the name `rackspan` then stands."""

import os
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from harness.common.errors import RackspanError
from harness.distribution.locate import UNDER_TEST, anchored, find
from harness.spec.kafka_settings import RACKSPAN_ONLY
from harness.spec.rackspan_level import FEATURE

_NAMES = sorted({*RACKSPAN_ONLY, FEATURE, "kafka-racks.sh"}, key=len, reverse=True)
_OF_RACKSPAN = re.compile("|".join(map(re.escape, _NAMES)))
_QUORUM_ACKS = re.compile(r"Invalid value (min\.insync\.replicas|-2) for configuration acks")


def use_distribution(globals_: Mapping[str, Any]) -> None:
    """Selects the build for this test's process. A session has done so already, but plain ducktape has not."""
    if "distribution" in globals_:
        os.environ[UNDER_TEST] = anchored(globals_["distribution"])


@contextmanager
def missing_features_named() -> Iterator[None]:
    """Explains a failure of the block that names a feature of Rackspan, if the build under test is stock Kafka."""
    try:
        yield
    except Exception as e:
        named = _OF_RACKSPAN.search(str(e))
        feature = "acks=min.insync.replicas" if _QUORUM_ACKS.search(str(e)) else named and named[0]
        if not feature or UNDER_TEST not in os.environ or find("rackspan").kind != "stock":
            raise
        raise RackspanError(
            f"this test needs Rackspan for {feature}",
            observed=f"{find('rackspan').version} does not have Rackspan's patches",
            do="test a build on Rackspan, or run tests that hold for any broker, such as the suite any_broker",
        ) from e
