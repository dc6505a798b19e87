"""Which lines of a custom build's patches run in the tests, in the load with faults and in the benchmarks."""
