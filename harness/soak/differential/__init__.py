"""The differential campaign: the same workloads and operations on two distributions, compared."""
