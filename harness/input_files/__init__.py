"""Reads and validates the files that people write. The analysis imports this package too."""
