"""One-off measurements behind the figures in docs/results/performance.md, each run with `python -m`."""
