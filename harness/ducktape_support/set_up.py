"""Recognizes errors from the set-up of a cluster, which tests usually start in their own body."""

import traceback

from ducktape.tests.runner_client import RunnerClient

from harness.backends.network import link_measurement
from harness.cluster import lifecycle
from harness.ducktape_support.kafka_service import KafkaRacks

# Restarting a node is not among them: a node that does not return after a fault is a finding.
_STEPS = {step.__code__ for step in (RunnerClient.setup_test, KafkaRacks.start, lifecycle.up, link_measurement.check)}


def raised_in_set_up(error: BaseException) -> bool:
    """Whether the error comes from ducktape's set-up, a cluster's first start or the calibration of its delays."""
    return any(frame.f_code in _STEPS for frame, _ in traceback.walk_tb(error.__traceback__))
