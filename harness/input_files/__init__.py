"""Reads and validates the YAML files that people write. The analysis imports this package too."""
