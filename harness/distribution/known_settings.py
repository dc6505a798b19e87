"""The settings of server.properties that a distribution knows, and which of them are defaults of the cluster."""

import os
import re
import subprocess
from collections.abc import Mapping
from functools import cache

from harness.common.errors import environment_error, usage_error
from harness.common.jvm_flags import QUICK
from harness.distribution.locate import Distribution
from harness.input_files.errors import unknown

CLUSTER_WIDE = "cluster-wide"
_FOR_ONE_LISTENER = "listener.name."
_ENTRY = re.compile(r'id="brokerconfigs_([^"]+)".*?<th>Update Mode:</th><td>([^<]*)</td>', re.S)


def known_settings(distribution: Distribution) -> dict[str, str]:
    """Names of settings with their update mode (read-only, per-broker, cluster-wide), as the distribution has them.

    Raises RackspanError (exit code 4).
    """
    jars = frozenset((jar.name, jar.stat().st_mtime_ns) for jar in distribution.home.glob("libs/*.jar"))
    return dict(_listed(distribution, jars))


@cache
def _listed(distribution: Distribution, jars: frozenset[tuple[str, int]]) -> dict[str, str]:
    """Asks Kafka, which takes seconds. `jars` tells a rebuilt distribution from the one that was asked before."""
    command = [distribution.script("kafka-run-class.sh"), "kafka.server.KafkaConfig"]
    brief = os.environ | {"KAFKA_JVM_PERFORMANCE_OPTS": " ".join(QUICK)}
    ran = subprocess.run(command, capture_output=True, text=True, errors="replace", stdin=subprocess.DEVNULL, env=brief)
    found = dict(_ENTRY.findall(ran.stdout))
    if ran.returncode or not found:
        raise environment_error(
            f"cannot list the settings of {distribution.version}",
            observed=ran.stderr.strip()[-500:] or f"exit code {ran.returncode}, and no settings printed",
            do="rebuild it with `./rackspan build`",
        )
    return found


def cluster_defaults(settings: Mapping[str, str], known: Mapping[str, str]) -> dict[str, str]:
    """The settings that all brokers share, and that are in force only, or safely, as a default of the cluster.

    Raises RackspanError (exit code 2) that names every unknown setting, and the nearest known one.
    """
    bad = [
        unknown(n, list(known), "setting") for n in settings if n not in known and not n.startswith(_FOR_ONE_LISTENER)
    ]
    if bad:
        raise usage_error(
            "unknown settings",
            observed="; ".join(bad),
            do="correct the names; settings for broker plugins go under `broker` in a cluster spec",
        )
    return {name: value for name, value in settings.items() if known.get(name) == CLUSTER_WIDE}
