"""Tests whose racks must be really apart: skipped where the machine cannot have networks of its own."""

import os
from collections.abc import Callable
from typing import Any

from ducktape.mark import ignore

from harness.backends.network.namespaces import capable
from harness.backends.network.netns_support import attempt
from harness.ducktape_support.session import NO_NETWORKS

__all__ = ["Test", "can_be_had", "needs_networks"]

Test = Callable[..., Any]


def can_be_had() -> bool:
    """True if this session's clusters may be on the backend netns. A session gets the rights before it starts."""
    return capable() and not (os.environ.get(NO_NETWORKS) or attempt().skip_reason)


def needs_networks(test: Test) -> Test:
    """Marks a test that brings up a cluster on the backend netns; the session says why it was skipped."""
    skipped: Test = test if can_be_had() else ignore(test)
    return skipped
