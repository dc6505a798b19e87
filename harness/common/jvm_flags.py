"""Flags of the JVMs that the harness starts."""

import os

QUICK = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")  # for JVMs that start fast and live for seconds or minutes
COVERAGE_AGENT = "RACKSPAN_COVERAGE_AGENT"


def coverage_agent() -> list[str]:
    """The option that loads JaCoCo, while a verdict records which lines run."""
    return [option] if (option := os.environ.get(COVERAGE_AGENT)) else []
