"""Settings of all brokers together, the cluster's dynamic defaults."""

from harness.cluster.dynamic_defaults import default_of, set_default

__all__ = ["default_of", "set_default"]
