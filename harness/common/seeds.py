"""The seed of random tests. It is fixed unless `rackspan test` is given --full or --seed."""

import os

VARIABLE = "RACKSPAN_TEST_SEED"  # The JUnit tests read it too.
LARGEST = 10**9  # leaves room to count upwards in a Java int


def first_seed() -> int:
    """The seed of a test's first random case."""
    return int(os.environ.get(VARIABLE) or 0)


def seeds(count: int) -> range:
    """The seeds of a test's random cases."""
    return range(first_seed(), first_seed() + count)
